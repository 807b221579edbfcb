package console

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// A reason reaches users in three ways: GetWaiting, the page's answer for each agent, and the Standing of a scheduler.

// All see all frameworks. Of roles and quota, ann sees only those of lab/ann. kim sees all roles, but no quota. ops sees everything.
const hidingRules = `{
 "view_roles":[{"principals":{"values":["ann"]},"roles":{"values":["lab/ann"]}},{"principals":{"values":["ann"]},"roles":{"type":"NONE"}}],
 "get_quotas":[{"principals":{"values":["ann"]},"roles":{"values":["lab/ann"]}},{"principals":{"values":["ann","kim"]},"roles":{"type":"NONE"}}]}`

// hiddenFromAnn matches the other role, and the reservations, usage and limit of her parent role.
const hiddenFromAnn = `merger|STATIC,lab\)|"lab" has had \d|"lab" (is at its limit of|has a limit|leaves only)|lab, which is`

// guardedSite is a cluster with hidingRules and its page. It runs in virtual time.
type guardedSite struct {
	t       *testing.T
	rules   offer.Rules
	store   *registry.Memory
	network *inproc.Network
	page    *Console
	agents  int

	stopMaster func()
}

func newGuardedSite(t *testing.T, halfLife time.Duration) *guardedSite {
	s := &guardedSite{t: t, rules: offer.DefaultRules(offer.V2), store: registry.NewMemory()}
	s.rules.HalfLife = halfLife
	s.startMaster()
	return s
}

// start runs a node until stop is called, or the test ends.
func (s *guardedSite) start(run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = run(ctx) })

	stop = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(stop)

	time.Sleep(5 * time.Second)
	return stop
}

// startMaster uses a new network, so no node of an earlier master returns.
func (s *guardedSite) startMaster() {
	lists, err := acl.Parse([]byte(hidingRules))
	require.NoError(s.t, err)

	network := inproc.NewLive(inproc.Config{})
	s.t.Cleanup(func() { _ = network.Close() })
	s.network = network

	api := mesosv1.Wrap(network, mesosv1.Options{})
	cfg := master.Config{Allocator: offer.Config{Rules: s.rules}, Authorize: lists.Authorize}
	node, err := host.OpenMaster(s.t.Context(), api, cfg, host.WithStore(s.store))
	require.NoError(s.t, err)
	s.stopMaster = s.start(node.Run)

	page := New(node, api, Options{})
	s.t.Cleanup(func() { _ = page.Close() })
	s.page = page
}

// failOver leaves the new master waiting for several agents.
func (s *guardedSite) failOver() {
	for range 3 {
		s.addAgent("cpus:1")
	}

	s.stopMaster()
	s.startMaster()
}

func (s *guardedSite) addAgent(resources string) {
	s.agents++
	name := fmt.Sprint("node", s.agents)
	cfg := agent.Config{Node: msg.Node(name), Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse(resources)}}
	executors := host.Executors{"": func(host.StartInfo) framework.Executor { return endless{} }}

	network := s.network
	s.start(func(ctx context.Context) error { return host.RunAgent(ctx, network, cfg, executors) })
}

func (s *guardedSite) ask(principal string, call msg.OperatorCall) master.Result {
	result, err := s.page.node.Ask(s.t.Context(), principal, call)
	require.NoError(s.t, err)
	return result
}

func (s *guardedSite) setQuota(name, guarantees, limits string) {
	config, err := quota.Parse(name, guarantees, limits)
	require.NoError(s.t, err)
	s.ask("ops", msg.UpdateQuota{Configs: []quota.Config{config}, Force: true})
}

// applicant launches one task that never ends.
type applicant struct {
	framework.NopScheduler
	role    role.Name
	needs   resource.Resources
	waiting int

	id, standing atomic.Value
	disconnect   func()
}

func (s *guardedSite) submit(principal string, r role.Name, needs string) *applicant {
	k := &applicant{role: r, needs: resource.MustParse(needs), waiting: 1}
	info := msg.FrameworkInfo{User: principal, Principal: principal, Roles: []role.Name{r}, FailoverTimeout: time.Hour}

	network := s.network
	k.disconnect = s.start(func(ctx context.Context) error { return host.RunScheduler(ctx, network, info, k) })
	return k
}

func (k *applicant) frameworkID() offer.FrameworkID { return k.id.Load().(offer.FrameworkID) }

func (k *applicant) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	k.id.Store(id)
	k.hint(d)
}

func (k *applicant) hint(d framework.Driver) {
	_ = d.SetHint(k.role, &offer.Hint{Shapes: []offer.Shape{{ID: 1, Unit: k.needs.Quantities(), Count: k.waiting}}})
}

func (k *applicant) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		if k.waiting > 0 && plan.Launch(msg.TaskInfo{ID: "t", Resources: k.needs, Command: &msg.CommandInfo{Value: "work"}}) {
			k.waiting--
		}
		_ = plan.Answer()
	}
	k.hint(d)
}

func (k *applicant) StandingChanged(_ framework.Driver, s msg.Standing) { k.standing.Store(s) }

// reasons submits a task of a principal in lab/ann. It returns all that the principal is told about it, with one line for each source.
func (s *guardedSite) reasons(principal, needs string) string {
	k := s.submit(principal, "lab/ann", needs)

	var told strings.Builder
	waiting := s.ask(principal, msg.GetWaiting{Framework: k.frameworkID()}).(master.WaitingResult)
	fmt.Fprintln(&told, "why:", waiting.Frameworks[0].Reason)
	fmt.Fprintln(&told, "standing:", k.standing.Load().(msg.Standing).Obstacles)

	f, err := s.page.watch(principal)
	require.NoError(s.t, err)
	defer s.page.leave(f)
	synctest.Wait() // for the first read of the master

	shown, _, _ := s.page.document(s.t.Context(), f, query{view: "why", framework: string(k.frameworkID()), limit: defaultRows})
	view := shown.View.(whyDoc)
	fmt.Fprintln(&told, "overview:", view.Chosen.Reason)
	for _, row := range view.Verdicts.Rows {
		fmt.Fprintln(&told, "page:", row.Reason)
	}
	return told.String()
}

const eightCPUs = "cpus:8;mem:8192"

// revealingScenes has each kind of reason that can name another role, or give one of its amounts.
var revealingScenes = map[string]struct {
	prepare      func(*guardedSite)
	halfLife     time.Duration
	needs        string
	isAboutQuota bool
	full, hidden []string // patterns
}{
	"guarantee": {
		prepare: func(s *guardedSite) {
			s.addAgent(eightCPUs)
			s.setQuota("merger", "cpus:6", "")
		},
		needs: "cpus:4;mem:64", isAboutQuota: true,
		full:   []string{`why: .*role "merger" is guaranteed cpus:6`},
		hidden: []string{`why: .*the guarantees of other roles leave too little for it\n`},
	},
	"reservation beside too little": {
		prepare: func(s *guardedSite) { s.addAgent("cpus:4;mem:16;mem(merger):4096") },
		needs:   "cpus:1",
		full:    []string{`why: .*for role "merger"`, `standing: .*for role "merger"`, `page: .*for role "merger"`},
		hidden:  []string{`why: .*for other roles`, `standing: .*for other roles`, `page: .*for other roles`},
	},
	"reservation of all": {
		prepare: func(s *guardedSite) { s.addAgent("cpus(merger):4;mem(other):4096") },
		needs:   "cpus:1",
		full:    []string{`page: .*nothing free.*for role "merger" and 1 more`},
		hidden:  []string{`page: .*nothing free.*for other roles\n`},
	},
	"reservation that the task would need": {
		prepare: func(s *guardedSite) { s.addAgent("cpus:1;cpus(merger):4;mem:4096") },
		needs:   "cpus:2",
		full:    []string{`page: .*do not fit.*for role "merger"`},
		hidden:  []string{`page: .*do not fit.*for other roles`},
	},
	"failover with limits": {
		prepare: func(s *guardedSite) {
			s.setQuota("merger", "", "cpus:8")
			s.setQuota("lab/ann", "", "cpus:8")
			s.failOver()
			s.addAgent(eightCPUs)
		},
		needs: "cpus:2;mem:64", isAboutQuota: true,
		full:   []string{`why: .*quota of "lab/ann", "merger"`, `page: .*quota of "lab/ann", "merger"`},
		hidden: []string{`why: .*quota of some roles`, `page: .*quota of some roles`},
	},
	"failover with many roles": {
		prepare: func(s *guardedSite) {
			for _, name := range []string{"a", "b", "c", "lab"} {
				s.setQuota(name, "", "cpus:8")
			}
			s.failOver()
			s.addAgent(eightCPUs)
		},
		needs: "cpus:2;mem:64", isAboutQuota: true,
		full:   []string{`why: .*quota of "a", "b", "c", …`},
		hidden: []string{`why: .*quota of some roles`},
	},
	"parent at its limit": {
		prepare: func(s *guardedSite) {
			s.addAgent(eightCPUs)
			s.setQuota("lab", "", "cpus:5")
			s.submit("bob", "lab/merger", "cpus:4;mem:64")
		},
		needs: "cpus:2;mem:64", isAboutQuota: true,
		full:   []string{`why: role "lab" is at its limit of cpus:5, and uses cpus:4`, `page: .*"lab" leaves only cpus:1`},
		hidden: []string{`why: role "lab" is at its limit[.\n]`, `page: the limit of role "lab" leaves too little`},
	},
	"above the parent's limit": {
		prepare: func(s *guardedSite) {
			s.addAgent(eightCPUs)
			s.setQuota("lab", "", "cpus:5")
		},
		needs: "cpus:6;mem:64", isAboutQuota: true,
		full:   []string{`why: .*"lab" has a limit of cpus:5`, `standing: .*role lab, which is cpus:5`},
		hidden: []string{`why: it needs more than the limit of role "lab"`, `standing: .*role lab}`},
	},
	"kept room": {
		prepare: func(s *guardedSite) { s.keepRoomForMerger() },
		needs:   "cpus:2;mem:64",
		full:    []string{`why: .*of user "bob" in role "merger"`},
		hidden:  []string{`why: .*of user "bob"\.`, `page: its free room is kept for another task`},
	},
	"kept room of a disconnected framework": {
		prepare: func(s *guardedSite) { s.keepRoomForMerger().disconnect() },
		needs:   "cpus:2;mem:64",
		full:    []string{`why: .*kept for another task for the moment`},
		hidden:  []string{`why: .*kept for another task for the moment`},
	},
	"past use of the parent": {
		prepare: func(s *guardedSite) {
			s.addAgent(eightCPUs)
			sibling := s.submit("bob", "lab/merger", eightCPUs)
			time.Sleep(5 * time.Minute)

			s.ask("ops", msg.TeardownFramework{Framework: sibling.frameworkID()})
			time.Sleep(10 * time.Second)
			s.submit("bob", "merger", eightCPUs)
		},
		halfLife: time.Hour, needs: "cpus:2;mem:64",
		full:   []string{`why: .*role "lab" has had \d+ %`},
		hidden: []string{`why: .*role "lab" has had more than they of late`},
	},
}

func (s *guardedSite) keepRoomForMerger() *applicant {
	s.addAgent(eightCPUs)
	s.submit("cy", "long", "cpus:6;mem:64")
	return s.submit("bob", "merger", "cpus:3;mem:64")
}

func TestReasonsFollowTheAccessLists(t *testing.T) {
	for name, scene := range revealingScenes {
		for principal, maySee := range map[string]bool{"ops": true, "kim": !scene.isAboutQuota, "ann": false} {
			play := func(t *testing.T) {
				s := newGuardedSite(t, scene.halfLife)
				scene.prepare(s)
				told := s.reasons(principal, scene.needs)

				want := scene.full
				if !maySee {
					want = scene.hidden
					require.NotRegexp(t, hiddenFromAnn, told)
				}
				for _, pattern := range want {
					require.Regexp(t, pattern, told)
				}
			}
			t.Run(name+"/"+principal, func(t *testing.T) { synctest.Test(t, play) })
		}
	}
}

func TestRestrictedReaderSeesHerOwnLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newGuardedSite(t, 0)
		s.addAgent(eightCPUs)
		s.setQuota("lab/ann", "", "cpus:3")
		require.Contains(t, s.reasons("ann", "cpus:4"), `role "lab/ann" has a limit of cpus:3`)
	})
}

func TestRandomClustersRevealNoHiddenRole(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 300, 10)) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
		cpus := func() string { return fmt.Sprint("cpus:", 1+random.IntN(7)) }

		synctest.Test(t, func(t *testing.T) {
			s := newGuardedSite(t, time.Duration(random.IntN(2))*time.Minute)
			s.setQuota("merger", pick("", cpus()), "")
			s.setQuota("lab", "", pick("", cpus()))
			if random.IntN(5) == 0 {
				s.failOver()
			}

			for range 1 + random.IntN(2) {
				s.addAgent(cpus() + pick(";mem:16", ";mem:1024", ";mem:1024") + pick("", ";cpus(merger):2", ";mem(lab/merger):64", ";cpus(lab):1"))
			}
			for range random.IntN(5) {
				rival := s.submit("bob", role.Name(pick("merger", "lab/merger", "merger/x")), cpus()+";mem:32")
				if random.IntN(4) == 0 {
					rival.disconnect()
				}
			}

			require.NotRegexp(t, hiddenFromAnn, s.reasons("ann", cpus()+pick("", ";mem:32")), "seed %d", seed)
		})
	}
}
