package queue_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fewer cases
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// model makes random calls on a queue and remembers the expected state.
type model struct {
	*queue.Queue
	now     offer.Time
	limited bool // role b has a limit of 6 cpus
	next    int
	waiting []queue.Job
	running []started
	agents  map[offer.AgentID]resource.Resources
	out     queue.Batch
}

type started struct {
	job   queue.Job
	on    []offer.AgentID
	since offer.Time
}

var (
	anyRole  = rapid.SampledFrom([]role.Name{"a", "b", "b/x", "c"})
	anyNeeds = rapid.Custom(func(t *rapid.T) resource.Resources {
		return resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", rapid.IntRange(1, 5).Draw(t, "cpus"), rapid.IntRange(1, 9).Draw(t, "mem")))
	})
	anyConfig = rapid.Custom(func(t *rapid.T) queue.Config {
		cfg := queue.Config{
			Weights: []role.Weight{{Role: "a", Weight: rapid.Float64Range(0.5, 4).Draw(t, "weight")}},
			Fill:    rapid.SampledFrom([]queue.Fill{queue.Pack, queue.Spread}).Draw(t, "fill"),
			Behind:  rapid.SampledFrom([]queue.Behind{queue.Backfill, queue.Wait, queue.Pass}).Draw(t, "behind"),
		}
		if rapid.Bool().Draw(t, "quota") {
			limited, _ := quota.Parse("b", "cpus:1", "cpus:6")
			sure, _ := quota.Parse("c", "cpus:4", "")
			cfg.Quota = []quota.Config{limited, sure}
		}
		return cfg
	})
)

func newModel(t *rapid.T, cfg queue.Config) *model {
	q, err := queue.New(cfg)
	require.NoError(t, err)
	return &model{Queue: q, limited: len(cfg.Quota) > 0, agents: map[offer.AgentID]resource.Resources{}}
}

func (m *model) step(t *rapid.T) {
	m.now += offer.Time(rapid.IntRange(0, 3).Draw(t, "time"))
	switch rapid.IntRange(0, 9).Draw(t, "call") {
	case 0, 1, 2, 3:
		m.next++
		j := queue.Job{
			ID: queue.JobID(fmt.Sprint("job", m.next)), Role: anyRole.Draw(t, "role"), Needs: anyNeeds.Draw(t, "needs"),
			Count: rapid.SampledFrom([]int{0, 1, 1, 1, 2, 4}).Draw(t, "count"), Takes: time.Duration(rapid.IntRange(0, 9).Draw(t, "takes")),
			Priority: rapid.IntRange(0, 1).Draw(t, "priority"),
		}
		require.NoError(t, m.Submit(m.now, j))
		m.waiting = append(m.waiting, j)
	case 4, 5:
		if len(m.running) > 0 {
			at := rapid.IntRange(0, len(m.running)-1).Draw(t, "which")
			require.NoError(t, m.Finish(m.now, m.running[at].job.ID))
			m.running = slices.Delete(m.running, at, at+1)
		}
	case 6:
		if len(m.waiting) > 0 {
			at := rapid.IntRange(0, len(m.waiting)-1).Draw(t, "which")
			require.NoError(t, m.Cancel(m.now, m.waiting[at].ID))
			m.waiting = slices.Delete(m.waiting, at, at+1)
		}
	case 7:
		id := agentID(rapid.IntRange(1, 5).Draw(t, "agent"))
		if _, there := m.agents[id]; there {
			require.NoError(t, m.RemoveAgent(m.now, id))
			delete(m.agents, id)
			m.poll(t) // the jobs on the agent have stopped
			return
		}
		m.agents[id] = resource.MustParse(fmt.Sprintf("cpus:%d;mem:16", rapid.IntRange(1, 8).Draw(t, "has")))
		require.NoError(t, m.AddAgent(m.now, offer.AgentSpec{ID: id, Total: m.agents[id]}))
	default:
		m.poll(t)
	}
}

// poll applies the decisions of the queue, and checks them: all members start at once, on agents with enough room, and
// a lost job is reported once.
func (m *model) poll(t *rapid.T) {
	m.Poll(m.now, &m.out)
	for _, l := range m.out.Lost {
		at := slices.IndexFunc(m.running, func(s started) bool { return s.job.ID == l.Job })
		require.GreaterOrEqual(t, at, 0, "%s is lost and does not run", l.Job)
		m.waiting = append(m.waiting, m.running[at].job)
		m.running = slices.Delete(m.running, at, at+1)
	}
	for _, s := range m.out.Start {
		at := slices.IndexFunc(m.waiting, func(j queue.Job) bool { return j.ID == s.Job })
		require.GreaterOrEqual(t, at, 0, "%s starts and does not wait", s.Job)
		require.Len(t, s.On, max(m.waiting[at].Count, 1))
		m.running = append(m.running, started{m.waiting[at], slices.Clone(s.On), m.now})
		m.waiting = slices.Delete(m.waiting, at, at+1)
	}
	used := map[offer.AgentID]resource.Resources{}
	for _, s := range m.running {
		for _, id := range s.on {
			used[id] = used[id].Add(s.job.Needs)
		}
	}
	for id, r := range used {
		require.True(t, m.agents[id].Contains(r), "%s of %s on %s", r, m.agents[id], id)
	}
	if m.limited {
		require.LessOrEqual(t, m.Held("b").Get("cpus"), resource.Whole(6), "the limit of b and all below it")
	}
	for _, j := range m.waiting {
		require.Contains(t, m.Explain(j.ID), " ")
	}
}

func TestPropertyTheBooksAgree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t, anyConfig.Draw(t, "config"))
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			m.step(t)
			require.NoError(t, m.Check())
		}
	})
}

// Free room is always used in the end, also if jobs wait for a large one. If no job runs, the next poll starts a job,
// if any job can ever start.
func TestPropertyNoDeadlock(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t, anyConfig.Draw(t, "config"))
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			m.step(t)
		}
		for range 2 * (len(m.waiting) + len(m.running) + 1) {
			m.now++
			m.poll(t)
			if len(m.running) == 0 {
				break
			}
			require.NoError(t, m.Finish(m.now, m.running[0].job.ID))
			m.running = m.running[1:]
		}
		require.Empty(t, m.running)
		for _, j := range m.waiting {
			why := m.Explain(j.ID)
			if len(m.agents) > 0 && !strings.HasPrefix(why, "can never start") {
				require.Contains(t, why, "guarantees", "%s waits for ever: %s", j.ID, why)
			}
		}
	})
}

func TestPropertyAForkDecidesAlike(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t, anyConfig.Draw(t, "config"))
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			m.step(t)
		}
		f := *m
		f.Queue, f.out = m.Fork(), queue.Batch{}
		require.NoError(t, f.Check())
		for range 5 {
			m.now++
			for _, s := range m.running[:min(2, len(m.running))] {
				require.NoError(t, m.Finish(m.now, s.job.ID))
				require.NoError(t, f.Finish(m.now, s.job.ID))
			}
			m.running = m.running[min(2, len(m.running)):]
			m.poll(t)
			f.Poll(m.now, &f.out)
			require.Equal(t, fmt.Sprint(m.out), fmt.Sprint(f.out))
			require.NoError(t, f.Check())
		}
	})
}

// If a program restarts and restores its running and waiting jobs, the new queue makes the same decisions as the old
// one. It does not know which jobs were passed. Under Backfill that matters as soon as one role passes another.
func TestPropertyRestoredQueuesDecideAlike(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cfg, roles, needs := anyConfig.Draw(t, "config"), anyRole, anyNeeds
		switch rapid.SampledFrom([]string{"any jobs", "one role", "equal jobs"}).Draw(t, "case") {
		case "any jobs":
			if cfg.Behind == queue.Backfill {
				cfg.Behind = queue.Pass
			}
		case "one role":
			roles = rapid.Just(anyRole.Draw(t, "role"))
		case "equal jobs":
			needs = rapid.Just(anyNeeds.Draw(t, "needs"))
		}
		m := newModel(t, cfg)
		for i := range 4 {
			require.NoError(t, m.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: resource.MustParse("cpus:6;mem:20")}))
			m.agents[agentID(i)] = resource.MustParse("cpus:6;mem:20")
		}
		var served []role.Name
		for i := range rapid.IntRange(1, 40).Draw(t, "jobs") {
			j := queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: roles.Draw(t, "role"), Needs: needs.Draw(t, "needs")}
			require.NoError(t, m.Submit(0, j))
			m.waiting = append(m.waiting, j)
			if i%5 == 0 {
				m.poll(t)
			}
		}
		m.poll(t)
		r, err := queue.New(cfg)
		require.NoError(t, err)
		for i := range 4 {
			require.NoError(t, r.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: resource.MustParse("cpus:6;mem:20")}))
		}
		for _, s := range m.running {
			require.NoError(t, r.Restore(m.now, s.since, s.job, s.on...))
			served = append(served, s.job.Role)
		}
		for _, j := range m.waiting {
			require.NoError(t, r.Submit(m.now, j))
		}
		require.NoError(t, r.Check())
		var out queue.Batch
		for len(m.running) > 0 {
			m.now++
			id := m.running[0].job.ID
			require.NoError(t, m.Finish(m.now, id))
			require.NoError(t, r.Finish(m.now, id))
			m.running = m.running[1:]
			m.poll(t)
			r.Poll(m.now, &out)
			require.Equal(t, fmt.Sprint(m.out.Start), fmt.Sprint(out.Start), "%v", served)
		}
	})
}

// The first poll gives the same result as simple progressive filling: start the next job of the role with the lowest
// weighted dominant share, until no job fits.
func TestPropertyProgressiveFilling(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		total := [2]int{rapid.IntRange(5, 60).Draw(t, "cpus"), rapid.IntRange(5, 60).Draw(t, "mem")}
		names := []role.Name{"a", "b", "c"}
		var weights []role.Weight
		var needs [3][2]int
		for i, name := range names {
			weights = append(weights, role.Weight{Role: name, Weight: float64(rapid.IntRange(1, 4).Draw(t, "weight"))})
			needs[i] = [2]int{rapid.IntRange(1, 5).Draw(t, "cpus"), rapid.IntRange(1, 5).Draw(t, "mem")}
		}
		q, err := queue.New(queue.Config{Weights: weights})
		require.NoError(t, err)
		require.NoError(t, q.AddAgent(0, offer.AgentSpec{ID: "n", Total: resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", total[0], total[1]))}))
		for i, name := range names {
			for k := range 60 {
				job := queue.Job{ID: queue.JobID(fmt.Sprint(name, k)), Role: name, Needs: resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", needs[i][0], needs[i][1]))}
				require.NoError(t, q.Submit(0, job))
			}
		}
		var out queue.Batch
		q.Poll(0, &out)

		var want, got [3]int
		share := func(i int) float64 {
			return max(float64(want[i]*needs[i][0])/float64(total[0]), float64(want[i]*needs[i][1])/float64(total[1])) / weights[i].Weight
		}
		served := [3]int{} // among equal shares, the role that was served longest ago
		for step, free, full := 1, total, [3]bool{}; full != [3]bool{true, true, true}; step++ {
			next := -1
			for i := range names {
				if !full[i] && (next < 0 || share(i) < share(next) || share(i) == share(next) && served[i] < served[next]) {
					next = i
				}
			}
			if needs[next][0] > free[0] || needs[next][1] > free[1] {
				full[next] = true
				continue
			}
			want[next]++
			served[next] = step
			free[0], free[1] = free[0]-needs[next][0], free[1]-needs[next][1]
		}
		for _, s := range out.Start {
			got[slices.Index(names, role.Name(s.Job[:1]))]++
		}
		for i := range names {
			require.Equal(t, want[i], got[i], "%s: %v jobs, progressive filling gives %v", names[i], got, want)
		}
	})
}
