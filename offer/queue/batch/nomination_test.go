package batch_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// nomination is a contest in which ann holds half of each worker with endless jobs, and bob's backlog the rest. Her urgent job needs a
// whole worker.
type nomination struct {
	*contest
	jobs   *batch.Scheduler
	low    []*order
	urgent *order
}

func newNomination(t *testing.T, workers int, rivalRuns time.Duration, opts ...offertest.Option) *nomination {
	n := &nomination{contest: newContest(t, 1, append(opts, offertest.WithAgents(workers, "cpus:4;mem:1024"))...)}
	n.jobs = n.durableScheduler("ann", forPriority)
	for i := range 2 * workers {
		n.low = append(n.low, n.submit(n.jobs, "ann", endless, tiedTo(i%workers)))
	}
	n.Advance(time.Second)

	scaled := func(o *order) { o.runs = o.runs / time.Millisecond * (rivalRuns / 10_000) }
	n.backlog(n.durableScheduler("bob", queue.Config{}), "bob", 4*workers, scaled)
	n.Advance(6 * time.Minute) // ann's queue forgets the workers' sizes

	n.urgent = n.submit(n.jobs, "ann", urgentFourCPUs)
	return n
}

// durableScheduler adds a framework that outlasts a failover of the master.
func (c *contest) durableScheduler(tenant role.Name, cfg queue.Config, labels ...resource.Label) *batch.Scheduler {
	jobs, err := batch.New(batch.Config{Now: c.Now, Queue: cfg, Ended: c.ended})
	require.NoError(c.t, err)

	c.Scheduler(msg.FrameworkInfo{Name: string(tenant), Roles: []role.Name{tenant}, FailoverTimeout: time.Hour, Labels: labels}, jobs)
	return jobs
}

func (c *contest) await(limit time.Duration, isDone func() bool) bool {
	for end := c.Elapsed() + limit; !isDone() && c.Elapsed() < end; {
		c.Advance(time.Second)
	}
	return isDone()
}

// lowJobsOn counts ann's running endless jobs on a worker.
func (n *nomination) lowJobsOn(worker int) (count int) {
	for _, k := range n.Tasks() {
		o := n.orders[queue.JobID(k.Info.Name)]
		if o.Role == "ann" && o != n.urgent && k.Info.Agent == n.workers[worker] {
			count++
		}
	}
	return count
}

// awaitStops returns the nominated worker.
func (n *nomination) awaitStops() (worker int) {
	n.t.Helper()
	isCleared := func() bool {
		for worker = range n.workers {
			if n.lowJobsOn(worker) == 0 {
				return true
			}
		}
		return false
	}

	require.True(n.t, n.await(15*time.Minute, isCleared), n.jobs.Explain(n.urgent.ID))
	require.Empty(n.t, n.urgent.starts)
	return worker
}

// requireStart checks that the urgent job runs, and that no victim has lost its work twice.
func (n *nomination) requireStart() {
	n.t.Helper()
	require.True(n.t, n.await(30*time.Minute, func() bool { return n.urgent.ended }), n.jobs.Explain(n.urgent.ID))

	for _, o := range n.low {
		if len(o.starts) > 1 {
			require.Greater(n.t, o.starts[1], n.urgent.starts[0], "%s restarted before the urgent job", o.ID)
		}
	}
}

func TestVictimsDoNotRestartOnTheNominatedWorker(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 20, 2)) {
		random := rand.New(rand.NewPCG(seed, 5))
		rivalRuns := time.Duration(30+random.IntN(90)) * time.Second

		t.Run(fmt.Sprint("rivals of ", rivalRuns), func(t *testing.T) {
			newNomination(t, 1, rivalRuns).requireStart()
		})
	}
}

// The urgent job needs only the part of the worker that a server leaves. That server may be a job of the same scheduler.
func TestAVictimDoesNotRestartBesideAnotherTenantsServer(t *testing.T) {
	for _, hasOwnFramework := range []bool{false, true} {
		t.Run(fmt.Sprint("own framework: ", hasOwnFramework), func(t *testing.T) {
			c := newContest(t, 1, offertest.WithAgents(1, "cpus:4;mem:1024"))
			jobs := c.scheduler(forPriority, "ann", "bob", "cy", "web")
			servers := jobs
			if hasOwnFramework {
				servers = c.scheduler(queue.Config{}, "web")
			}

			n := &nomination{contest: c, jobs: jobs}
			n.low = []*order{c.submit(jobs, "ann", endless)}
			c.submit(servers, "web", endless)
			c.Advance(time.Second)

			for _, rival := range []role.Name{"bob", "cy"} {
				c.backlog(jobs, rival, 4, func(o *order) { o.runs *= 18 })
			}
			c.Advance(7 * time.Minute)

			n.urgent = c.submit(jobs, "ann", func(o *order) {
				o.Priority = 5
				o.add("cpus:2")
			})
			n.requireStart()

			c.Advance(5 * time.Minute)
			require.Len(t, n.low[0].starts, 2, "it is preempted once, and runs again")
		})
	}
}

func TestANominationOutlastsAFailover(t *testing.T) {
	n := newNomination(t, 1, 2*time.Minute, offertest.WithStandbys(1))
	n.awaitStops()

	n.KillLeader()
	n.requireStart()
}

func TestANominationOutlastsAMoreUrgentJob(t *testing.T) {
	n := newNomination(t, 1, 2*time.Minute)
	n.awaitStops()

	first := n.submit(n.jobs, "ann", func(o *order) { o.Priority = 9 })
	n.requireStart()
	require.True(t, first.ended)
}

func TestAnotherWorkerIsNominatedIfTheFirstGoes(t *testing.T) {
	for name, remove := range map[string]func(n *nomination, worker int){
		"lost": func(n *nomination, worker int) { n.KillAgent(msg.Node(workerName(worker))) },
		"deactivated": func(n *nomination, worker int) {
			require.NoError(n.t, n.Operate(msg.DeactivateAgent{Agent: n.workers[worker]}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNomination(t, 2, time.Minute)
			first := n.awaitStops()

			remove(n, first)
			n.requireStart()
			require.NotEqual(t, n.workers[first], n.urgent.on)
		})
	}
}

func TestBorrowersDoNotHoldUpANomination(t *testing.T) {
	lending := offertest.WithMaster(func(cfg *master.Config) {
		cfg.Allocator.Rules = offer.DefaultRules(offer.V2)
		cfg.Allocator.Rules.Lend = 30 * time.Second
	})
	n := newNomination(t, 1, 2*time.Minute, lending)

	guests := n.durableScheduler("guest", queue.Config{}, resource.Label{Key: msg.PreemptibleLabel})
	guest := n.submit(guests, "guest", endless)
	n.requireStart()
	require.NotEmpty(t, guest.starts)
	require.Less(t, guest.starts[0], n.urgent.starts[0], "it has borrowed the room that idled")
}

// Bob's endless job starts during the wait, so it seems that his tasks end.
func TestVictimsRestartWhenTheNominationEnds(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(1, "cpus:4;mem:1024"))
	jobs, rival := c.scheduler(forPriority, "ann"), c.scheduler(queue.Config{}, "bob")
	low := c.submit(jobs, "ann", endless, func(o *order) { o.add("cpus:2") })
	c.submit(rival, "bob", func(o *order) { o.runs = 3 * time.Second })
	c.Advance(time.Second)
	c.submit(rival, "bob", endless)

	urgent := c.submit(jobs, "ann", urgentFourCPUs)
	c.Advance(9 * time.Minute)
	require.Len(t, c.Tasks(), 1)

	c.Advance(4 * time.Minute)
	require.Len(t, c.Tasks(), 2)

	c.Advance(30 * time.Minute)
	require.Len(t, low.starts, 2, "it is preempted only once")
	require.Empty(t, urgent.starts)
}
