package pool_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Every second tenant has weight 3, and the jobs of the others take twice as long.
func TestWeightsHoldWithMoreTenantsThanSlots(t *testing.T) {
	for _, c := range []struct {
		tenants, slots int
		resource       string
	}{{2, 1, "cpus"}, {20, 16, "cpus"}, {6, 2, "gpus"}} {
		synctest.Test(t, func(t *testing.T) {
			p, err := pool.New(queue.Config{})
			require.NoError(t, err)
			require.NoError(t, p.AddAgent(offer.AgentSpec{ID: "a", Total: resource.MustParse(fmt.Sprint(c.resource, ":", c.slots))}))
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Second)
			defer cancel()

			var used [2]atomic.Int64
			keepBusy := func(tenant role.Name, class int) {
				job := queue.Job{Role: tenant, Needs: resource.MustParse(c.resource + ":1")}
				takes := time.Duration(1+class) * time.Second
				for ctx.Err() == nil {
					_ = p.Do(ctx, job, func(context.Context, queue.Start) error {
						time.Sleep(takes)
						used[class].Add(int64(takes))
						return nil
					})
				}
			}

			var callers sync.WaitGroup
			for i := range c.tenants {
				tenant := role.Name(fmt.Sprint("tenant-", i))
				require.NoError(t, p.SetWeights(role.Weight{Role: tenant, Weight: []float64{3, 1}[i%2]}))
				for range 4 {
					callers.Go(func() { keepBusy(tenant, i%2) })
				}
			}
			callers.Wait()

			require.InEpsilon(t, 3, float64(used[0].Load())/float64(used[1].Load()), .2, c)
		})
	}
}

// flood keeps so many calls of a tenant open, until the test ends. A job takes from half of mean to one and a half times.
func flood(t *testing.T, p *pool.Pool, tenant role.Name, calls int, mean time.Duration, seeds *rand.Rand) {
	job := queue.Job{Role: tenant, Needs: cpus(1)}

	for range calls {
		random := rand.New(rand.NewPCG(seeds.Uint64(), 0))
		work := func(ctx context.Context, _ queue.Start) error {
			select {
			case <-time.After(mean/2 + time.Duration(random.Int64N(int64(mean)))):
			case <-ctx.Done():
			}
			return nil
		}

		go func() {
			for t.Context().Err() == nil {
				_ = p.Do(t.Context(), job, work)
			}
		}()
		synctest.Wait()
	}
}

func TestALateTeamWithLongJobsGetsOnlyItsHalf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{}, 4)
		seeds := rand.New(rand.NewPCG(1, 0))

		flood(t, p, "short", 8, time.Minute, seeds)
		time.Sleep(10 * time.Minute)
		flood(t, p, "long", 8, 10*time.Hour, seeds)
		time.Sleep(time.Hour)

		require.Equal(t, "cpus:2", p.Held("long").String())
	})
}

func TestAQuietTenantGetsOneOfTheNextSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slots, calls = 16, 10
		p := newPool(t, queue.Config{}, slots)
		seeds := rand.New(rand.NewPCG(1, 0))

		for i := range 20 {
			flood(t, p, role.Name(fmt.Sprint("flood-", i)), 4, time.Second, seeds)
		}

		job := queue.Job{Role: "quiet", Needs: cpus(1)}
		var waited time.Duration
		for range calls {
			time.Sleep(5 * time.Second)
			came := time.Now()
			require.NoError(t, p.Do(t.Context(), job, func(context.Context, queue.Start) error {
				waited += time.Since(came)
				time.Sleep(time.Second)
				return nil
			}))
		}

		require.Less(t, waited/calls, 3*time.Second/slots)
	})
}
