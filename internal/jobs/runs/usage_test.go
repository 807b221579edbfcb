package runs

import (
	"context"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
)

// refusingStore refuses commits while err is set.
type refusingStore struct {
	registry.Memory
	err error
}

func (s *refusingStore) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	if s.err != nil {
		return 0, s.err
	}
	return s.Memory.Commit(ctx, at, ops)
}

// A full disk or a full etcd does not make the Host drop its runs, and the use is stored when there is room again.
func TestUsageWaitsForRoom(t *testing.T) {
	full, store, at := true, &refusingStore{}, registry.Revision(0)
	h := &Host{Config: Config{Log: slog.New(slog.DiscardHandler), Full: func(int) bool { return full }}}
	h.NoteEvent(offer.Time(time.Hour), master.AgentAdded{Agent: master.AgentReport{Total: resource.MustParse("cpus:1")}})
	h.loadUsage(nil)
	h.NoteEvent(offer.Time(2*time.Hour), master.AgentRemoved{})
	write := func(last bool) error { return h.storeUsage(t.Context(), store, &at, last) }

	require.NoError(t, write(true))
	full, store.err = false, syscall.ENOSPC
	require.NoError(t, write(true))
	store.err = registry.ErrStale
	require.ErrorIs(t, write(true), registry.ErrStale, "another master leads")
	store.err = nil
	require.NoError(t, write(false))
	require.Zero(t, at, "it is not due")
	h.usage.written = h.usage.written.Add(-usageInterval)
	require.NoError(t, write(false))

	data := map[string][]byte{}
	_, err := store.Load(t.Context(), func(o registry.Op) error { data[o.Key] = o.Value; return nil })
	require.NoError(t, err)
	require.Contains(t, string(data[accounting.Prefix+"day-1970-01-01"]), `"cpu_hours":1,`)
	c, err := readContent(data)
	require.NoError(t, err)
	require.Empty(t, c.unknown)
}

func TestUsageFollowsTheAccessLists(t *testing.T) {
	rules, err := acl.Parse([]byte(`{"permissive": false,
		"view_frameworks": [{"principals": {"values": ["ann"]}, "users": {"values": ["lab"]}}],
		"view_roles": [{"principals": {"values": ["ann"]}, "roles": {"values": ["web"]}}]}`))
	require.NoError(t, err)
	h := &Host{Config: Config{Authorize: rules.Authorize}}
	ann, bob := h.viewer("ann"), h.viewer("bob")
	require.Equal(t, []bool{true, false, false, false}, []bool{ann.SeesUser("lab"), ann.SeesUser("root"), ann.SeesUser(""), bob.SeesUser("lab")})
	require.Equal(t, []bool{true, false, false}, []bool{ann.SeesRole("web"), ann.SeesRole(accounting.OtherRoles), bob.SeesRole("web")})
}

type hangingStore struct{ registry.Memory }

func (*hangingStore) Commit(ctx context.Context, _ registry.Revision, _ []registry.Op) (registry.Revision, error) {
	<-ctx.Done()
	return 0, ctx.Err()
}

func TestLogNamesTheStoreOfRunsIfItHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		h := &Host{Config: Config{Log: slog.New(slog.NewTextHandler(&log, nil))}}

		_, err := h.commit(t.Context(), new(hangingStore), 0, nil)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Regexp(t, "level=WARN.*store=runs", log.String())
	})
}
