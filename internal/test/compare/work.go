//go:build unix

package main

import (
	"fmt"
	"log"
	"math/rand/v2"
	"runtime"
	"syscall"
	"time"
)

// An engine reports each placement to work.placed, on the caller's goroutine.
type engine interface {
	submit(tenant, tasks int)
	end(task)
	// run schedules while the virtual time d passes. With 0, or without virtual time, it schedules until the cluster is full.
	run(d time.Duration)
}

type task struct {
	tenant int
	handle any
}

const agentCPUs, agentMem = 8, 32768

// A scene is a row of the table. Its tenants are in teams of equal size.
type scene struct {
	agents, tenants int
	quota           quotaKind
	threeSizes      bool // the tasks of a tenant have 1, 4 or 2 cpus; else all have 2
	noHints         bool // only the allocator and the master take hints
	changing        bool // of two tenants, the first has no backlog, so the fair shares follow its demand
	random          bool // each new task belongs to a random tenant, so backlogs come and go
}

// lightPart is the first tenant's part of all new tasks if demand changes. It is below its half, so its tasks hardly wait.
const lightPart = 0.25

// A quotaKind is the quota of each tenant. The zero value is none.
type quotaKind string

const (
	guarantees quotaKind = "guarantees" // of half its share, and a limit of twice its share
	atLimits   quotaKind = "at limits"  // of half its share
)

func (s scene) String() string {
	text := fmt.Sprintf("%d, %d", s.agents, s.tenants)
	if s.quota != "" {
		text += ", " + string(s.quota)
	}
	if s.threeSizes {
		text += ", three sizes"
	}
	if s.noHints {
		text += ", no hints"
	}
	if s.changing {
		text += ", changing demand"
	}
	if s.random {
		text += ", random arrivals"
	}
	return text
}

func (s scene) cpus(tenant int) int {
	if s.threeSizes {
		return []int{1, 4, 2}[tenant%3]
	}
	return 2
}

func (s scene) mem(tenant int) int  { return s.cpus(tenant) * (1024 + tenant) }
func (s scene) share() int          { return s.agents * agentCPUs / s.tenants }
func (s scene) teams() int          { return max(1, min(s.tenants/5, 10)) }
func (s scene) team(tenant int) int { return tenant % s.teams() }

// bounds returns a tenant's guarantee and limit, and what it is due, in cpus.
func (s scene) bounds() (guarantee, limit, due int) {
	switch share := s.share(); s.quota {
	case guarantees:
		return share / 2, 2 * share, share
	case atLimits:
		return 0, share / 2, share / 2
	default:
		return 0, 0, share
	}
}

// capacity returns the cpus that all tenants may use together.
func (s scene) capacity() int {
	if s.quota == atLimits {
		_, limit, _ := s.bounds()
		return limit * s.tenants
	}
	return s.agents * agentCPUs
}

// work runs a scene on an engine, and keeps its own books.
type work struct {
	scene
	engine           engine
	running          []task
	held             []int // cpus of each tenant
	waiting          []int // tasks of each tenant
	used, placements int
}

func newWork(s scene, start func(*work) engine) *work {
	w := &work{scene: s, held: make([]int, s.tenants), waiting: make([]int, s.tenants)}
	w.engine = start(w)
	return w
}

func (w *work) submit(tenant, tasks int) {
	w.waiting[tenant] += tasks
	w.engine.submit(tenant, tasks)
}

func (w *work) placed(t task) {
	w.waiting[t.tenant]--
	w.running = append(w.running, t)
	w.held[t.tenant] += w.cpus(t.tenant)
	w.used += w.cpus(t.tenant)
	w.placements++
	if _, limit, _ := w.bounds(); w.used > w.capacity() || limit > 0 && w.held[t.tenant] > limit {
		log.Fatalf("too much is placed: tenant %d has %d cpus, and all have %d", t.tenant, w.held[t.tenant], w.used)
	}
}

func (w *work) isFull() bool {
	switch {
	case w.random: // at times, no small task waits for the gaps
		return w.used >= w.capacity()*90/100
	case w.threeSizes: // they leave gaps
		return w.used >= w.capacity()*98/100
	}
	return w.used == w.capacity()
}

// leastUse returns the cpus that must be in use after a phase, because it would be fast to place little.
func (s scene) leastUse() int {
	if s.random {
		return s.capacity() * 3 / 4
	}
	return s.capacity() * 9 / 10
}

// hasWaitingTaskFor reports whether a waiting task fits into so many cpus.
func (w *work) hasWaitingTaskFor(cpus int) bool {
	for tenant, tasks := range w.waiting {
		if tasks > 0 && w.cpus(tenant) <= cpus {
			return true
		}
	}
	return false
}

// firstDemand returns the cpus that a tenant asks for at first: a quarter more than it is due, unless demand varies.
func (s scene) firstDemand(tenant int) int {
	_, _, due := s.bounds()
	switch {
	case s.random: // all tenants have equally many tasks, as they do later on average
		const meanCPUs = 7.0 / 3
		return int(float64(due)/meanCPUs) * s.cpus(tenant)
	case !s.changing:
		return due + due/4
	case tenant == 0:
		return int(lightPart * float64(s.capacity()))
	default:
		return s.capacity()
	}
}

func (w *work) fill() (rate float64) {
	return w.measure(func() {
		for i := range w.tenants {
			w.submit(i, w.firstDemand(i)/w.cpus(i)+1)
		}
		w.engine.run(0)
	})
}

// churn ends so many random tasks at a time, and submits as many. Their mean life sets the virtual time, which drives Proffer's timers.
func (w *work) churn(together int, life, budget time.Duration) (rate float64) {
	random, step := rand.New(rand.NewPCG(1, 2)), life*time.Duration(together)/time.Duration(len(w.running))
	return w.measure(func() {
		for end := processorTime() + budget; processorTime() < end && len(w.running) >= together; {
			for range together {
				w.replace(random)
			}
			w.engine.run(step)
		}
	})
}

// replace ends a random task, and submits another.
func (w *work) replace(random *rand.Rand) {
	at := random.IntN(len(w.running))
	t, last := w.running[at], len(w.running)-1
	w.running[at], w.running = w.running[last], w.running[:last]
	w.held[t.tenant] -= w.cpus(t.tenant)
	w.used -= w.cpus(t.tenant)

	w.submit(w.nextTenant(t, random), 1)
	w.engine.end(t)
}

// nextTenant returns who submits the task that replaces an ended one.
func (s scene) nextTenant(ended task, random *rand.Rand) int {
	switch {
	case s.random:
		return random.IntN(s.tenants)
	case !s.changing:
		return ended.tenant
	case random.Float64() < lightPart:
		return 0
	default:
		return 1
	}
}

// measure returns the placements of a phase for each second of processor time.
func (w *work) measure(phase func()) (rate float64) {
	runtime.GC()
	began, before := processorTime(), w.placements
	phase()
	if w.used < w.leastUse() {
		log.Fatalf("only %d of %d cpus are in use", w.used, w.capacity())
	}
	return float64(w.placements-before) / (processorTime() - began).Seconds()
}

func processorTime() time.Duration {
	var u syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
