package main_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// This file tests docs/calls.md. Its code for OpenTelemetry is in internal/test/telemetry.

const ErrNotFound proffer.Error = "not found"

func statusOf(err error) int {
	switch {
	case err == nil:
		return http.StatusOK
	case errors.Is(err, ErrNotFound):
		return http.StatusNotFound
	}
	return http.StatusInternalServerError
}

// withWorker runs a test in virtual time, beside a worker with eight cpus.
func withWorker[In, Out any](t *testing.T, f proffer.Func[In, Out], run func(context.Context, In) (Out, error),
	test func(*testing.T, *proffer.Cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c, err := proffer.Start(proffer.Config{})
		require.NoError(t, err)
		defer c.Close()

		_, err = c.AddAgent(proffer.Agent{Name: "w", Resources: "cpus:8"}, f.Executor(run))
		require.NoError(t, err)
		test(t, c)
	})
}

func TestAHandlerChoosesItsStatus(t *testing.T) {
	const find proffer.Func[int, int] = "find"
	failures := map[int]error{404: fmt.Errorf("photo 7: %w", ErrNotFound), 500: errors.New("not found")}
	run := func(_ context.Context, status int) (int, error) { return 0, failures[status] }

	withWorker(t, find, run, func(t *testing.T, c *proffer.Cluster) {
		for _, status := range []int{200, 404, 500} {
			_, err := find.Do(t.Context(), c.Jobs(), queue.Job{}, status)
			require.Equal(t, status, statusOf(err))
		}
	})
}

func TestAKeyIsADefaultLimitForEachTenant(t *testing.T) {
	running := map[role.Name]*atomic.Int64{"ann": {}, "bob": {}}
	run := func(ctx context.Context, text string) (string, error) {
		count := running[proffer.CallOf(ctx).Role]
		count.Add(1)
		defer count.Add(-1)

		time.Sleep(time.Minute)
		return text, nil
	}

	withWorker(t, shout, run, func(t *testing.T, c *proffer.Cluster) {
		var calls sync.WaitGroup
		for tenant := range running {
			job := queue.Job{Role: tenant, Key: string(tenant), KeyLimit: 3}
			for range 5 {
				calls.Go(func() {
					_, err := shout.Do(t.Context(), c.Jobs(), job, "")
					assert.NoError(t, err)
				})
			}
		}

		time.Sleep(30 * time.Second)
		assert.EqualValues(t, 3, running["ann"].Load())
		assert.EqualValues(t, 3, running["bob"].Load())
		calls.Wait()
	})
}

func TestWhatJSONDoesToValues(t *testing.T) {
	type values struct {
		Text   string
		Number any
		At     time.Time
		hidden int
	}
	const echo proffer.Func[values, values] = "echo"
	run := func(_ context.Context, v values) (values, error) { return v, nil }

	withWorker(t, echo, run, func(t *testing.T, c *proffer.Cluster) {
		at := time.Now().In(time.FixedZone("Atlantis", 7*60))
		got, err := echo.Do(t.Context(), c.Jobs(), queue.Job{}, values{"\xff", int64(1<<53 + 1), at, 1})
		require.NoError(t, err)
		require.Equal(t, values{"\uFFFD", float64(1 << 53), got.At, 0}, got)

		zone, offset := got.At.Zone()
		require.Empty(t, zone)
		require.Equal(t, 7*60, offset)

		_, err = proffer.Func[json.RawMessage, values](echo).Do(t.Context(), c.Jobs(), queue.Job{}, json.RawMessage(`{"DryRun":true}`))
		require.NoError(t, err)

		_, err = proffer.Func[[]byte, values](echo).Do(t.Context(), c.Jobs(), queue.Job{}, []byte(strings.Repeat("x", 768<<10)))
		require.ErrorContains(t, err, "1048576")
	})
}
