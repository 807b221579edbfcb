package queue_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

// This file tests what docs/queue/embedding.md describes. The random histories have all of it, too.

func key(name string, limit int) func(*queue.Job) {
	return func(j *queue.Job) { j.Key, j.KeyLimit = name, limit }
}

func prefer(hosts ...string) func(*queue.Job) {
	return func(j *queue.Job) {
		for _, host := range hosts {
			j.Prefer = append(j.Prefer, onHost(offer.Equals, host)...)
		}
	}
}

func (r *rig) update(id queue.JobID, change func(*queue.Job)) error {
	s, _ := r.Status(id)
	change(&s.Job)
	return r.Update(r.now, s.Job)
}

func TestOnlyReservationsComeBeforePrefer(t *testing.T) {
	for fill := range queue.LeastWaste + 1 {
		r := newRig(t, queue.Config{Fill: fill}, "cpus:1", "cpus:1;gpus:1", "cpus:1", "cpus(a):1", "cpus(a):1")
		for i, want := range []offer.AgentID{"n5", "n4", "n2", "n3", "n1"} {
			r.submit(queue.JobID(fmt.Sprint(i)), "a", "cpus:1", prefer("nowhere", "n2", "n3", "n5"))
			r.poll()
			require.Equal(t, []offer.AgentID{want}, r.out.Start[0].On)
		}
	}
}

func TestAKeyIsSharedByAllRoles(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: allRules}, "cpus:9")
	r.submit("typo", "a", "cpus:90", key("k", 2))
	r.submit("held", "a", "cpus:1", key("k", 2), func(j *queue.Job) { j.Hold = true })
	r.submit("1", "a", "cpus:1", key("k", 2))
	r.submit("2", "b", "cpus:1", key("k", 2))
	r.submit("3", "c", "cpus:1", key("k", 0))
	r.submit("4", "a", "cpus:1", key("k", 9), priority(9))
	require.Equal(t, []queue.JobID{"1", "2"}, r.poll())
	require.Equal(t, `waits: job 1 runs with its key "k"`, r.Explain("3"))
	require.Equal(t, `waits: job 3 comes first for its key "k"`, r.Explain("4"))
	require.Equal(t, "waits: it is on hold", r.Explain("held"))
	r.finish("1", "2")
	require.NoError(t, r.AddAgent(0, offer.AgentSpec{ID: "large", Total: scalars(90, 0, 0)}))
	require.Equal(t, []queue.JobID{"typo"}, r.poll())
}

func TestKeysAndPreferencesLeaveNoMemory(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:1")
	before := heap()
	jobs := long.Or(t, 20_000, 2000)
	for i := range jobs {
		name := fmt.Sprint(i, strings.Repeat("k", 500))
		r.submit("x", "a", "cpus:1", key(name, 0), prefer(name))
		r.Poll(0, &r.out)
		r.finish("x")
	}
	require.Less(t, int64(heap())-int64(before), int64(150*jobs))
	require.NoError(t, r.Check())
}

func TestBadValuesNameTheirCause(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:1")
	r.submit("runs", "a", "cpus:1")
	r.submit("waits", "a", "cpus:1")
	r.poll()
	before := r.Jobs()
	for cause, change := range map[string]func(*queue.Job){
		"KeyLimit -1":    key("k", -1),
		"Prefer[1]":      func(j *queue.Job) { j.Prefer = append(onHost(offer.Equals, "x"), onHost(offer.Matches, "(")...) },
		"more than 1000": prefer(slices.Repeat([]string{"x"}, 1001)...),
	} {
		err := r.update("waits", change)
		require.ErrorIs(t, err, queue.ErrJob)
		require.ErrorContains(t, err, cause)
	}
	for field, change := range map[string]func(*queue.Job){"Needs": needs("cpus:2"), "Key": key("k", 0), "Prefer": prefer("n1"), "Count": count(2)} {
		require.ErrorContains(t, r.update("runs", change), "its "+field+" cannot change")
	}
	require.ErrorIs(t, r.Ask(0, "n1", 1), queue.ErrConfig)
	require.Equal(t, before, r.Jobs())
}

// Workers ask one after the other, and small jobs keep coming. A gang that needs several of them starts at last.
func TestAGangStartsAtLastUnderPull(t *testing.T) {
	f := newFloor(t, queue.Config{Pull: true}, slices.Repeat([]string{"cpus:1"}, 8)...)
	gang := f.add(1, "a", 1, 0, count(3))
	for step := 0; !slices.Contains(f.running, gang); step++ {
		require.Less(t, step, 200, f.Explain(gang))
		f.add(1, "a", 1, time.Second)
		f.must(f.Ask(f.now, agentID(1+step%8), 1))
		f.pass(time.Minute)
	}
}

// A program that adds what AgentsNeeded says, polls and asks again, usually needs no more agents after three rounds. Then
// only jobs wait that no kind can help.
func TestPropertyAgentsNeededComesToZero(t *testing.T) {
	seen := map[string]int{}
	eachSeed(t, 1000, 12, func(seed uint64) {
		h := newHistory(t, seed, seen, func(h *history) { h.cfg.Pull, h.reservations = false, false })
		h.begin()
		for range 60 {
			h.step()
		}
		kinds := []machine{{total: amounts{2000, 8000}, pool: "x"}, {total: amounts{8000, 16000, 2000}, pool: "7"}, {total: amounts{4000, 16000, 4000, 2000}, pool: "x"}}
		var specs []offer.AgentSpec
		for _, m := range kinds {
			attributes, _ := resource.ParseAttributes("pool:" + m.pool)
			specs = append(specs, offer.AgentSpec{Total: m.resources(), Attributes: attributes})
		}
		for round := 0; ; round++ {
			h.poll()
			counts := h.q.AgentsNeeded(specs...)
			if slices.Max(counts) == 0 {
				seen[fmt.Sprint(round, " rounds")]++
				break
			}
			h.usually(round < 3, "it still needs %v", counts) // each further round is about 30 times rarer
			h.want(round < 6, "it still needs %v", counts)
			for i, n := range counts {
				for range n {
					m := kinds[i]
					h.addMachine(&m)
				}
			}
		}
		for _, k := range h.waiting() {
			// New agents may also make an earlier job of its key possible, which then gets the key.
			isEarlierInKey := func(l *task) bool { return k.Key != "" && l.Key == k.Key && l.number < k.number && !l.Hold }
			if slices.ContainsFunc(h.waiting(), isEarlierInKey) {
				continue
			}

			helped := slices.ContainsFunc(kinds, func(m machine) bool { return m.room(k, nil) > 0 })
			cause := h.q.Why(k.ID).Cause
			h.want(!helped || h.isInLobby(k) || cause != queue.TooFull && cause != queue.TooSmall || h.quotas || h.cfg.Behind != queue.Pass, "%s %s", k.ID, h.q.Explain(k.ID))
		}
	})
	wantSeen(t, seen, "1 rounds")
}

func TestAgentsNeededCountsOnlyWhatAgentsCanHelp(t *testing.T) {
	r := newRig(t, queue.Config{Quota: []quota.Config{quotaOf("limited", "", "cpus:2")}})
	for i := range 8 {
		id := func(name string) queue.JobID { return queue.JobID(fmt.Sprint(name, i)) }
		r.submit(id("plain"), "a", "cpus:1")
		r.submit(id("limited"), "limited", "cpus:1")
		r.submit(id("key"), "a", "cpus:1", key("k", 2))
		r.submit(id("held"), "a", "cpus:1", func(j *queue.Job) { j.Hold = true })
		r.submit(id("huge"), "a", "cpus:100")
	}
	r.submit("typo", "a", "cpus:100", key("k", 2))
	r.submit("gang", "b", "gpus:1", count(5))
	broken := offer.AgentSpec{Total: scalars(64, 0, 0), Window: offer.Window{Duration: -2}}
	require.Equal(t, []int{0, 3, 0, 3}, r.AgentsNeeded(broken, offer.AgentSpec{Total: scalars(4, 0, 0)}, offer.AgentSpec{Total: scalars(8, 0, 0)}, offer.AgentSpec{Total: scalars(0, 0, 2)}))
}

// A job for which another one was stopped still takes a preferred agent, if that has come free meanwhile.
func TestPreferHoldsAfterAStop(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: queue.ForPriority}, "cpus:1", "cpus:1")
	r.submit("low", "a", "cpus:1")
	r.submit("other", "b", "cpus:1")
	r.poll()
	r.submit("high", "a", "cpus:1", priority(1), prefer("n2"))
	r.poll()
	r.finish("low", "other")
	r.poll()
	require.Equal(t, []offer.AgentID{"n2"}, r.out.Start[0].On)
}
