package batch_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// vendor is a farm that watches keys and semaphores from inside the functions.
type vendor struct {
	*farm
	cleanUp time.Duration // of a cancelled function
	workers int

	mu           sync.Mutex
	visits       []*visit
	inside       map[string]int              // by key or semaphore
	held         map[role.Name]time.Duration // slots × time
	freed        []time.Time                 // when functions have left their slots
	weights      []role.Weight               // as the master has told them
	hidesWeights bool                        // like an older master
	log          strings.Builder
}

// visit is one call of Do.
type visit struct {
	queue.Job
	runs, cleanUp time.Duration
	started       time.Time
	ended         chan error
}

func vendorCall(tenant role.Name, limit int) queue.Job {
	return queue.Job{Role: tenant, Semaphore: "vendor", SemaphoreLimit: limit}
}

func atVendor(t *testing.T, cfg master.Config, test func(*vendor)) {
	synctest.Test(t, func(t *testing.T) {
		cfg.Allocator.Rules = offer.DefaultRules(offer.V2)
		v := &vendor{inside: map[string]int{}, held: map[role.Name]time.Duration{}}
		v.farm = &farm{T: t, net: inproc.NewLive(inproc.Config{}), cfg: cfg}
		t.Cleanup(func() {
			v.nodes.Wait()
			time.Sleep(time.Minute) // functions clean up
		})

		v.startMaster()
		v.addWorker()
		v.startJobs()
		test(v)
	})
}

func (v *vendor) locked(f func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	f()
}

func (v *vendor) Write(line []byte) (n int, err error) {
	v.locked(func() { n, err = v.log.Write(line) })
	return n, err
}

func (v *vendor) addWorker() {
	v.workers++
	name := fmt.Sprint("worker-", v.workers)
	cfg := agent.Config{Node: msg.Node(name), Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:8;mem:4096")}}

	n, err := host.OpenAgent(v.Context(), v.net, cfg, host.Executors{"visit": host.Func(v.serve)}, noLog)
	v.worker = n
	v.run(n, err)
}

func (v *vendor) replaceWorker() {
	v.worker.Close()
	v.addWorker()
}

// weightsTap sits between a master and a scheduler.
type weightsTap struct {
	*batch.Scheduler
	v *vendor
}

func (tap weightsTap) StandingChanged(d framework.Driver, told msg.Standing) {
	tap.v.locked(func() {
		tap.v.weights = told.Weights
		if tap.v.hidesWeights {
			told.Weights = nil
		}
	})
	tap.Scheduler.StandingChanged(d, told)
}

func (v *vendor) startJobs() {
	jobs, err := batch.New(batch.Config{MaxStarts: -1})
	require.NoError(v, err)

	cfg := framework.SchedulerConfig{Framework: msg.FrameworkInfo{ID: "jobs", Checkpoint: true, FailoverTimeout: time.Hour}}
	log := host.WithLogger(slog.New(slog.NewTextHandler(v, nil)))
	n, err := host.OpenScheduler(v.Context(), v.net, cfg, weightsTap{jobs, v}, log)
	v.session, v.jobs = n, jobs
	v.run(n, err)
}

// restartServer ends the master first, so that the scheduler can kill nothing.
func (v *vendor) restartServer() {
	v.master.Close()
	v.session.Close()
	v.startMaster()
	v.startJobs()
}

func (v *vendor) serve(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
	assert.Zero(v, taskmeta.LocksOf(task.Labels))
	number, err := strconv.Atoi(string(task.Data))
	c, began := v.enter(number), time.Now()

	select {
	case <-time.After(c.runs):
	case <-ctx.Done():
		time.Sleep(c.cleanUp)
	}

	v.locked(func() {
		v.inside[c.Key]--
		v.inside[c.Semaphore]--
		if c.Semaphore != "" {
			v.held[c.Role] += time.Since(began)
			v.freed = append(v.freed, time.Now())
		}
	})
	return nil, err
}

func (v *vendor) enter(number int) *visit {
	v.mu.Lock()
	defer v.mu.Unlock()

	c := v.visits[number]
	c.started = time.Now()
	v.inside[c.Key]++
	v.inside[c.Semaphore]++

	if c.Key != "" {
		assert.Equal(v, 1, v.inside[c.Key], "jobs with one key")
	}
	if c.Semaphore != "" {
		assert.LessOrEqual(v, v.inside[c.Semaphore], c.SemaphoreLimit, "jobs with one semaphore")
	}
	return c
}

func (v *vendor) ask(ctx context.Context, j queue.Job, runs time.Duration) *visit {
	if j.Needs.IsEmpty() {
		j.Needs = resource.MustParse("cpus:1;mem:32")
	}

	c := &visit{Job: j, runs: runs, cleanUp: v.cleanUp, ended: make(chan error, 1)}
	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "visit"}}
	v.locked(func() {
		task.Data = []byte(strconv.Itoa(len(v.visits)))
		v.visits = append(v.visits, c)
	})

	jobs := v.jobs
	go func() {
		_, err := jobs.Do(ctx, j, task)
		c.ended <- err
	}()
	return c
}

func (v *vendor) flood(callers int, j queue.Job, runs time.Duration) {
	for range callers {
		go func() {
			for err := error(nil); err == nil; {
				err = <-v.ask(v.Context(), j, runs).ended
			}
		}()
	}
}

func (v *vendor) hasStarted(c *visit) (has bool) {
	v.locked(func() { has = !c.started.IsZero() })
	return has
}

// measure returns how many slots each tenant holds in the mean.
func (v *vendor) measure(span time.Duration) map[role.Name]float64 {
	v.locked(func() { clear(v.held) })
	time.Sleep(span)

	slots := map[role.Name]float64{}
	v.locked(func() {
		for tenant, held := range v.held {
			slots[tenant] = float64(held) / float64(span)
		}
	})
	return slots
}

func (v *vendor) setWeight(tenant role.Name, weight float64) {
	require.NoError(v, v.master.Operate(v.Context(), "", msg.UpdateWeights{Weights: []role.Weight{{Role: tenant, Weight: weight}}}))
}

// disturb makes one random call. Few ids are used, so some calls adopt the tasks of an earlier server.
func (v *vendor) disturb(rng *rand.Rand, limit int) {
	j := vendorCall([]role.Name{"ann", "bob", "cat"}[rng.IntN(3)], limit)
	id := rng.IntN(12)
	if id < 8 {
		j.ID = queue.JobID(fmt.Sprint("row-", id))
	}
	if id%3 == 0 {
		j.Key = "account"
	}
	j.Needs = resource.MustParse(fmt.Sprint("mem:32;cpus:", []int{1, 1, 2, 8}[id%4]))

	ctx, cancel := context.WithTimeout(v.Context(), time.Duration(1+rng.IntN(90))*time.Second)
	v.Cleanup(cancel)
	v.ask(ctx, j, time.Duration(1+rng.IntN(60))*time.Second)
	time.Sleep(time.Duration(rng.IntN(8000)) * time.Millisecond)

	switch rng.IntN(20) {
	case 0, 1:
		v.restartServer()
	case 2:
		v.restartMaster()
	case 3:
		v.replaceWorker()
	}
}

func TestSemaphoreThroughRandomFaults(t *testing.T) {
	long.OnlyOrRace(t, "plays a backlog for twenty minutes")
	for seed := range long.Seeds(t, long.Or(t, 30, 2)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			atVendor(t, master.Config{}, func(v *vendor) {
				rng := rand.New(rand.NewPCG(seed, 0))
				limit := 1 + rng.IntN(4)
				v.addWorker()

				hopeless := vendorCall("ann", limit)
				hopeless.Needs = resource.MustParse("cpus:100")
				for range 40 {
					v.disturb(rng, limit)
					v.ask(v.Context(), hopeless, 0) // so the semaphore is never forgotten, nor a slot that has leaked
				}

				time.Sleep(3 * time.Minute)
				v.judgeShares(rng, limit)
			})
		})
	}
}

func (v *vendor) judgeShares(rng *rand.Rand, limit int) {
	weight, slots := float64(2+rng.IntN(2)), float64(limit)
	v.setWeight("ann", weight)
	for _, tenant := range []role.Name{"ann", "bob"} {
		v.flood(limit+2, vendorCall(tenant, limit), time.Duration(limit*(1000+rng.IntN(1000)))*time.Millisecond)
	}

	// bob may still be four jobs of a minute ahead. With weight 3, ann needs three times as long to make up for these.
	time.Sleep(15 * time.Minute)
	held := v.measure(150 * time.Second)
	require.InEpsilon(v, slots, held["ann"]+held["bob"], .06)
	require.InDelta(v, weight/(weight+1), held["ann"]/slots, .08)

	plain := v.ask(v.Context(), queue.Job{Role: "ann"}, time.Second)
	quiet := v.ask(v.Context(), vendorCall("quiet", limit), time.Second)
	time.Sleep(20 * time.Millisecond)
	require.True(v, v.hasStarted(plain))

	v.locked(func() { v.freed = nil })
	require.NoError(v, <-quiet.ended)
	v.locked(func() {
		assert.Less(v, quiet.started.Sub(v.freed[0]), 50*time.Millisecond, "a quiet tenant gets the next slot")
	})
}

func TestCancelledCallHoldsItsSlotUntilItEnds(t *testing.T) {
	atVendor(t, master.Config{}, func(v *vendor) {
		v.cleanUp = 2 * time.Second
		ctx, cancel := context.WithTimeout(v.Context(), 5*time.Second)
		defer cancel()
		require.ErrorIs(v, <-v.ask(ctx, vendorCall("ann", 1), time.Hour).ended, context.DeadlineExceeded)

		j := vendorCall("bob", 1)
		j.ID = "next"
		next := v.ask(v.Context(), j, time.Second)
		synctest.Wait()

		require.Equal(v, queue.Reason{Cause: queue.SemaphoreBusy, Resource: "vendor"}, v.jobs.Why("next"))
		require.Contains(v, v.jobs.Explain("next"), `semaphore "vendor"`)
		v.startsBetween(next, time.Second, 3*time.Second)
	})
}

func TestMasterTellsOnlyReadableWeights(t *testing.T) {
	cfg := master.Config{Weights: []role.Weight{{Role: "team", Weight: 2}, {Role: "secret", Weight: 3}, {Role: "stranger", Weight: 4}}}
	cfg.Authorize = func(r master.Request) error {
		if r.Action == master.View && r.Role == "secret" {
			return assert.AnError
		}
		return nil
	}

	atVendor(t, cfg, func(v *vendor) {
		<-v.ask(v.Context(), queue.Job{Role: "team/a"}, 5*time.Second).ended
		v.locked(func() { assert.Empty(v, v.weights, "no job has a semaphore") })

		<-v.ask(v.Context(), vendorCall("secret", 1), 5*time.Second).ended
		v.locked(func() { assert.Equal(v, cfg.Weights[:1], v.weights) })
	})
}

func TestMasterWithoutWeightsIsLoggedOnce(t *testing.T) {
	for isOlder, lines := range map[bool]int{false: 0, true: 1} {
		atVendor(t, master.Config{}, func(v *vendor) {
			v.locked(func() { v.hidesWeights = isOlder })
			for range 2 {
				require.NoError(v, <-v.ask(v.Context(), vendorCall("ann", 1), 2*time.Minute).ended)
				v.restartMaster()
			}

			v.locked(func() { assert.Equal(v, lines, strings.Count(v.log.String(), "tells no weights")) })
		})
	}
}

func TestNoJobIsStoppedForOneWithoutASlot(t *testing.T) {
	c := newSite(t, offertest.WithAgents(3, one))
	b := c.team("b", batch.Config{Queue: queue.Config{Reclaim: queue.ForPriority}}, msg.FrameworkInfo{})
	for _, id := range []queue.JobID{"x", "y", "z"} {
		b.submit(queue.Job{ID: id}, one, 0)
	}
	c.Advance(5 * time.Second)

	for _, id := range []queue.JobID{"first", "second", "third"} {
		b.submit(queue.Job{ID: id, Priority: 1, Semaphore: "vendor", SemaphoreLimit: 1}, one, 0)
	}
	c.Advance(time.Minute)

	require.Contains(t, c.running(), "first")
	require.Len(t, c.running(), 3)
	require.Equal(t, 3, len(c.starts["x"])+len(c.starts["y"])+len(c.starts["z"]), "only one was stopped, so none starts again")
}
