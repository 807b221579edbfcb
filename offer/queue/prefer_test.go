package queue_test

import (
	"testing"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// When a Poll returns, none of its starts could go to an agent that the job prefers. No job is stopped in vain for that.
func TestPropertyNoPreferredAgentIsLeftFree(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	eachSeed(t, 300, 3, func(seed uint64) {
		h := stopHistory(t, seed, seen, func(h *history) { h.reservations, h.cfg.Reclaim, h.cfg.MinRun = false, allRules, 0 })
		for len(h.machines) < 6 {
			h.addMachine(&machine{total: amounts{6000}, pool: "x"})
		}
		for range 8 {
			h.rest()
			for _, k := range h.running() {
				if h.oneIn(2) {
					h.finish(k)
				}
			}
			for range min(15, 40-len(h.tasks)) {
				h.submit(h.pinnedOrPreferring())
			}
			h.askAll()
			out := h.poll()
			for _, s := range out.Start {
				h.judgePreference(h.task(s.Job))
			}
			h.judgeNeed(out)
		}
	})
	wantSeen(t, seen, "second choice", "needed by all")
}

// pinnedOrPreferring returns a job that must stop others to get its one agent, or a small one that prefers some agents.
func (h *history) pinnedOrPreferring() *task {
	k := &task{needs: amounts{1000}}
	k.Role, k.Count, k.Priority = pick(h, h.roles...), 1, h.n(3)
	if h.oneIn(2) {
		k.needs[0], k.Hosts = pick(h, 1000, 2000, 4000, 6000), []offer.AgentID{pick(h, h.machines...).id}
		return k
	}
	for range 3 {
		k.prefer = append(k.prefer, pick(h, h.machines...).id)
	}
	return k
}

// judgePreference asks a fork whether one more job like k could start on an agent that k prefers to its own.
func (h *history) judgePreference(k *task) {
	for _, id := range k.prefer {
		if id == k.on[0].id {
			return
		}
		fork, j := h.q.Fork(), k.Job
		j.ID, j.Hosts = "probe", []offer.AgentID{id}
		h.want(fork.Submit(h.now, j) == nil && fork.Why(j.ID).Cause != queue.NextPoll, "%s prefers %s, which has room", k.ID, id)
		h.seen["second choice"]++
	}
}
