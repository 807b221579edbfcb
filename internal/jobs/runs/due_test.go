package runs

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// Users with endless commands of any size get what they are due, to within one command and a tenth. The clusters are random, with
// teams, sub-roles, weights, racks, gpus, services and frameworks without hints. The test counts what the agents run, and judges that
// with a model of its own. For clusters that change, see TestSharesHoldWhileThingsChange in package offer.
//
// Where a task lands is luck, so one cluster in twenty may fall short. None may starve a user. But a gpu, or the only command of a share,
// can exceed its user's weighted part. It then waits for its turn, which may come after the measurement; see Rules.KeepWhole.
func TestEverybodyGetsTheirDue(t *testing.T) {
	clusters, idle := long.OrMore(t, 240, long.Or(t, 24, 1)), 0.
	short := long.Tolerate(t, clusters/20, 3+clusters/20) // none of 190 fresh clusters
	notInTurn := long.Tolerate(t, 0, 4+clusters/20)       // 4 of 300
	for seed := range long.Seeds(t, clusters) {
		s := drawSite(seed)
		got, due := s.play(t), s.due()
		idle += 1 / float64(clusters)
		for i, u := range s.users {
			idle -= got[i] * float64(u.cpus) / float64(s.agents*siteCPUs*clusters)
			text := fmt.Sprintf("seed %d: user %d runs %.1f commands, but its share is %d: %+v", seed, i, got[i], due[i], s)
			if got[i] == 0 && due[i] > 0 {
				mayBeOversized := u.gpus > 0 || due[i] == 1
				require.True(t, mayBeOversized, "a user starves: %s", text)
				notInTurn.Errorf("%s", text)
			} else if got[i] < .9*float64(due[i])-float64(s.largest())/float64(u.cpus) {
				short.Errorf("%s", text)
			}
		}
		idle -= float64(s.services) / float64(s.agents*siteCPUs*clusters)
	}
	t.Logf("%d clusters: %.1f %% of the cpus are idle", clusters, 100*idle)
}

// Two users need the same port. The first one's team is the richer one, so only kept room can give her the port. She has declined room
// without that port on every agent, which says nothing about room with it.
func TestUsersShareAFixedPort(t *testing.T) {
	long.Only(t, "plays a long backlog")
	for seed := range long.Seeds(t, long.Or(t, 6, 1)) {
		s := site{seed: seed, agents: 4, inRack: 1, weights: map[role.Name]int{"a": 1, "b": 1}}
		s.users = []siteUser{{role: "a", cpus: 1, port: 31500}, {role: "a", cpus: 2}, {role: "b", cpus: 1, port: 31500}}
		require.Greater(t, s.play(t)[0], .9, "seed %d", seed)
	}
}

// Nobody sends a hint. The framework with twice the weight comes later, and has larger tasks.
func TestWeightsHoldWithoutAnyHint(t *testing.T) {
	s := site{agents: 3, inRack: 1, weights: map[role.Name]int{"a": 1, "b": 2}}
	s.users = []siteUser{{role: "b", cpus: 2, silent: true}, {role: "a", cpus: 1, silent: true}}
	require.InDeltaSlice(t, []float64{4, 4}, s.play(t), .5)
}

// After a failover, the agent with the tasks of a limited role is the last to return. A new agent has joined before it.
func TestALimitHoldsOverAFailover(t *testing.T) {
	c := offertest.New(t, offertest.WithRules(offer.DefaultRules(offer.V2)), offertest.WithAgents(1, "cpus:4;mem:4096"),
		offertest.WithTasks(func(task *offertest.Task) { task.Running() }))
	limit, err := quota.Parse("lab", "", "cpus:4")
	require.NoError(t, err)
	require.NoError(t, c.Operate(msg.UpdateQuota{Configs: []quota.Config{limit}}))
	info := msg.FrameworkInfo{Name: "lab", User: "ann", Roles: []role.Name{"lab"}, FailoverTimeout: time.Hour, Checkpoint: true}
	info.Capabilities.MultiRole = true
	s := &silent{name: "lab", needs: cpusOf(1)}
	c.Scheduler(info, s)
	c.Advance(time.Second)
	require.Equal(t, 4, s.started)

	heal := c.Partition("master", "agent-1")
	c.KillLeader()
	c.StartMaster()
	c.AddAgent("new", "cpus:4;mem:4096")
	c.Advance(10 * time.Second)
	require.Equal(t, offer.GateHeld, c.Explain("lab", "lab", "new").Gate)
	heal()
	c.Advance(time.Minute)
	require.Equal(t, offer.GateLimit, c.Explain("lab", "lab", "new").Gate)
	require.Equal(t, 4, s.started)
}

const siteCPUs, siteGPUs = 4, 2 // of an agent

// site is a random cluster. Its first agents are rack 0, and the first of all have gpus.
type site struct {
	seed                     uint64
	agents, inRack, withGPUs int
	services                 int // of one cpu each, in rack 0
	weights                  map[role.Name]int
	users                    []siteUser
}

type siteUser struct {
	role       role.Name
	cpus, gpus int
	rack       string // "": any
	port       uint16 // that each command needs; 0: none. The model does not know ports
	silent     bool   // a framework that sends no hints
}

func drawSite(seed uint64) site {
	n := rand.New(rand.NewPCG(seed, 59)).IntN
	s := site{seed: seed, agents: 8 + n(7), withGPUs: n(3), services: n(2) * n(3), weights: map[role.Name]int{}}
	s.inRack = 1 + n(s.agents/2)
	roles := []role.Name{"a", "b", "c"}
	if seed%2 == 1 {
		roles = []role.Name{"a/x", "a/y", "a/z", "a"}
	}
	for i := range 2 + n(2) + int(seed%2) {
		u := siteUser{role: roles[n(len(roles))], cpus: []int{1, 1, 2, siteCPUs}[n(4)]}
		switch kind := n(6); {
		case i == 0: // there is always a user of whole agents, in a team that is not split
			u.role, u.cpus = "b", siteCPUs
		case kind == 0 && s.withGPUs > 0:
			u.gpus = 1
		case kind == 1:
			u.rack = fmt.Sprint("r", n(2))
		}
		s.weights[u.role] = []int{1, 1, 2, 4}[n(4)]
		s.users = append(s.users, u)
	}
	if u := &s.users[n(len(s.users))]; seed%3 == 2 && u.gpus == 0 && u.rack == "" {
		u.silent = true
	}
	return s
}

// silent is a framework without hints. It starts as many tasks as fit into each offer.
type silent struct {
	framework.NopScheduler
	name    string
	needs   resource.Resources
	started int
}

func (s *silent) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var reply framework.Reply
		for rest := o.Resources; rest.Contains(s.needs); rest = rest.SubSaturating(s.needs) {
			s.started++
			id := msg.TaskID(fmt.Sprint(s.name, ".", s.started))
			reply.Tasks = append(reply.Tasks, msg.TaskInfo{ID: id, Name: s.name, Resources: s.needs, Command: &msg.CommandInfo{Value: "work"}})
		}
		_ = framework.Answer(d, reply, o)
	}
}

func (s site) rackOf(agent int) string { return fmt.Sprint("r", min(agent/s.inRack, 1)) }

func (s site) gpusOf(agent int) int {
	if agent < s.withGPUs {
		return siteGPUs
	}
	return 0
}

func (s site) largest() int {
	return slices.MaxFunc(s.users, func(x, y siteUser) int { return x.cpus - y.cpus }).cpus
}

// play returns how many commands each user runs on average. The user of whole agents comes last.
func (s site) play(t *testing.T) (got []float64) {
	m := &market{seed: s.seed, agents: s.agents, cpus: siteCPUs, length: commandLength, books: map[string]*book{}}
	rules := offer.DefaultRules(offer.V2)
	opts := []offertest.Option{offertest.WithRules(rules), offertest.WithSeed(s.seed), offertest.WithEvents(0), offertest.WithTasks(m.play)}
	for i := range s.agents {
		rack, err := resource.ParseAttributes("rack:" + s.rackOf(i))
		require.NoError(t, err)
		total := resource.MustParse(fmt.Sprintf("cpus:%d;mem:65536;gpus:%d;ports:[31000-32000]", siteCPUs, s.gpusOf(i)))
		opts = append(opts, offertest.WithAgent(msg.Node(fmt.Sprint("agent-", i)), msg.AgentInfo{Resources: total, Attributes: rack}))
	}
	m.world = newWorld(t, offertest.New(t, opts...), s.seed)
	m.start()
	m.Advance(5 * time.Second)
	if s.services > 0 {
		web := job("forever", s.services, 1)
		web.Role, web.On = "web", []runner.Pair{{Name: "rack", Value: "r0"}}
		m.submit("web", web, Options{Restart: true})
		m.Advance(3 * time.Second)
	}
	settling := 5 * commandLength
	for i, u := range slices.Backward(s.users) {
		require.NoError(t, m.Operate(msg.UpdateWeights{Weights: []role.Weight{{Role: u.role, Weight: float64(s.weights[u.role])}}}))
		spec := job(fmt.Sprint("user", i), endless, u.cpus)
		spec.Needs = spec.Needs.Add(resource.MustParse(fmt.Sprint("gpus:", u.gpus)))
		if u.rack != "" {
			spec.On = []runner.Pair{{Name: "rack", Value: u.rack}}
		}
		if u.port != 0 {
			spec.Port, spec.Needs = u.port, spec.Needs.Add(resource.MustParse("ports:1", resource.ForeignNames()))
		}
		if !u.silent {
			m.beginAs(spec.Name, u.role, spec)
			continue
		}
		info := msg.FrameworkInfo{Name: spec.Name, User: spec.Name, Roles: []role.Name{u.role}}
		info.Capabilities = msg.Capabilities{MultiRole: true, GPUResources: true}
		m.Scheduler(info, &silent{name: spec.Name, needs: cpusOf(u.cpus)})
		settling += 10 * commandLength // the allocator must find its size
	}
	m.Advance(settling)
	mean := m.measure(4 * commandLength)
	for i, u := range s.users {
		got = append(got, mean[fmt.Sprint("user", i)]/float64(u.cpus))
	}
	return got
}

// due returns how many commands each user is due. That is the least that it gets in several fillings of the empty cluster.
func (s site) due() []int {
	least := slices.Repeat([]int{math.MaxInt}, len(s.users))
	for try := range uint64(20) {
		for i, n := range s.fill(rand.New(rand.NewPCG(try, 1))) {
			least[i] = min(least[i], n)
		}
	}
	return least
}

// fill gives the cluster away command by command, each to the poorest user. Each user has a random order of the racks, and takes the
// fullest agent there.
func (s site) fill(random *rand.Rand) []int {
	cpus, gpus, commands := slices.Repeat([]int{siteCPUs}, s.agents), make([]int, s.agents), make([]int, len(s.users))
	for g := range gpus {
		gpus[g] = s.gpusOf(g)
	}
	for range s.services {
		cpus[random.IntN(s.inRack)]--
	}
	wanting, favourite := random.Perm(len(s.users)), random.Perm(len(s.users))
	for len(wanting) > 0 {
		i := s.poorest(wanting, commands, 1)
		u, best := s.users[i], -1
		cost := func(g int) int { return cpus[g] + 100*((min(g/s.inRack, 1)+favourite[i])%2) }
		for _, g := range random.Perm(s.agents) {
			if cpus[g] >= u.cpus && gpus[g] >= u.gpus && (u.rack == "" || u.rack == s.rackOf(g)) && (best < 0 || cost(g) < cost(best)) {
				best = g
			}
		}
		if best < 0 {
			wanting = slices.DeleteFunc(wanting, func(x int) bool { return x == i })
			continue
		}
		cpus[best], gpus[best], commands[i] = cpus[best]-u.cpus, gpus[best]-u.gpus, commands[i]+1
	}
	return commands
}

// poorest goes down the tree: to a team at level 1, to a sub-role at level 2, and to a user at level 3.
func (s site) poorest(among, commands []int, level int) int {
	branch := func(i int) string {
		team, sub, _ := strings.Cut(string(s.users[i].role), "/")
		return strings.Join([]string{team, sub, fmt.Sprint(i)}[:level], "/")
	}
	share := func(name string) float64 {
		var cpus, gpus float64
		for i, u := range s.users {
			if branch(i) == name {
				cpus, gpus = cpus+float64(commands[i]*u.cpus), gpus+float64(commands[i]*u.gpus)
			}
		}
		return max(cpus/float64(s.agents*siteCPUs), gpus/float64(max(s.withGPUs*siteGPUs, 1))) / float64(max(s.weights[role.Name(name)], 1))
	}
	best := among[0]
	for _, i := range among {
		if share(branch(i)) < share(branch(best)) {
			best = i
		}
	}
	if level == 3 {
		return best
	}
	return s.poorest(slices.DeleteFunc(slices.Clone(among), func(i int) bool { return branch(i) != branch(best) }), commands, level+1)
}
