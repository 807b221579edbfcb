package master_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// next returns the master that follows r on the same registry.
func (r *rig) next() *rig {
	return newRigAt(r.t, r.now.Add(time.Second), r.store, master.Config{Entropy: [16]byte{9, byte(r.store.Revision())}, Node: "master"}, nil)
}

// subscribeAs subscribes an authenticated scheduler, on a link with the name of its principal.
func (r *rig) subscribeAs(principal string, i msg.FrameworkInfo) error {
	i.Principal, i.User = principal, principal
	r.upAs(principal, principal)
	return r.try(principal, msg.Subscribe{Framework: i})
}

// alive lets time pass while the agents with these names answer pings.
func (r *rig) alive(d time.Duration, agents ...string) {
	for ; d > 0; d -= 30 * time.Second {
		r.advance(min(d, 30*time.Second))
		for _, name := range agents {
			r.say(name, msg.Pong{})
		}
	}
}

// Whatever another principal does with a framework's id before the agent is back, the owner keeps the framework and its task.
func TestAFrameworkKeepsItsOwnerOverAFailover(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 200, 30)) {
		rnd := rand.New(rand.NewPCG(seed, 3))
		first, i := newRig(t), info("*")
		a := first.agent("a", "cpus:4;mem:1024")
		if rnd.IntN(4) > 0 {
			i.ID = "an-id-of-an-older-master"
		}
		marked := i.ID == ""
		require.NoError(t, first.subscribeAs("bob", i))
		i.ID = last[msg.Subscribed](first, "bob").Framework
		first.launch("bob", first.offer(i.ID), task("t", a, "cpus:1"))
		report := first.report(a)

		r := first.next()
		other := r.agent("b", "cpus:4;mem:1024")
		claim := i
		claim.FailoverTimeout *= time.Duration(rnd.IntN(2))
		err := r.subscribeAs("ann", claim)
		require.Equal(t, marked, err != nil, "seed %d: %v", seed, err)
		var stolen *msg.ReregisterAgent
		if err == nil {
			if rnd.IntN(2) == 0 {
				r.launch("ann", r.offer(i.ID), task("t", other, "cpus:1"))
				stolen = new(r.report(other))
			}
			switch rnd.IntN(4) {
			case 0:
				r.say("ann", msg.Teardown{})
			case 1:
				r.down("ann")
			case 2:
				r.say("ann", msg.Kill{Task: "t", Agent: a})
			}
		}
		r.up("a")
		r.say("a", report)
		if stolen != nil { // the other agent has missed the end of the claim
			r.down("b")
			r.took("b")
			r.up("b")
			r.say("b", *stolen)
			require.Len(t, all[msg.ShutdownFramework](r, "b"), 1, "seed %d", seed)
		}
		require.Equal(t, []string{"AgentReregistered", "Ping"}, kinds(r.took("a")), "seed %d", seed)
		require.Zero(t, r.links["ann"], "seed %d", seed)
		require.ErrorIs(t, r.subscribeAs("ann", i), master.ErrInvalid)
		require.NoError(t, r.subscribeAs("bob", i), "seed %d", seed)
		tasks := r.m.Tasks()
		require.Len(t, tasks, 1, "seed %d", seed)
		require.Equal(t, []any{a, "bob", false}, []any{tasks[0].Agent, tasks[0].User, tasks[0].Killing}, "seed %d", seed)
	}
}

func TestANewMasterWaitsForASchedulerAndThenEndsItsTasks(t *testing.T) {
	for timeout, wait := range map[time.Duration]time.Duration{0: 30 * time.Second, 2 * time.Second: 30 * time.Second, 3 * time.Minute: 3 * time.Minute} {
		for _, returns := range []bool{false, true} {
			i := info("*")
			i.FailoverTimeout = timeout
			first, a, f, o := cluster(t, "cpus:4;mem:1024", i)
			first.launch("s", o, task("t", a, "cpus:1"))
			r := first.next()
			r.advance(5 * time.Minute) // the time counts from the agent's report
			r.up("a")
			r.say("a", first.report(a))
			r.alive(wait-time.Millisecond, "a")
			require.Empty(t, all[msg.ShutdownFramework](r, "a"))
			if i.ID = f; returns {
				r.scheduler("s", i)
			}
			r.advance(time.Millisecond)
			require.Equal(t, returns, len(all[msg.ShutdownFramework](r, "a")) == 0, "timeout %v", timeout)
			require.Equal(t, returns, len(r.m.Tasks()) == 1)
		}
	}
}

// All peers give up their links during a pause of the master, at random moments, and return soon after it.
func TestAPauseOfTheMasterCostsNoTask(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 200, 4)) {
		rnd := rand.New(rand.NewPCG(seed, 9))
		i := info("*")
		i.Checkpoint, i.Capabilities.PartitionAware = rnd.IntN(2) == 0, rnd.IntN(2) == 0
		i.FailoverTimeout = []time.Duration{0, 5 * time.Second, time.Minute}[rnd.IntN(3)]
		r, a, f, o := cluster(t, "cpus:4;mem:1024", i)
		r.launch("s", o, task("t", a, "cpus:1"))
		report := r.report(a)
		i.ID = f
		r.advance(time.Duration(rnd.IntN(74)) * time.Second) // the agent's answers to pings are late
		if i.FailoverTimeout > 0 && rnd.IntN(2) == 0 {
			r.down("s")
		}
		length := time.Duration(30+rnd.IntN(700)) * time.Second
		r.now = r.now.Add(length)
		require.NoError(t, r.step(msg.Tick{Paused: length}))
		steps := []func(){
			func() { r.down("a"); r.advance(time.Second); r.up("a"); r.say("a", report) },
			func() {
				if r.links["s"] != 0 && rnd.IntN(2) == 0 {
					r.down("s")
					r.advance(9 * time.Second)
				}
				r.scheduler("s", i)
			},
		}
		for _, n := range rnd.Perm(2) {
			steps[n]()
		}
		r.alive(2*time.Minute, "a")
		require.Empty(t, r.states("s"), "seed %d", seed)
		require.Empty(t, all[msg.Error](r, "s"), "seed %d", seed)
		require.Empty(t, all[msg.ShutdownFramework](r, "a"), "seed %d", seed)
		require.Len(t, r.m.Tasks(), 1, "seed %d", seed)

		r.down("s") // long after the pause the usual rules hold
		r.alive(i.FailoverTimeout, "a")
		require.Empty(t, r.m.Tasks(), "seed %d", seed)
	}
}

func TestACommitDoesNotTimeOutDuringAPause(t *testing.T) {
	r := newRig(t)
	r.hold()
	r.up("a")
	r.say("a", registration("a", "cpus:1"))
	r.now = r.now.Add(time.Minute)
	require.NoError(t, r.step(msg.Tick{Paused: time.Minute}))
	r.releaseAll()
	require.NoError(t, r.resigned)
	require.Len(t, r.m.Agents(), 1)
}

// The counters say what schedulers and operators have seen.
func TestEveryEndOfATaskIsCountedOnce(t *testing.T) {
	r, a, f, o := cluster(t, "cpus:40;mem:1024", info("*"))
	var tasks []msg.TaskInfo
	for n := range 30 {
		tasks = append(tasks, task(msg.TaskID(fmt.Sprint("t", n)), a, "cpus:1"))
	}
	r.launch("s", o, append(tasks, task("too-large", a, "cpus:99"))...)
	want, rnd := map[string]float64{"error": 1, "finished": 0, "failed": 0, "killed": 10, "lost": 0, "staging": 0}, rand.New(rand.NewPCG(long.Seed(t), 8))
	for n, x := range tasks[:20] {
		end := rnd.IntN(3)
		want[[]string{"finished", "failed", "killed"}[end]]++
		update := status(f, x.ID, msg.TaskFinished+msg.TaskState(end), byte(n+1))
		for range 1 + rnd.IntN(2) {
			r.say("a", update)
		}
		if rnd.IntN(2) == 0 {
			r.say("s", msg.Acknowledge{Agent: a, Task: x.ID, UUID: update.Status.UUID})
		}
	}
	require.NoError(t, r.operate(msg.TeardownFramework{Framework: f}))
	got := r.figures()
	for state, n := range want {
		require.Equal(t, n, got["master/tasks_"+state], state)
	}
	require.Equal(t, `Framework has been removed by operator "op"`, last[msg.Error](r, "s").Message)
	require.Equal(t, msg.ErrTornDown, last[msg.Error](r, "s").Detail)
}

func TestTheLastTasksAreRememberedHoweverManyFrameworksRanThem(t *testing.T) {
	r := newRig(t, func(c *master.Config) { c.Bounds.CompletedTasks = 60 })
	a := r.agent("a", "cpus:4;mem:1024")
	var want []string
	for n := range 140 {
		f := r.scheduler("s", info("*"))
		if n%2 == 0 {
			want = append(want, fmt.Sprint("t", n))
			r.launch("s", r.offer(f), task(msg.TaskID(want[len(want)-1]), a, "cpus:1"))
		}
		r.say("s", msg.Teardown{})
		r.say("a", msg.Pong{})
	}
	var got []string
	for _, x := range read[master.TasksResult](r, msg.GetTasks{}).Completed {
		got = append(got, x.Name)
	}
	require.Equal(t, want[10:], got)
	require.Len(t, r.m.CompletedFrameworks(), 60+25)
}
