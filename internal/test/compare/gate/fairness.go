//go:build unix

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// A scene has tenants whose requests sleep, in real time.
type scene struct {
	figure func([]outcome) string
	flows  []flow
}

// A flow has the callers of one tenant. Each sends a request, awaits its end, and pauses.
type flow struct {
	callers, width int
	takes          time.Duration // give or take a half
	pause          time.Duration
}

// An outcome has what a flow got.
type outcome struct {
	mu       sync.Mutex
	seatTime time.Duration
	waited   time.Duration
	requests int
}

func heldSeats(got []outcome) string {
	return fmt.Sprintf("%.1f : %.1f", got[0].seatTime.Seconds()/length.Seconds(), got[1].seatTime.Seconds()/length.Seconds())
}

func meanWaitOfFirst(got []outcome) string {
	return fmt.Sprintf("%.2f s", got[0].waited.Seconds()/float64(got[0].requests))
}

func rareRequest(width int) scene {
	rare := []flow{{callers: 1, width: width, takes: 20 * ms, pause: time.Second}}
	busy := []flow{{callers: 4, width: 1, takes: 200 * ms}}
	return scene{meanWaitOfFirst, append(rare, slices.Repeat(busy, 8)...)}
}

func (s scene) compare() (figures [len(gates)]string) {
	var both sync.WaitGroup
	for i, newGate := range gates {
		both.Go(func() { figures[i] = s.figure(s.play(newGate())) })
	}

	both.Wait()
	return figures
}

func (s scene) play(g gate) []outcome {
	got := make([]outcome, len(s.flows))
	end := time.Now().Add(*length)

	var callers sync.WaitGroup
	for i, from := range newTenants(len(s.flows)) {
		for range s.flows[i].callers {
			callers.Go(func() { s.flows[i].call(g, from, end, &got[i]) })
		}
	}

	callers.Wait()
	return got
}

// call plays one caller until the end.
func (f flow) call(g gate, from tenant, end time.Time, got *outcome) {
	for time.Sleep(f.pause); time.Now().Before(end); time.Sleep(f.pause) {
		sent := time.Now()
		g(context.Background(), from, f.width, func() {
			start := time.Now()
			left := max(end.Sub(start), 0)
			time.Sleep(min(f.takes/2+rand.N(f.takes), left))
			got.add(start.Sub(sent), min(time.Since(start), left)*time.Duration(f.width))
		})
	}
}

func (o *outcome) add(waited, seatTime time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.requests++
	o.waited += waited
	o.seatTime += seatTime
}
