package queue_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// rig is a queue that is checked after every call.
type rig struct {
	t testing.TB
	*queue.Queue
	now offer.Time
	out queue.Batch
}

func newRig(t testing.TB, cfg queue.Config, agents ...string) *rig {
	q, err := queue.New(cfg)
	require.NoError(t, err)
	r := &rig{t: t, Queue: q}
	for i, total := range agents {
		require.NoError(t, q.AddAgent(0, offer.AgentSpec{ID: agentID(i + 1), Total: resource.MustParse(total)}))
	}
	return r
}

func agentID(i int) offer.AgentID { return offer.AgentID(fmt.Sprintf("n%d", i)) }

func (r *rig) submit(id queue.JobID, role role.Name, needs string, change ...func(*queue.Job)) {
	r.t.Helper()
	j := queue.Job{ID: id, Role: role, Needs: resource.MustParse(needs)}
	for _, f := range change {
		f(&j)
	}
	require.NoError(r.t, r.Submit(r.now, j))
}

func count(n int) func(*queue.Job)           { return func(j *queue.Job) { j.Count = n } }
func priority(n int) func(*queue.Job)        { return func(j *queue.Job) { j.Priority = n } }
func takes(d time.Duration) func(*queue.Job) { return func(j *queue.Job) { j.Takes = d } }

// poll returns the jobs that start.
func (r *rig) poll() (started []queue.JobID) {
	r.t.Helper()
	r.Poll(r.now, &r.out)
	require.NoError(r.t, r.Check())
	for _, s := range r.out.Start {
		started = append(started, s.Job)
	}
	return started
}

func (r *rig) finish(ids ...queue.JobID) {
	r.t.Helper()
	for _, id := range ids {
		require.NoError(r.t, r.Finish(r.now, id))
	}
}

// docs/queue/README.md §1
func TestSharesAreExactWhateverEnds(t *testing.T) {
	r := newRig(t, queue.Config{Weights: []role.Weight{{Role: "b", Weight: 3}}}, "cpus:4", "cpus:4", "cpus:4")
	var running []queue.JobID
	for i := range 400 {
		r.submit(queue.JobID(fmt.Sprint("a", i)), "a", "cpus:1")
		r.submit(queue.JobID(fmt.Sprint("b", i)), "b", "cpus:1")
	}
	for i := range 100 {
		running = append(running, r.poll()...)
		require.Equal(t, "cpus:3", r.Held("a").String())
		require.Equal(t, "cpus:9", r.Held("b").String())
		for range i % 5 { // jobs of different lengths
			at := i * 31 % len(running)
			r.finish(running[at])
			running = slices.Delete(running, at, at+1)
		}
		r.now++
	}
}

func TestRolesBelowAnotherShareItsPart(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:12")
	for i := range 12 {
		for _, role := range []role.Name{"eng/web", "eng/ml", "ops"} {
			r.submit(queue.JobID(fmt.Sprint(role, i)), role, "cpus:1")
		}
	}
	r.poll()
	require.Equal(t, "cpus:6", r.Held("eng").String())
	require.Equal(t, "cpus:3", r.Held("eng/web").String())
	require.Equal(t, "cpus:6", r.Held("ops").String())
}

// docs/queue/README.md §1
func TestPriorityThenOrderOfSubmission(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:1")
	r.submit("first", "a", "cpus:1")
	r.submit("second", "a", "cpus:1;mem:0")
	r.submit("urgent", "a", "cpus:1", priority(1))
	for _, want := range []queue.JobID{"urgent", "first", "second"} {
		require.Equal(t, []queue.JobID{want}, r.poll())
		r.finish(want)
	}
}

// docs/queue/README.md §1
func TestMembersStartTogetherOrNotAtAll(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:60", "cpus:40")
	r.submit("x", "a", "cpus:1", count(100))
	r.submit("y", "b", "cpus:1", count(100))
	require.Equal(t, []queue.JobID{"x"}, r.poll())
	require.Len(t, r.out.Start[0].On, 100)
	require.Equal(t, "waits: of 2 agents 2 are too full (not enough cpus); role b is due cpus:100, and holds nothing", r.Explain("y"))
	require.Empty(t, r.poll())
	r.finish("x")
	require.Equal(t, []queue.JobID{"y"}, r.poll())
}

// docs/queue/README.md §3
func TestALostAgentsJobsWaitAgainInFront(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:2", "cpus:2")
	for i := range 6 {
		r.submit(queue.JobID(fmt.Sprint(i)), "a", "cpus:1")
	}
	r.poll()
	require.Equal(t, "runs on n1", r.Explain("0"))
	require.NoError(t, r.RemoveAgent(r.now, "n1"))
	require.Empty(t, r.poll(), "n2 is full")
	lost := slices.Clone(r.out.Lost)
	require.Equal(t, []queue.Lost{{"0"}, {"1"}}, lost)
	r.poll()
	require.Empty(t, r.out.Lost, "each is reported once")
	require.NoError(t, r.AddAgent(r.now, offer.AgentSpec{ID: "n3", Total: resource.MustParse("cpus:2")}))
	require.Equal(t, []queue.JobID{"0", "1"}, r.poll())
}

func TestLimitsAndGuarantees(t *testing.T) {
	limit, err := quota.Parse("a", "", "cpus:2")
	require.NoError(t, err)
	guarantee, err := quota.Parse("b", "cpus:3", "")
	require.NoError(t, err)
	r := newRig(t, queue.Config{Quota: []quota.Config{limit, guarantee}}, "cpus:4", "cpus:4")
	for i := range 8 {
		r.submit(queue.JobID(fmt.Sprint("a", i)), "a", "cpus:1")
		r.submit(queue.JobID(fmt.Sprint("c", i)), "c", "cpus:1")
	}
	r.submit("never", "a", "cpus:3")
	r.poll()
	require.Equal(t, "cpus:2", r.Held("a").String())
	require.Equal(t, "cpus:3", r.Held("c").String(), "3 cpus are kept for b")
	require.Equal(t, "waits: role a has cpus:2 of its limit of cpus:2; 1 job of role a comes before it", r.Explain("a3"))
	require.Equal(t, "can never start: needs cpus:3, but role a may have at most cpus:2", r.Explain("never"))
	require.Equal(t, "waits: the free resources are kept for guarantees of other roles (role b is guaranteed cpus:3)", r.Explain("c3"))
	for i := range 4 {
		r.submit(queue.JobID(fmt.Sprint("b", i)), "b", "cpus:1")
	}
	require.Len(t, r.poll(), 3)
	require.Equal(t, "cpus:3", r.Held("b").String())
}

// If a limit refuses some members of a job, others can use its room at once.
func TestALimitRefusesAllMembers(t *testing.T) {
	limit, err := quota.Parse("a", "", "cpus:3")
	require.NoError(t, err)
	r := newRig(t, queue.Config{Quota: []quota.Config{limit}}, "cpus:2", "cpus:2")
	r.submit("single", "a", "cpus:1")
	r.submit("three", "a", "cpus:1", count(3))
	r.submit("other", "b", "cpus:1", count(3))
	require.ElementsMatch(t, []queue.JobID{"single", "other"}, r.poll())
	require.Equal(t, "waits: role a has cpus:1 of its limit of cpus:3", r.Explain("three"), "more agents would not help")
	r.finish("other")
	require.Empty(t, r.poll())
	require.Equal(t, "waits: role a has cpus:1 of its limit of cpus:3", r.Explain("three"))
	r.finish("single")
	require.Equal(t, []queue.JobID{"three"}, r.poll())
}

// docs/queue/README.md §2
func TestShortJobsFillInBeforeALargeOne(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:4")
	r.submit("runs", "a", "cpus:3", takes(10))
	r.poll()
	r.submit("large", "a", "cpus:4", takes(5))
	r.submit("long", "a", "cpus:1", takes(11))
	r.submit("short", "a", "cpus:1", takes(10))
	require.Equal(t, []queue.JobID{"short"}, r.poll())
	require.Contains(t, r.Explain("long"), "waits: ")
	at, ok := r.NextDeadline()
	require.True(t, ok)
	require.Equal(t, offer.Time(10), at)
	r.now = 10
	r.finish("runs", "short")
	require.Equal(t, []queue.JobID{"large"}, r.poll())
}

// docs/queue/README.md §2
func TestALargeJobDoesNotWaitForEver(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:4", "cpus:4")
	var running []queue.JobID
	for i := range 8 {
		r.submit(queue.JobID(fmt.Sprint("early", i)), "a", "cpus:1")
	}
	running = r.poll()
	r.submit("large", "a", "cpus:4")
	for i := range 1000 {
		r.now++
		r.submit(queue.JobID(fmt.Sprint(i)), "b", "cpus:1")
		r.finish(running[0])
		running = append(running[1:], r.poll()...)
		if slices.Contains(running, "large") {
			require.Greater(t, i, 8, "others pass it first")
			return
		}
	}
	t.Fatal("it still waits: ", r.Explain("large"))
}

// docs/queue/README.md §2
func TestWaitAndPass(t *testing.T) {
	for behind, want := range map[queue.Behind][]queue.JobID{queue.Wait: nil, queue.Pass: {"small"}} {
		r := newRig(t, queue.Config{Behind: behind}, "cpus:4")
		r.submit("runs", "a", "cpus:3")
		r.poll()
		r.submit("never", "a", "cpus:5")
		r.submit("large", "a", "cpus:4")
		r.poll()
		r.submit("small", "a", "cpus:1")
		require.Equal(t, want, r.poll())
	}
}

// docs/queue/README.md §1
func TestPackAndSpread(t *testing.T) {
	for fill, want := range map[queue.Fill]int{queue.Pack: 1, queue.Spread: 4} {
		r := newRig(t, queue.Config{Fill: fill}, "cpus:4", "cpus:4", "cpus:4", "cpus:4")
		r.submit("together", "a", "cpus:1", count(2))
		r.submit("x", "a", "cpus:1")
		r.submit("y", "b", "cpus:1")
		r.poll()
		on := map[offer.AgentID]bool{}
		for _, s := range r.out.Start {
			for _, id := range s.On {
				on[id] = true
			}
		}
		require.Len(t, on, want)
	}
}

func TestConstraints(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:1")
	attributes, err := resource.ParseAttributes("gpu:a100")
	require.NoError(t, err)
	require.NoError(t, r.AddAgent(0, offer.AgentSpec{ID: "n2", Total: resource.MustParse("cpus:1"), Attributes: attributes}))
	a100 := func(j *queue.Job) {
		j.Constraints = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{Name: "gpu", Is: offer.Equals, Value: "a100"}}}}
	}
	r.submit("x", "a", "cpus:1", a100)
	r.submit("y", "a", "cpus:1", a100)
	require.Equal(t, []queue.JobID{"x"}, r.poll())
	require.Equal(t, "runs on n2", r.Explain("x"))
	require.Equal(t, "waits: of 2 agents 1 is too full (not enough cpus), 1 is excluded by its constraints", r.Explain("y"))
	r.submit("z", "a", "cpus:1", func(j *queue.Job) {
		j.Constraints = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{Name: "gpu", Is: offer.Equals, Value: "h100"}}}}
	})
	require.Equal(t, "can never start: its constraints exclude all 2 agents", r.Explain("z"))
}

func TestBadJobs(t *testing.T) {
	r := newRig(t, queue.Config{MaxJobs: 2, MaxRoles: 2}, "cpus:1")
	cpu := resource.MustParse("cpus:1")
	for _, c := range []struct {
		job  queue.Job
		want error
		text string
	}{
		{queue.Job{Role: "a", Needs: cpu}, queue.ErrJob, "Job.ID is empty"},
		{queue.Job{ID: "x", Role: "a"}, queue.ErrJob, "needs nothing"},
		{queue.Job{ID: "x", Needs: cpu}, queue.ErrJob, "role"},
		{queue.Job{ID: "x", Role: "a/../b", Needs: cpu}, queue.ErrJob, "role"},
		{queue.Job{ID: "x", Role: "a", Needs: resource.MustParse("ports:[1-2]")}, queue.ErrJob, "only plain amounts"},
		{queue.Job{ID: "x", Role: "a", Needs: cpu, Count: -1}, queue.ErrJob, "has Count -1"},
		{queue.Job{ID: "x", Role: "a", Needs: cpu, Takes: -1}, queue.ErrJob, "has Takes"},
		{queue.Job{ID: "x", Role: "a", Needs: cpu, Constraints: []offer.ConstraintGroup{{ReservedOnly: true}}}, offer.ErrConstraint, ""},
	} {
		err := r.Submit(0, c.job)
		require.ErrorIs(t, err, c.want)
		require.ErrorContains(t, err, c.text)
	}
	r.submit("x", "a", "cpus:1")
	require.ErrorIs(t, r.Submit(0, queue.Job{ID: "x", Role: "a", Needs: cpu}), queue.ErrJobExists)
	require.ErrorIs(t, r.Finish(0, "x"), queue.ErrNotRunning)
	require.ErrorIs(t, r.Finish(0, "y"), queue.ErrUnknownJob)
	r.submit("y", "b", "cpus:1")
	require.ErrorIs(t, r.Submit(0, queue.Job{ID: "z", Role: "a", Needs: cpu}), queue.ErrTooMany)
	require.NoError(t, r.Cancel(0, "y"))
	require.NoError(t, r.Submit(0, queue.Job{ID: "z", Role: "c", Needs: cpu}), "role b has no jobs any more")
	require.NoError(t, r.Check())
	_, err := queue.New(queue.Config{Weights: []role.Weight{{Role: "a", Weight: -1}}})
	require.True(t, errors.Is(err, queue.ErrConfig))
}

func manyBlockedJobs(t testing.TB) *rig {
	r := newRig(t, queue.Config{}, slices.Repeat([]string{"cpus:8;mem:100"}, 100)...)
	for i := range 100 {
		r.submit(queue.JobID(fmt.Sprint("runs", i)), "a", "cpus:7;mem:1")
	}
	r.poll()
	for i := range 10_000 {
		r.submit(queue.JobID(fmt.Sprint("blocked", i)), "a", fmt.Sprintf("cpus:2;mem:%g", 1+float64(i)/1000))
	}
	return r
}

func TestManyBlockedJobsDelayNobody(t *testing.T) {
	r := manyBlockedJobs(t)
	r.Poll(r.now, &r.out)
	r.submit("fits", "a", "cpus:1;mem:1")
	require.Equal(t, []queue.JobID{"fits"}, r.poll())
}

func TestAJobWithoutCPUsFindsAnAgentThatHasNoneFree(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:1;mem:9")
	r.submit("first", "a", "cpus:1")
	r.submit("second", "a", "cpus:1")
	require.Equal(t, []queue.JobID{"first"}, r.poll())
	r.submit("cache", "a", "mem:9")
	require.Equal(t, []queue.JobID{"cache"}, r.poll())
}
