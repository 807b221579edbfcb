package pool_test

import (
	"context"
	"fmt"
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
