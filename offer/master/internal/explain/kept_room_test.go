package explain

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/redact"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// keptSite is an allocator with the rules V2. Each framework has the name of its role, and tasks of one size.
type keptSite struct {
	*offer.Allocator
	t      *testing.T
	now    offer.Time
	agents []Agent
}

func newKeptSite(t *testing.T, frameworks ...role.Name) *keptSite {
	a, err := offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})
	require.NoError(t, err)

	for _, name := range frameworks {
		require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: offer.FrameworkID(name), Roles: []role.Name{name}}))
		require.NoError(t, a.SetHint(0, offer.FrameworkID(name), name, &offer.Hint{Unit: withCPUs(1).Quantities()}))
	}
	return &keptSite{Allocator: a, t: t}
}

func withCPUs(n int) resource.Resources {
	return resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", n, 128*n))
}

// addAgent adds the agent a0, a1 and so on. used has the CPUs of each framework there.
func (s *keptSite) addAgent(cpus int, used map[role.Name]int) {
	spec := offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("a", len(s.agents))), Total: withCPUs(cpus)}
	for name, n := range used { // any order: they only add
		spec.Used = append(spec.Used, offer.Use{Framework: offer.FrameworkID(name), Role: name, Resources: withCPUs(n)})
	}

	require.NoError(s.t, s.AddAgent(s.now, spec))
	s.agents = append(s.agents, Agent{ID: spec.ID, Hostname: string(spec.ID), Whole: spec.Total, Offered: true})
}

// ask sends a hint for so many tasks of a size.
func (s *keptSite) ask(name role.Name, count, cpus int, services ...offer.Service) {
	hint := &offer.Hint{Unit: withCPUs(cpus).Quantities(), Count: count, Services: services}
	require.NoError(s.t, s.SetHint(s.now, offer.FrameworkID(name), name, hint))
}

func (s *keptSite) end(name role.Name, agent offer.AgentID, cpus int) {
	require.NoError(s.t, s.ReleaseTask(s.now, offer.Task{Allocation: offer.Allocation{Framework: offer.FrameworkID(name), Role: name, Agent: agent}, Resources: withCPUs(cpus)}))
}

// wait lets five seconds pass, in which nothing may be offered.
func (s *keptSite) wait() {
	end := s.now.Add(5 * time.Second)
	for at, ok := s.NextDeadline(); ok && at <= end; at, ok = s.NextDeadline() {
		var out offer.Batch
		s.now = max(s.now, at)
		s.Poll(s.now, &out)
		require.Empty(s.t, out.Offers)
	}
	s.now = end
}

func (s *keptSite) why(name role.Name, cpus int) string {
	c := Cluster{Allocator: s.Fork(), Agents: s.agents, AllHere: true}
	for _, k := range s.Allocator.ReasonsFor(redact.Reader{}).KeptRoom() {
		c.Kept = append(c.Kept, KeptRoom{KeptRoom: k, First: withCPUs(cpus).Quantities()})
	}

	reason, never := New(c, 1).Explain(Task{Framework: offer.FrameworkID(name), Role: name, Unit: withCPUs(cpus).Quantities(), HasUser: true})
	require.False(s.t, never, reason)
	return reason
}

// An unused guarantee leaves 16 of 24 CPUs, and small tasks hold them. Each one that ends leaves its part to the large task.
func TestRoomThatIsKeptBesideGuaranteesIsReported(t *testing.T) {
	s := newKeptSite(t, "small", "large")
	guarantee, err := quota.Parse("web", "cpus:8", "")
	require.NoError(t, err)
	require.NoError(t, s.SetQuota(0, []quota.Config{guarantee}, true))

	for _, cpus := range []int{8, 4, 4} {
		s.addAgent(cpus, map[role.Name]int{"small": cpus})
	}
	s.addAgent(4, nil)
	s.addAgent(4, nil)

	s.ask("small", 100, 2)
	s.ask("large", 1, 8)
	s.wait()
	s.end("small", "a1", 2)
	s.wait()

	const kept = "Room is kept for it beside the guarantees of other roles"
	require.Contains(t, s.why("large", 8), kept)
	require.Contains(t, s.Explain("large", "large", "a0").Share, kept)
	require.Contains(t, s.why("small", 2), "the room that guarantees leave is kept for a task of another scheduler")
}

// An agent is kept for only one job. So no end of a task there would help the second one.
func TestAJobBehindKeptRoomIsToldSo(t *testing.T) {
	s := newKeptSite(t, "long", "large", "small")
	s.addAgent(8, map[role.Name]int{"long": 8})
	s.ask("large", 1, 4)
	s.wait()
	require.Contains(t, s.why("large", 4), "No room is kept for it: that begins when a task ends on an agent that suits it")

	s.end("long", "a0", 2)
	s.wait()
	s.ask("small", 1, 1)
	s.wait()

	reason := s.why("small", 1)
	require.Contains(t, reason, "a0 has room, but it is kept for a larger task that waits, too")
	require.Contains(t, reason, "No room is kept for it: the room that suits it is in use, or already kept for other tasks")
}

// The service gets its room back at each end, so the job never starts. Its reason names services while they run, and between their runs.
func TestAJobForAWholeAgentIsToldOfServicesThatKeepEnding(t *testing.T) {
	s := newKeptSite(t, "runner", "ann")
	s.addAgent(8, map[role.Name]int{"runner": 1})
	s.addAgent(4, map[role.Name]int{"ann": 4})

	s.agents[0].Services = withCPUs(1).Quantities()
	s.ask("runner", 0, 1, offer.Service{Agent: "a0", Holds: s.agents[0].Services})
	s.ask("ann", 1, 8)
	s.wait()
	require.Contains(t, s.why("ann", 8), "services, which never end, leave too little for it on each of these agents")

	s.end("runner", "a0", 1)
	s.agents[0].Services = resource.Quantities{}
	s.ask("runner", 0, 1)
	s.wait()
	require.Contains(t, s.why("ann", 8), "on a0: a service of another scheduler has ended on this agent, and its room waits up to 20 seconds")
}

// Room stays kept for a while after its framework has disconnected. The reader may not be allowed to see that framework or its role.
func TestRoomOfADisconnectedFrameworkRevealsNoRole(t *testing.T) {
	s := newKeptSite(t, "long", "secret", "small")
	s.addAgent(8, map[role.Name]int{"long": 8})
	s.ask("secret", 1, 4)
	s.wait()
	s.end("long", "a0", 2)
	s.wait()
	s.ask("small", 1, 1)
	s.wait()

	require.NoError(t, s.SetFrameworkActive(s.now, "secret", false))
	s.wait()

	reason := s.why("small", 1)
	require.NotContains(t, reason, "secret")
	require.Contains(t, reason, "a0 has room, but it is kept for another task for the moment")
}

// Room beside guarantees is kept for the first job, and an agent for the second one. The agent must not be reported for the first.
func TestAKeptAgentIsReportedWithItsOwnJob(t *testing.T) {
	s := newKeptSite(t, "small", "large")
	guarantee, err := quota.Parse("web", "cpus:1", "")
	require.NoError(t, err)
	require.NoError(t, s.SetQuota(0, []quota.Config{guarantee}, true))
	require.NoError(t, s.SetWeights(0, []role.Weight{{Role: "large", Weight: 100}}))

	s.addAgent(8, map[role.Name]int{"small": 8})
	s.addAgent(4, map[role.Name]int{"small": 2})
	s.addAgent(2, nil)

	first := offer.Shape{Unit: withCPUs(8).Quantities(), Count: 1}
	second := offer.Shape{Unit: withCPUs(4).Quantities(), Count: 1, Hosts: []offer.AgentID{"a1"}}
	require.NoError(t, s.SetHint(0, "large", "large", &offer.Hint{Shapes: []offer.Shape{first, second}}))
	s.wait()

	require.Contains(t, s.why("large", 8), "Room is kept on a1 for another task of its user, of cpus:4")
}

// A backfill limit takes a look at all agents. So the master's loop leaves it out, and the Explainer computes it on the copy of the allocator.
func TestAShorterTimeLimitIsComputedOutsideTheMaster(t *testing.T) {
	s := newKeptSite(t, "long", "large", "small")
	s.addAgent(8, map[role.Name]int{"long": 6})
	ofLong := offer.Allocation{Framework: "long", Role: "long", Agent: "a0"}
	require.NoError(t, s.DescribeTask(0, offer.Task{Allocation: ofLong, Resources: withCPUs(6), TimeLimit: 110 * time.Second}))

	s.ask("large", 1, 8)
	s.wait()
	small := offer.Shape{Unit: withCPUs(1).Quantities(), Count: 1}
	require.NoError(t, s.SetHint(s.now, "small", "small", &offer.Hint{Shapes: []offer.Shape{small}}))
	s.wait()

	for _, k := range s.Allocator.ReasonsFor(redact.Reader{}).KeptRoom() {
		require.Zero(t, k.BackfillLimit)
	}

	// 100 s of the long task are left, and the margin is a twentieth.
	require.Contains(t, s.why("small", 1), "It would start now with a time limit (--time plus --grace) of at most 1m35s")
}
