package pool_test

import (
	"context"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A loggedPool has the agent m with 2 cpus, and collects the default log.
type loggedPool struct {
	*pool.Pool
	t *testing.T

	mu    sync.Mutex
	lines []string
}

func onLoggedPool(t *testing.T, cfg queue.Config, test func(*testing.T, *loggedPool)) {
	defer log.SetOutput(log.Writer())

	synctest.Test(t, func(t *testing.T) {
		empty, err := pool.New(cfg)
		require.NoError(t, err)

		p := &loggedPool{Pool: empty, t: t}
		log.SetOutput(p)
		p.add("m", "cpus:2")
		test(t, p)
	})
}

func (p *loggedPool) Write(line []byte) (int, error) {
	p.Agents() // deadlocks if the pool logs under its lock

	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines = append(p.lines, string(line))
	return len(line), nil
}

// logsWithin lets time pass, and then expects one new line for each text.
func (p *loggedPool) logsWithin(d time.Duration, texts ...string) {
	p.t.Helper()
	synctest.Sleep(d)

	p.mu.Lock()
	defer p.mu.Unlock()
	require.Len(p.t, p.lines, len(texts))
	for i, text := range texts {
		require.Contains(p.t, p.lines[i], text)
	}
	p.lines = nil
}

func (p *loggedPool) add(id offer.AgentID, total string) {
	require.NoError(p.t, p.AddAgent(offer.AgentSpec{ID: id, Total: resource.MustParse(total)}))
}

// call runs a job for a second.
func (p *loggedPool) call(team role.Name, needs string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(p.t.Context(), timeout)
	defer cancel()

	return p.Do(ctx, queue.Job{Role: team, Needs: resource.MustParse(needs)}, func(context.Context, queue.Start) error {
		time.Sleep(time.Second)
		return nil
	})
}

func limitOf(t *testing.T, team, limit string) quota.Config {
	config, err := quota.Parse(team, "", limit)
	require.NoError(t, err)
	return config
}

func TestStuckCallsAreLoggedAtTheirDeadlineOnceAMinute(t *testing.T) {
	onLoggedPool(t, queue.Config{}, func(t *testing.T, p *loggedPool) {
		for range 3 {
			for range 60 {
				require.Equal(t, context.DeadlineExceeded, p.call("ann", "cpus:1;mem:128", time.Second), "programs may compare it with ==")
			}
			p.logsWithin(0, "needs mem:128")
		}
	})
}

func TestStuckCallsAreLoggedAfterAMinute(t *testing.T) {
	onLoggedPool(t, queue.Config{}, func(t *testing.T, p *loggedPool) {
		for range 300 { // an older backlog hides nothing
			go p.call("bob", "cpus:1", time.Hour)
		}
		p.logsWithin(25 * time.Second)

		ended := make(chan error, 2)
		for range 2 {
			go func() { ended <- p.call("ann", "cpus:8", time.Hour) }()
		}
		p.logsWithin(59 * time.Second)
		p.logsWithin(time.Second, "needs cpus:8")
		p.logsWithin(10 * time.Minute)

		p.add("large", "cpus:8")
		require.NoError(t, <-ended)
		require.NoError(t, <-ended)
	})
}

func TestCallsThatGetStuckLaterAreLogged(t *testing.T) {
	for cause, change := range map[string]func(*loggedPool) error{
		"the largest agent has cpus:1": func(p *loggedPool) error { return p.UpdateAgent("m", cpus(1)) },
		"there are no agents":          func(p *loggedPool) error { return p.RemoveAgent("m") },
		"may have at most cpus:1":      func(p *loggedPool) error { return p.SetQuota(limitOf(p.t, "ann", "cpus:1")) },
		"needs cpus:3":                 func(p *loggedPool) error { return p.Update(queue.Job{ID: "second", Role: "ann", Needs: cpus(3)}) },
	} {
		onLoggedPool(t, queue.Config{}, func(t *testing.T, p *loggedPool) {
			require.NoError(t, p.Submit(queue.Job{ID: "first", Role: "bob", Needs: cpus(2)}))
			require.NoError(t, p.Submit(queue.Job{ID: "second", Role: "ann", Needs: cpus(2)}))
			go p.Wait(t.Context(), "second")
			p.logsWithin(time.Hour)

			require.NoError(t, change(p))
			p.logsWithin(time.Minute, cause)
		})
	}
}

func TestAnOverloadedPoolLogsNothing(t *testing.T) {
	random := long.Rand(t)
	onLoggedPool(t, queue.Config{Quota: []quota.Config{limitOf(t, "t0", "cpus:2")}}, func(t *testing.T, p *loggedPool) {
		for i := range 600 {
			team := role.Name(fmt.Sprint("t", i/50+random.IntN(3)))
			go p.call(team, fmt.Sprint("cpus:", 1+random.IntN(2)), time.Duration(1+random.IntN(300))*time.Second)
			time.Sleep(100 * time.Millisecond)

			if random.IntN(20) == 0 {
				require.NoError(t, p.UpdateAgent("m", cpus(2+random.IntN(2))))
			}
		}
		p.logsWithin(time.Hour)
	})
}

func TestMisspeltQuotaIsLoggedOnce(t *testing.T) {
	cfg := queue.Config{Quota: []quota.Config{limitOf(t, "ann", "cpu:2;memory:1024;licences:1")}}
	onLoggedPool(t, cfg, func(t *testing.T, p *loggedPool) {
		p.logsWithin(0, `role=ann resource=cpu cure="write cpus"`)

		require.NoError(t, p.UpdateAgent("m", resource.MustParse("cpus:2;mem:64")))
		p.logsWithin(0, "resource=memory")

		p.add("second", "cpus:2;mem:64;cores:4")
		require.ErrorContains(t, p.SetQuota(limitOf(t, "bob", "cores:1;ram:1")), `no agent has "ram", so write "mem"`)
		require.NoError(t, p.SetQuota(limitOf(t, "bob", "cores:1;ram:1;mem:1")))
		p.logsWithin(0)

		// Neither a corrected quota counts, nor a rejected one.
		require.NoError(t, p.SetQuota(limitOf(t, "bob", "gpu:1")))
		require.NoError(t, p.SetQuota(limitOf(t, "bob", "gpus:1")))
		require.Error(t, p.SetQuota(limitOf(t, "eve", "gpu:1"), quota.Config{Role: "not valid"}))
		p.add("third", "gpus:1")
		p.logsWithin(time.Hour)
	})
}

// A full diagnosis visits every agent, and searches for jobs to stop. That search shows in the calls of Config.Share.
func TestCheckingABacklogSearchesForNoVictims(t *testing.T) {
	var shares atomic.Int64
	share := func(held, total resource.Quantities) float64 {
		shares.Add(1)
		return float64(held.Get("cpus")) / float64(max(total.Get("cpus"), 1))
	}

	onLoggedPool(t, queue.Config{Reclaim: queue.ForShares, Share: share}, func(t *testing.T, p *loggedPool) {
		require.NoError(t, p.Submit(queue.Job{ID: "first", Role: "bob", Needs: cpus(2), Protected: true}))
		for range 20 {
			go p.call("ann", "cpus:1", time.Hour)
		}
		p.logsWithin(time.Second)

		shares.Store(0)
		p.logsWithin(2 * time.Minute)
		require.Zero(t, shares.Load())
	})
}
