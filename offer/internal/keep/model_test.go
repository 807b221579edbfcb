package keep_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// site has the keeper of a real allocator, because the classes depend on how that describes clients and shapes.
type site struct {
	*offer.Allocator
	t      testing.TB
	keeper *keep.Keeper
	random *rand.Rand
}

func v2() offer.Config { return offer.Config{Rules: offer.DefaultRules(offer.V2)} }

func newSite(t testing.TB, cfg offer.Config) *site {
	a, err := offer.New(cfg)
	require.NoError(t, err)

	keeper := reflect.ValueOf(a).Elem().FieldByName("keeper").UnsafePointer()
	return &site{a, t, (*keep.Keeper)(keeper), rand.New(rand.NewPCG(cfg.Seed, 1))}
}

func (s *site) ok(err error) {
	s.t.Helper()
	require.NoError(s.t, err)
}

func parse(format string, args ...any) resource.Resources {
	return resource.MustParse(fmt.Sprintf(format, args...))
}

func agentID(i int) offer.AgentID { return offer.AgentID(fmt.Sprint("agent", i)) }

func onHosts(pattern string) []offer.ConstraintGroup {
	return []offer.ConstraintGroup{{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.Matches, Value: pattern}}}}
}

func (s *site) addAgents(count int) {
	for i := range count {
		s.ok(s.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: parse("cpus:8;gpus:8;mem:%d", 8000+i)}))
	}
}

// addUser adds a framework with endless tasks, in a role of the same name.
func (s *site) addUser(name role.Name, task resource.Resources, constraints offer.Constraints) {
	id := offer.FrameworkID(name)
	s.ok(s.AddFramework(0, offer.FrameworkSpec{ID: id, Roles: []role.Name{name}, Capabilities: offer.GPUResources, Constraints: constraints}))
	s.ok(s.SetHint(0, id, name, &offer.Hint{Unit: task.Quantities(), Count: 1000}))
}

func (s *site) quota(name, guarantee, limit string) quota.Config {
	q, err := quota.Parse(name, guarantee, limit)
	s.ok(err)
	return q
}

func (s *site) pollAt(d time.Duration) { s.Poll(offer.Time(d), new(offer.Batch)) }

func TestFrameworksWithDifferentConstraintsAreDueTheirOwnAgents(t *testing.T) {
	s := newSite(t, v2())
	s.addAgents(2)
	s.addUser("ann", parse("cpus:4"), offer.Constraints{"ann": onHosts("agent0")})
	s.addUser("bob", parse("cpus:4"), offer.Constraints{"bob": onHosts("agent1")})
	s.pollAt(time.Second)

	require.Len(t, s.KeptRoom(), 2)
	for _, room := range s.KeptRoom() {
		require.Equal(t, 8., room.Due.Get("cpus").Float(), room.Framework)
	}
}

func TestGPUsHardlySlowThePace(t *testing.T) {
	stepsWith := func(task string) int {
		s := newSite(t, v2())
		s.addAgents(100)
		for i := range 50 {
			s.addUser(role.Name(fmt.Sprint("user", i)), parse("%s;mem:%d", task, 100+i), nil)
		}

		steps, _ := s.keeper.ModelSize()
		return steps
	}

	require.InEpsilon(t, stepsWith("cpus:4"), stepsWith("cpus:4;gpus:4"), .05)
}

func TestLimitsWithoutClientsAreNotInTheModel(t *testing.T) {
	s := newSite(t, v2())
	s.addAgents(2)
	s.addUser("team/ann", parse("cpus:1"), nil)
	s.ok(s.SetQuota(0, []quota.Config{s.quota("team", "", "cpus:3"), s.quota("asleep", "", "cpus:3"), s.quota("owner", "cpus:1", "")}, true))
	s.pollAt(time.Second)

	_, roles := s.keeper.ModelSize()
	require.Equal(t, 3, roles, "team, team/ann and owner")
	require.Equal(t, 3., s.KeptRoom()[0].Due.Get("cpus").Float())
}

func TestSmallMovesOfPastUseAddUp(t *testing.T) {
	cfg := v2()
	cfg.Rules.HalfLife = 24 * time.Hour
	s := newSite(t, cfg)
	s.addAgents(100)
	s.addUser("ann", parse("cpus:100"), nil)
	s.pollAt(time.Second)

	s.ok(s.Charge(offer.Time(time.Second), offer.Allocation{Framework: "ann", Role: "ann", Agent: agentID(0)}, parse("cpus:1")))
	s.pollAt(2 * time.Second)
	require.EqualValues(t, time.Second, s.keeper.LastTargets())

	s.ok(s.SetPastUse(offer.Time(2*time.Second), offer.PastUse{Role: "ann", Share: .001}))
	s.pollAt(3 * time.Second)
	require.EqualValues(t, 3*time.Second, s.keeper.LastTargets(), "an operator's change counts at once")
}

var teams = []role.Name{"a", "a/x", "b", "c"}

const randomAgents = 30

func TestClassesAgreeWithThePlainWay(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 300, 5)) {
		cfg := v2()
		cfg.Seed = seed
		cfg.Region = "here"
		if seed%5 == 4 {
			cfg.Policy = offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return r != "b" || g.ID() < "agent2" }}
		}

		s := newSite(t, cfg)
		s.ok(s.SetQuota(0, []quota.Config{s.quota("a", "cpus:8", ""), s.quota("b", "", "gpus:20")}, true))
		for i := range randomAgents {
			s.ok(s.AddAgent(0, s.randomAgent(i)))
		}
		for i := range 20 {
			s.addRandomUser(offer.FrameworkID(fmt.Sprint("user", i)))
		}
		s.pollAt(time.Second)
		s.ok(s.RemoveAgent(offer.Time(time.Second), s.anyAgent()))

		require.NoError(t, s.keeper.CompareWithPlainWay(), "seed %d", seed)
	}
}

func (s *site) anyAgent() offer.AgentID { return agentID(s.random.IntN(randomAgents)) }

func (s *site) randomAgent(i int) offer.AgentSpec {
	pick := s.random.IntN
	spec := offer.AgentSpec{ID: agentID(i), Inactive: pick(15) == 0}
	spec.Total = parse("cpus:%d;mem:%d;gpus:%d;ports:[80-%d]", 2<<pick(3), 2000+pick(4000), 2*pick(3), 80+pick(3))

	switch team := teams[pick(len(teams))]; pick(8) {
	case 0, 1:
		spec.Total = spec.Total.Add(parse("cpus(%s):2;gpus(%s):2", team, teams[pick(len(teams))]))
	case 2:
		spec.Total = spec.Total.Add(parse("ports(%s):[90-92]", team))
	case 3:
		spec.Region = "far"
	case 4:
		for e := range parse("cpus:2").All() {
			e.Revocable = true
			revocable, err := resource.New(e)
			s.ok(err)
			spec.Total = spec.Total.Add(revocable)
		}
	case 5, 6: // more names than a vector has inline
		spec.Total = spec.Total.Add(parse("n1:1;n2:1;n3:1;n4:1;n5:1;seats:%d", 1+pick(3)))
	}

	if pick(3) == 0 {
		spec.Window = offer.Window{Start: offer.Time(time.Duration(pick(4)) * time.Hour), Duration: time.Hour}
	}
	return spec
}

func (s *site) addRandomUser(id offer.FrameworkID) {
	pick := s.random.IntN
	team := teams[pick(len(teams))]
	spec := offer.FrameworkSpec{ID: id, Roles: []role.Name{team}, Capabilities: offer.GPUResources}

	switch pick(10) {
	case 0:
		spec.Capabilities = 0
	case 1:
		spec.Capabilities |= offer.RegionAware
	case 2:
		spec.Constraints = offer.Constraints{team: onHosts(fmt.Sprintf(".*%d.*", pick(3)))}
	case 3:
		spec.Constraints = offer.Constraints{team: {{ReservedOnly: pick(2) == 0, AtLeast: parse("cpus:%d", 1+pick(4)).Quantities()}}}
	case 4:
		spec.Capabilities |= offer.RevocableResources
	}
	s.ok(s.AddFramework(0, spec))

	service, host := parse("cpus:1;ports:[80-80]"), s.anyAgent()
	hint := offer.Hint{Services: []offer.Service{{Agent: host, Holds: service.Quantities()}}}
	if report, _ := s.Agent(host); report.Free.Contains(service) {
		s.ok(s.Charge(0, offer.Allocation{Framework: id, Role: team, Agent: host}, service))
	}

	for range 1 + pick(8) {
		hint.Shapes = append(hint.Shapes, s.randomShape())
	}
	if pick(10) > 0 {
		s.ok(s.SetHint(0, id, team, &hint))
	}
}

func (s *site) randomShape() offer.Shape {
	pick := s.random.IntN
	shape := offer.Shape{Count: 2, TimeLimit: time.Duration(pick(4)) * time.Hour}
	task := parse("cpus:%d;mem:%d;gpus:%d", 1+pick(4), 1000*pick(4), pick(4))

	switch pick(12) {
	case 0:
		shape.Hosts = []offer.AgentID{s.anyAgent(), s.anyAgent(), "unknown"}
	case 1:
		shape.Avoid = []offer.AgentID{s.anyAgent()}
	case 2:
		shape.Constraints = onHosts(fmt.Sprintf(".*%d.*", pick(3)))
	case 3:
		shape.Ports = []uint16{[]uint16{80, 81, 90}[pick(3)]}
		task = task.Add(parse("ports:[1-1]"))
	case 4:
		task = task.Add(parse("ports:[1-%d]", 1+pick(4)))
	case 5, 6:
		task = task.Add(parse("seats:%d", 1+pick(3)))
	}

	shape.Unit = task.Quantities()
	return shape
}
