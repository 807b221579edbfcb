package backup_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/backup"
	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// mortal is a store whose writer dies after some commits.
type mortal struct {
	registry.Store
	commitsLeft *int
}

func (m mortal) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	if *m.commitsLeft--; *m.commitsLeft < 0 {
		return 0, errors.New("interrupted")
	}
	return m.Store.Commit(ctx, at, ops)
}

func restore(t *testing.T, b backup.Backup, first, second registry.Store) error {
	return b.Restore(t.Context(), first, func() (registry.Store, error) { return second, nil })
}

func contents(t *testing.T, s registry.Store) map[string][]byte {
	data := map[string][]byte{}
	_, err := s.Load(t.Context(), func(o registry.Op) error { data[o.Key] = o.Value; return nil })
	require.NoError(t, err)
	return data
}

// sharedMemory is a registry with an election.
type sharedMemory struct {
	*registry.Memory
	*inproc.Election
}

// A restore dies after each of its commits. No master starts then, and another restore leaves nothing of the first.
func TestInterruptedRestore(t *testing.T) {
	large := backup.Backup{Registry: map[string][]byte{}, Runs: map[string][]byte{}}
	for i := range 4100 {
		large.Registry[fmt.Sprint("weights/r", i)], large.Runs[fmt.Sprint("list/1/", i)] = []byte(`{"v":1,"weight":2}`), []byte("x")
	}
	other := backup.Backup{Registry: map[string][]byte{"weights/other": []byte(`{"v":1,"weight":3}`)}}
	for commits := 1; ; commits++ {
		first, second, left := registry.NewMemory(), registry.NewMemory(), commits
		if restore(t, large, mortal{first, &left}, mortal{second, &left}) == nil {
			require.Greater(t, commits, 5)
			require.Equal(t, large.Registry, contents(t, first))
			require.ErrorIs(t, restore(t, other, first, registry.NewMemory()), backup.ErrHasData)
			require.ErrorIs(t, restore(t, other, registry.NewMemory(), second), backup.ErrHasData)
			return
		}
		for _, store := range []registry.Store{first, sharedMemory{first, inproc.NewElection()}} {
			_, err := daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: store})
			require.ErrorIs(t, err, backup.ErrUnfinished)
		}
		_, err := backup.Backup{Registry: contents(t, first)}.Check()
		require.ErrorIs(t, err, backup.ErrUnfinished)

		require.NoError(t, restore(t, other, first, second))
		require.Equal(t, other.Registry, contents(t, first))
		require.Equal(t, 1, second.Len(), "only the number of the next run")
	}
}

// Runs are restored as they are, even if this release cannot read them. Only the next number and running commands change.
func TestRestoredRuns(t *testing.T) {
	b := backup.Backup{Runs: map[string][]byte{"next": []byte("5"), "run/7": []byte("?"), "later/7": {0xff}, "fate/7/1": []byte("?"),
		"fate/7/2": []byte(`{"state":"failed", "text":"running"}`), "fate/7/3": []byte(`{"later":[1],"state":"running"}`)}}
	numbers := map[int]bool{}
	for range 10 {
		store := registry.NewMemory()
		require.NoError(t, restore(t, b, registry.NewMemory(), store))
		got, want := contents(t, store), maps.Clone(b.Runs)
		want["next"], want["fate/7/3"] = got["next"], []byte(`{"later":[1],"state":"launched"}`)
		require.Equal(t, want, got)
		next, err := strconv.Atoi(string(got["next"]))
		require.NoError(t, err)
		require.Equal(t, 8, next%1e6)
		require.Greater(t, next, int(1e6))
		numbers[next] = true
	}
	require.Greater(t, len(numbers), 1)
}

// twoStores is the directory of a master, with stores that compact all the time.
type twoStores struct {
	*filestore.Store
	runs *filestore.Store
}

func (s twoStores) Runs() registry.Store { return s.runs }

// Backups are taken while a master writes and compacts. A master on each of them has all that was confirmed before.
func TestBackupsOfABusyMaster(t *testing.T) {
	dir := t.TempDir()
	first, err := filestore.Open(dir, filestore.CompactAt(1))
	require.NoError(t, err)
	defer first.Close()
	second, err := filestore.Open(runs.Dir(dir), append(runs.StoreOptions(), filestore.CompactAt(1))...)
	require.NoError(t, err)
	defer second.Close()
	busy, err := daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: twoStores{first, second}})
	require.NoError(t, err)
	defer busy.Stop(t.Context())
	clients := func(d *daemon.Daemon) (*mesosv1.Client, *runs.Client) {
		return &mesosv1.Client{URL: d.Status().URL}, &runs.Client{Masters: []string{d.Status().URL}, HTTP: http.DefaultClient, Patience: time.Minute}
	}

	var confirmed atomic.Int64
	writing, end := context.WithCancelCause(t.Context())
	go func() {
		operator, user := clients(busy)
		var err error
		for n := 1; err == nil && n <= long.Or(t, 200, 5); n++ {
			weights := []role.Weight{{Role: "a", Weight: float64(1 + n)}, {Role: "z", Weight: float64(1 + n)}}
			if _, err = operator.Ask(writing, msg.UpdateWeights{Weights: weights}); err == nil {
				_, err = user.Submit(writing, "ann", &runner.Spec{Name: "n", Role: "a", Command: []string{"true"}, Needs: resource.MustParse("cpus:1;mem:32")}, runs.Options{})
			}
			confirmed.Store(int64(n))
		}
		end(err)
	}()
	taken := map[int]backup.Backup{} // by what was confirmed before
	for last := false; !last; {
		last = writing.Err() != nil
		before := int(confirmed.Load())
		taken[before], err = backup.ReadDir(t.Context(), dir)
		require.NoError(t, err)
	}
	require.Equal(t, context.Canceled, context.Cause(writing))

	delete(taken, 0)
	for before, b := range taken {
		file, target := filepath.Join(t.TempDir(), "file"), t.TempDir()
		require.NoError(t, b.WriteFile(file))
		b, err = backup.ReadFile(file)
		require.NoError(t, err)
		holds, err := b.Check()
		require.NoError(t, err)
		require.NoError(t, b.RestoreDir(t.Context(), target))
		restored, err := daemon.StartMaster(t.Context(), daemon.MasterConfig{RegistryDir: target})
		require.NoError(t, err)
		operator, user := clients(restored)
		result, err := operator.Ask(t.Context(), msg.GetWeights{})
		require.NoError(t, err)
		weights := result.(master.WeightsResult).Weights
		require.Equal(t, weights[0].Weight, weights[1].Weight)
		require.GreaterOrEqual(t, weights[0].Weight, float64(1+before))
		rows, err := user.List(t.Context(), "", true)
		require.NoError(t, err)
		require.GreaterOrEqual(t, len(rows), before)
		require.Equal(t, backup.Summary{Roles: 2, Runs: len(rows)}, holds)
		require.NoError(t, restored.Stop(t.Context()))
	}
}
