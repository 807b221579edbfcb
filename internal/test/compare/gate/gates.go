//go:build unix

package main

import (
	"context"
	"fmt"
	"math/rand/v2"

	"k8s.io/apiserver/pkg/util/flowcontrol/fairqueuing"
	"k8s.io/apiserver/pkg/util/flowcontrol/fairqueuing/eventclock"
	"k8s.io/apiserver/pkg/util/flowcontrol/fairqueuing/queueset"
	"k8s.io/apiserver/pkg/util/flowcontrol/metrics"
	"k8s.io/apiserver/pkg/util/flowcontrol/request"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const seats = 8

// A gate calls work when a request for width seats has its turn.
type gate func(ctx context.Context, from tenant, width int, work func())

var gates = [...]func() gate{newPool, newQueueSet}

type tenant struct {
	name string
	hash uint64 // the queue set gets it for free
}

func newTenants(n int) []tenant {
	random := rand.New(rand.NewPCG(1, 2))
	list := make([]tenant, n)
	for i := range list {
		list[i] = tenant{fmt.Sprint("tenant-", i), random.Uint64()}
	}
	return list
}

func newPool() gate {
	var needs [seats + 1]resource.Resources
	for width := range needs {
		needs[width] = resource.MustParse(fmt.Sprint("cpus:", width))
	}

	p, err := pool.New(queue.Config{})
	check(err)
	check(p.AddAgent(offer.AgentSpec{ID: "server", Total: needs[seats]}))

	return func(ctx context.Context, from tenant, width int, work func()) {
		job := queue.Job{Role: role.Name(from.name), Needs: needs[width]}
		check(p.Do(ctx, job, func(context.Context, queue.Start) error {
			work()
			return nil
		}))
	}
}

// newQueueSet has 128 queues and hands of 6, like the level of Kubernetes for ordinary workloads. It records no metrics.
func newQueueSet() gate {
	var needs [seats + 1]request.WorkEstimate
	for width := range needs {
		needs[width].InitialSeats = uint64(width)
	}

	queues := fairqueuing.QueuingConfig{Name: "gate", DesiredNumQueues: 128, HandSize: 6, QueueLengthLimit: 10_000}
	gauges := metrics.RatioedGaugePair{RequestsWaiting: noGauge{}, RequestsExecuting: noGauge{}}
	begun, err := queueset.NewQueueSetFactory(eventclock.Real{}).BeginConstruction(queues, gauges, noGauge{}, noGauge{})
	check(err)
	set := begun.Complete(fairqueuing.DispatchingConfig{ConcurrencyLimit: seats, ConcurrencyDenominator: seats})

	return func(ctx context.Context, from tenant, width int, work func()) {
		queued, _ := set.StartRequest(ctx, &needs[width], from.hash, from.name, "all", nil, nil, nil)
		queued.Finish(work)
	}
}

type noGauge struct{}

func (noGauge) Set(float64)            {}
func (noGauge) Inc()                   {}
func (noGauge) Dec()                   {}
func (noGauge) Add(float64)            {}
func (noGauge) SetToCurrentTime()      {}
func (noGauge) SetDenominator(float64) {}
