package batch_test

import (
	"flag"
	"fmt"
	"math"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/queue/workload"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

var (
	traceFile = flag.String("trace", "", "`FILE` in the Standard Workload Format for BenchmarkTrace")
	skipJobs  = flag.Int("from", 0, "skip so many jobs of the trace")
	mostJobs  = flag.Int("jobs", math.MaxInt32, "replay at most so many jobs")
)

// BenchmarkTrace replays the jobs of a real site through a master with the rules of proffer master.
func BenchmarkTrace(b *testing.B) {
	if *traceFile == "" {
		b.Skip("name a file with -trace")
	}
	f, err := os.Open(*traceFile)
	require.NoError(b, err)
	defer f.Close()
	trace, err := workload.Read(f)
	require.NoError(b, err)
	trace.Jobs = trace.Jobs[min(*skipJobs, len(trace.Jobs)-1):]
	trace.Jobs = trace.Jobs[:min(*mostJobs, len(trace.Jobs))]
	for _, how := range []setup{{keep: 3 * day, limits: true}, {keep: 3 * day}, {}} {
		b.Run(fmt.Sprintf("keep-room=%v/limits=%v", how.keep, how.limits), func(b *testing.B) {
			for b.Loop() {
				var sum, longest, large time.Duration
				largeJobs := 0
				waits := waitsOf(b, trace, how)
				for i, wait := range waits {
					sum, longest = sum+wait, max(longest, wait)
					if trace.Jobs[i].Count > trace.Processors/2 {
						large += wait
						largeJobs++
					}
				}
				b.ReportMetric(sum.Hours()/float64(len(trace.Jobs)), "h-mean-wait")
				b.ReportMetric(large.Hours()/float64(max(largeJobs, 1)), "h-large-wait")
				b.ReportMetric(longest.Hours(), "h-longest-wait")
				reportTopUser(b, trace.Jobs, waits)
			}
		})
	}
}

// reportTopUser reports the user with the largest sum of waits apart from all others.
func reportTopUser(b *testing.B, jobs []workload.Job, waits []time.Duration) {
	hours := map[int64]float64{}
	count := map[int64]int{}
	top := jobs[0].User
	total := 0.0
	for i, job := range jobs {
		hours[job.User] += waits[i].Hours()
		count[job.User]++
		total += waits[i].Hours()
		if hours[job.User] > hours[top] {
			top = job.User
		}
	}

	b.ReportMetric(float64(count[top]), "jobs-of-top-user")
	b.ReportMetric(hours[top]/float64(count[top]), "h-top-user")
	b.ReportMetric((total-hours[top])/float64(max(len(jobs)-count[top], 1)), "h-other-users")
}

// Two users need the whole cluster, for four hours and for one. They get equal time, with and without a half-life and kept room.
func TestHalfLifeSplitsTheTimeEvenly(t *testing.T) {
	long.Only(t, "plays 600 hours")
	const window = 200 * time.Hour // each user has work for all of it
	trace := &workload.Trace{Processors: 8}
	for user, took := range []time.Duration{4 * time.Hour, time.Hour} {
		for range window / took {
			trace.Jobs = append(trace.Jobs, workload.Job{User: int64(user), Count: trace.Processors, Ran: took})
		}
	}
	partOfFirstUser := func(keep, halfLife time.Duration) float64 {
		var held time.Duration
		for i, wait := range waitsOf(t, trace, setup{keep: keep, halfLife: halfLife}) {
			if j := trace.Jobs[i]; j.User == 0 && wait < window {
				held += min(j.Ran, window-wait)
			}
		}
		t.Logf("keep-room %v, half-life %v: %.0f h of %.0f h", keep, halfLife, held.Hours(), window.Hours())
		return held.Hours() / window.Hours()
	}
	require.InDelta(t, .5, partOfFirstUser(0, 0), .02)
	require.InDelta(t, .5, partOfFirstUser(0, day), .05)
	require.InDelta(t, .5, partOfFirstUser(3*day, day), .05)
}

type setup struct {
	keep, halfLife time.Duration
	limits         bool // the time that a job has asked for is its time limit
}

// replayer is a cluster with one agent, on which each user has a role and a scheduler.
type replayer struct {
	*inproc.Cluster
	setup
	t     testing.TB
	jobs  []workload.Job
	users map[int64]*user
	waits []time.Duration // by job
	ended int
}

type user struct {
	*batch.Scheduler
	driver framework.Driver
	jobs   int // that have not ended
}

// waitsOf returns how long each job has waited.
func waitsOf(t testing.TB, trace *workload.Trace, how setup) []time.Duration {
	s := &replayer{Cluster: inproc.NewClusterOn(inproc.Config{Seed: 1}), setup: how, t: t, jobs: trace.Jobs, users: map[int64]*user{},
		waits: make([]time.Duration, len(trace.Jobs))}
	defer s.Close()
	rules := offer.DefaultRules(offer.V2)
	rules.KeepWhole, rules.HalfLife = how.keep, how.halfLife
	rules.Interval = 6 * time.Hour // with the usual timers, most steps of the replay would change nothing
	s.AddMaster(master.Config{Allocator: offer.Config{Rules: rules}, PingTimeout: 15 * time.Minute, HeartbeatInterval: day})
	s.AddAgent("agent", msg.AgentInfo{Resources: cpus(trace.Processors)},
		host.Executors{"": func(host.StartInfo) framework.Executor { return &sleeper{replayer: s} }},
		func(c *agent.Config) { c.Timeouts.ExecutorHeartbeat = day })
	for i, j := range s.jobs {
		s.Advance(j.Submitted - s.elapsed())
		s.submit(i)
	}
	for days := 0; s.ended < len(s.jobs); days++ {
		require.Less(t, days, 365, "%d jobs never end", len(s.jobs)-s.ended)
		s.Advance(day)
	}
	require.NoError(t, s.Check())
	return s.waits
}

const day = 24 * time.Hour

func cpus(n int) resource.Resources { return resource.MustParse(fmt.Sprint("cpus:", n)) }

func (s *replayer) elapsed() time.Duration { return s.Now().Sub(inproc.Begin) + s.jobs[0].Submitted }

// submit submits a job as one task. The scheduler of its user stays while they have jobs.
func (s *replayer) submit(i int) {
	j := s.jobs[i]
	name, u := fmt.Sprint("user", j.User), s.users[j.User]
	if u == nil {
		u = &user{}
		var err error
		u.Scheduler, err = batch.New(batch.Config{Now: s.Now, StoredLaunches: true, Ended: func(id queue.JobID, last msg.TaskStatus) {
			require.Equal(s.t, msg.TaskFinished, last.State, "job %s: %s", id, last.Message)
			s.ended++
			u.jobs--
			if u.jobs == 0 {
				delete(s.users, j.User)
				s.After(time.Second, func() { u.driver.Stop(false) })
			}
		}})
		require.NoError(s.t, err)
		u.driver = s.AddScheduler(msg.FrameworkInfo{Name: fmt.Sprint(name, "-", i), User: name, Roles: []role.Name{role.Name(name)}}, u.Scheduler)
		s.users[j.User] = u
	}
	u.jobs++
	job := queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: role.Name(name), Needs: cpus(j.Count)}
	if s.limits {
		job.Takes = max(j.Asked, 0)
	}
	require.NoError(s.t, u.Submit(job, msg.TaskInfo{Name: fmt.Sprint(i), MaxCompletion: job.Takes, Command: &msg.CommandInfo{Value: "work"}}))
}

// sleeper runs the job whose number is the name of its task.
type sleeper struct {
	framework.NopExecutor
	*replayer
}

func (x *sleeper) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	var i int
	_, err := fmt.Sscan(t.Name, &i)
	require.NoError(x.t, err)
	j := x.jobs[i]
	x.waits[i] = x.elapsed() - j.Submitted
	if j.Asked > 0 {
		j.Ran = min(j.Ran, j.Asked)
	}
	require.NoError(x.t, d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning}))
	x.After(j.Ran, func() {
		require.NoError(x.t, d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished}))
		d.Stop()
	})
}
