//go:build unix

package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"
)

// A load has callers that send empty requests, each for a random tenant.
type load struct{ callers, tenants int }

type cost struct{ microseconds, allocations float64 }

// compare lets the gates take turns, so that both meet the same noise.
func (l load) compare() (figures [len(gates)]string) {
	var costs [len(gates)][]cost
	for range *runs {
		for i, newGate := range gates {
			costs[i] = append(costs[i], l.measure(newGate()))
		}
	}

	for i, list := range costs {
		slices.SortFunc(list, func(a, b cost) int { return cmp.Compare(a.microseconds, b.microseconds) })
		median := list[len(list)/2]
		figures[i] = fmt.Sprintf("%.0f µs (%.0f)", median.microseconds, median.allocations)
	}
	return figures
}

// measure returns the cost of one request.
func (l load) measure(g gate) cost {
	tenants := newTenants(l.tenants)
	l.play(g, tenants, *jobs/2) // warms up
	runtime.GC()

	before := costSoFar()
	sent := float64(l.play(g, tenants, *jobs))
	after := costSoFar()
	return cost{(after.microseconds - before.microseconds) / sent, (after.allocations - before.allocations) / sent}
}

// play sends about so many requests, and returns their number.
func (l load) play(g gate, tenants []tenant, requests int) int {
	each := max(requests/l.callers, 1)
	work := func() {}
	if l.callers > seats {
		work = runtime.Gosched // so the others really wait
	}

	var callers sync.WaitGroup
	for caller := range l.callers {
		callers.Go(func() {
			ctx, cancel := context.WithCancel(context.Background()) // as in a server, it can end
			defer cancel()

			random := rand.New(rand.NewPCG(uint64(caller), uint64(requests)))
			for range each {
				g(ctx, tenants[random.IntN(len(tenants))], 1, work)
			}
		})
	}

	callers.Wait()
	return each * l.callers
}

func costSoFar() cost {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)

	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	spent := time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	return cost{float64(spent.Microseconds()), float64(memory.Mallocs)}
}
