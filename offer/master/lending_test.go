package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// lendingRig returns a master that lends, with the agent "a", which can stop borrowers.
func lendingRig(t *testing.T) (*rig, agentID) {
	r := newRig(t, func(c *master.Config) {
		c.Allocator.Rules = offer.DefaultRules(offer.V2)
		c.Allocator.Rules.Lend = time.Minute
	})
	r.up("a")
	b := registration("a", "cpus:4;mem:1024")
	b.Capabilities.Leftovers, b.Capabilities.Lending = true, true
	r.say("a", b)
	yes := last[msg.AgentRegistered](r, "a")
	require.Equal(t, time.Minute, yes.Lend)
	return r, yes.Agent
}

func withBorrower(t *testing.T) (*rig, agentID, frameworkID) {
	r, a := lendingRig(t)
	i := info("web")
	i.Labels = []resource.Label{{Key: msg.PreemptibleLabel}}
	f := r.scheduler("s", i)
	r.launch("s", r.offer(f), task("t1", a, "cpus:3"))
	require.EqualValues(t, 4, r.freeCPUs(a))
	return r, a, f
}

func (r *rig) freeCPUs(a agentID) float64 {
	books, _ := r.m.Books(a)
	return books.Free.Quantity("cpus").Float()
}

func TestSurvivingBorrowerIsNotOffered(t *testing.T) {
	r, a, f := withBorrower(t)
	r.say("a", msg.StatusUpdate{Framework: f, Latest: msg.TaskKilled, Survives: true,
		Status: msg.TaskStatus{Task: "t1", State: msg.TaskKilled, Source: msg.SourceAgent, Reason: msg.ReasonContainerPreempted, UUID: msg.UUID{1}}})
	require.EqualValues(t, 1, r.freeCPUs(a))
	r.say("a", msg.Released{Holders: []msg.Holder{{Framework: f, Task: "t1"}}})
	require.EqualValues(t, 4, r.freeCPUs(a))
}

func TestGangStartsWithItsLastMember(t *testing.T) {
	r, a := lendingRig(t)
	f := r.scheduler("s", info("web"))
	tasks := []msg.TaskInfo{task("t1", a, "cpus:1"), task("t2", a, "cpus:1"), task("t3", a, "cpus:1")}
	for i, gang := range []string{"2/g", "2/g", "two"} {
		tasks[i].Labels = []resource.Label{{Key: msg.GangLabel, Value: &gang}}
	}
	r.launch("s", r.offer(f), tasks...)
	require.Contains(t, last[msg.Update](r, "s").Status.Message, "needs the number of members")
	r.took("a")
	for i, id := range []msg.TaskID{"t1", "t1", "t3", "t2", "t1"} {
		r.say("a", msg.MemberReady{Framework: f, Task: id})
		require.Len(t, r.took("a"), []int{0, 0, 0, 2, 1}[i], "answers to message %d", i)
	}
}
