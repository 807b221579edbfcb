//go:build unix

package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	workers    = 4
	inputBytes = 100
	longestRun = 15 * time.Minute
)

// A workload has callers that each wait for one job after another. Each job belongs to a random tenant, and returns its input.
type workload struct {
	tenants  int
	callers  int
	slots    int // of each worker
	jobs     int
	sleep    time.Duration // of each job
	coalesce time.Duration // Proffer's Rules.Coalesce; 0: its default
}

func tenantName(i int) string { return fmt.Sprint("tenant-", i) }

// An engine runs jobs on workers.
type engine interface {
	start(ctx context.Context, w workload, job func(input []byte) []byte) error
	call(ctx context.Context, tenant string, input []byte) ([]byte, error)
	// outside returns what the engine uses in other processes.
	outside(ctx context.Context) (usage, error)
	// stop is called after ctx has ended, also if start has failed.
	stop()
}

type usage struct {
	processor time.Duration
	memory    float64 // bytes
}

type result struct {
	Processor time.Duration // for each job
	Latency   time.Duration // median
	Busy      float64       // the part of the slots' time in which jobs slept
	Memory    float64       // live bytes after the last job
}

// measure starts e, lets each tenant run a job, and then measures the workload.
func measure(ctx context.Context, e engine, w workload) (result, error) {
	defer e.stop()
	ctx, cancel := context.WithTimeout(ctx, longestRun)
	defer cancel()

	var slept atomic.Int64
	job := func(input []byte) []byte {
		began := time.Now()
		time.Sleep(w.sleep)
		slept.Add(int64(time.Since(began)))
		return input
	}

	if err := e.start(ctx, w, job); err != nil {
		return result{}, err
	}

	warmUp := w
	warmUp.jobs = max(w.tenants, 200)
	if _, err := callAll(ctx, e, warmUp, func(job int) int { return job % w.tenants }); err != nil {
		return result{}, err
	}

	before, err := usageOf(ctx, e)
	if err != nil {
		return result{}, err
	}

	slept.Store(0)
	began := time.Now()
	latency, err := callAll(ctx, e, w, func(int) int { return rand.IntN(w.tenants) })
	if err != nil {
		return result{}, err
	}
	slotTime := time.Since(began) * time.Duration(workers*w.slots)

	after, err := usageOf(ctx, e)
	return result{
		Processor: (after.processor - before.processor) / time.Duration(w.jobs),
		Latency:   latency,
		Busy:      float64(slept.Load()) / float64(slotTime),
		Memory:    after.memory,
	}, err
}

// callAll runs the jobs of w and checks their results. It returns the median time of a call.
func callAll(ctx context.Context, e engine, w workload, tenantOf func(job int) int) (time.Duration, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	todo := make(chan int, w.jobs)
	for job := range w.jobs {
		todo <- job
	}
	close(todo)

	times := make([]time.Duration, w.jobs)
	caller := func() {
		for job := range todo {
			input := fmt.Appendf(nil, "%*d", inputBytes, job)
			began := time.Now()
			output, err := e.call(ctx, tenantName(tenantOf(job)), input)
			times[job] = time.Since(began)

			if err == nil && !bytes.Equal(output, input) {
				err = fmt.Errorf("job %d has the wrong result %q", job, output)
			}
			if err != nil {
				fail(err)
				return
			}
		}
	}

	var callers sync.WaitGroup
	for range w.callers {
		callers.Go(caller)
	}
	callers.Wait()

	slices.Sort(times)
	return times[w.jobs/2], context.Cause(ctx)
}

// usageOf adds up this process and the other processes of e.
func usageOf(ctx context.Context, e engine) (usage, error) {
	sum, err := e.outside(ctx)
	if err != nil {
		return usage{}, err
	}

	var own syscall.Rusage
	err = syscall.Getrusage(syscall.RUSAGE_SELF, &own)
	sum.processor += time.Duration(own.Utime.Nano() + own.Stime.Nano())
	sum.memory += liveHeap()

	return sum, err
}

func liveHeap() float64 {
	runtime.GC()

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}
