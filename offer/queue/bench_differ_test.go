package queue_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// site is a full cluster with many waiting jobs that all differ.
type site struct {
	agents, waiting, roles int
	quota                  func(fairCPUs int) (guarantee, limit string)
	cfg                    queue.Config
	step                   time.Duration // between two events
	changeAgent            func(int, *offer.AgentSpec)
	changeJob              func(*queue.Job)
	quiet                  int // with Pull: the agents that never ask
	nested                 bool

	*queue.Queue
	rand    *rand.Rand
	now     offer.Time
	out     queue.Batch
	names   []role.Name
	cpus    int
	jobs    int
	running []queue.JobID
	at      map[queue.JobID]int
	stops   int
	on      map[queue.JobID]offer.AgentID // with Pull: the first agent of a running job
}

func scalars(cpus, mem, gpus int) resource.Resources {
	amount := func(name string, n int) resource.Resource {
		return resource.Resource{Name: name, Kind: resource.KindScalar, Scalar: resource.Whole(int64(n))}
	}
	r, err := resource.New(amount("cpus", cpus), amount("mem", mem), amount("gpus", gpus))
	if err != nil {
		panic(err)
	}
	return r
}

// job returns the next job: 1 to 16 cpus, its own mem and estimate, and one of three priorities. 5 % need gpus, and 2 %
// are gangs of up to 16.
func (s *site) job() queue.Job {
	s.jobs++
	cpus, gpus, count := 1+s.rand.IntN(16), 0, 1
	if s.rand.IntN(100) < 5 {
		gpus = 1 << s.rand.IntN(3)
	}
	if s.rand.IntN(100) < 2 {
		count = 2 + s.rand.IntN(15)
	}
	j := queue.Job{
		ID: queue.JobID(fmt.Sprint("job-", s.jobs)), Role: s.names[s.rand.IntN(s.roles)], Count: count, Priority: s.rand.IntN(3),
		Needs: scalars(cpus, cpus*512+s.rand.IntN(cpus*4096), gpus), Takes: time.Minute + time.Duration(s.rand.Int64N(int64(4*time.Hour))),
	}
	if s.changeJob != nil {
		s.changeJob(&j)
	}
	return j
}

func (s *site) build(b testing.TB) {
	var err error
	s.Queue, err = queue.New(s.cfg)
	require.NoError(b, err)
	s.on = map[queue.JobID]offer.AgentID{}
	s.rand, s.at = rand.New(rand.NewPCG(1, 2)), map[queue.JobID]int{}
	for i := range s.agents {
		cpus, gpus := 32<<(i%3), 0
		if i%10 == 0 {
			gpus = 8
		}
		spec := offer.AgentSpec{ID: offer.AgentID(hostName(i)), Total: scalars(cpus, cpus*4096, gpus)}
		if s.changeAgent != nil {
			s.changeAgent(i, &spec)
		}
		s.cpus += int(spec.Total.Quantity("cpus").Float())
		require.NoError(b, s.AddAgent(0, spec))
		if s.cfg.Pull && i >= s.quiet {
			require.NoError(b, s.Ask(0, spec.ID, cpus/8))
		}
	}
	for i := range s.roles {
		name := fmt.Sprint("team-", i)
		if s.nested {
			name = fmt.Sprint("department-", i%10, "/", name)
		}
		if s.names = append(s.names, role.Name(name)); s.quota != nil {
			guarantee, limit := s.quota(s.cpus / s.roles)
			c, err := quota.Parse(name, guarantee, limit)
			require.NoError(b, err)
			require.NoError(b, s.SetQuota(0, c))
		}
	}
}

// fill submits enough jobs to fill the agents and the waiting list, and returns the time of the first Poll.
func (s *site) fill(b testing.TB) time.Duration {
	for range s.cpus/10 + s.waiting {
		require.NoError(b, s.Submit(0, s.job()))
	}
	began := cpuTime()
	s.Poll(0, &s.out)
	took := cpuTime() - began
	for s.apply(b); ; s.poll(b) {
		waiting, _ := s.Counts()
		if waiting >= s.waiting {
			return took
		}
		for range s.waiting - waiting {
			require.NoError(b, s.Submit(0, s.job()))
		}
	}
}

func (s *site) poll(b testing.TB) {
	s.Poll(s.now, &s.out)
	s.apply(b)
}

// apply records the starts, and stops the named jobs at once. The next event's Poll sees that.
func (s *site) apply(b testing.TB) {
	for _, start := range s.out.Start {
		s.at[start.Job], s.running = len(s.running), append(s.running, start.Job)
		if s.cfg.Pull {
			s.on[start.Job] = start.On[0]
		}
	}
	for _, stop := range s.out.Stop {
		s.stops++
		if s.remove(stop.Job); s.Requeue(s.now, stop.Job) != nil {
			b.Fatal("cannot requeue ", stop.Job)
		}
	}
}

func (s *site) remove(id queue.JobID) {
	i, last := s.at[id], len(s.running)-1
	s.running[i], s.at[s.running[last]] = s.running[last], i
	s.running = s.running[:last]
	delete(s.at, id)
}

// event ends a random job, submits one, and polls.
func (s *site) event(b testing.TB, next queue.Job) {
	s.now = s.now.Add(s.step)
	id := s.running[s.rand.IntN(len(s.running))]
	if s.remove(id); s.Finish(s.now, id) != nil || s.Submit(s.now, next) != nil {
		b.Fatal("cannot end ", id, " or submit ", next.ID)
	}
	if s.cfg.Pull {
		require.NoError(b, s.Ask(s.now, s.on[id], 1))
		delete(s.on, id)
	}
	s.poll(b)
}

// BenchmarkJobsThatDiffer measures one event on a full cluster: a job ends, one is submitted, and the queue is polled.
//
// Each job has its own memory size and run-time estimate, 1 to 16 CPUs and one of three priorities. 5 % need GPUs, and 2 % are gangs.
func BenchmarkJobsThatDiffer(b *testing.B) {
	all := queue.Config{Reclaim: queue.ForGuarantees | queue.ForShares | queue.ForPriority, HalfLife: 24 * time.Hour, Fill: queue.LeastWaste}
	quotas := func(guarantee, limit int) func(int) (string, string) { // percent of the fair share
		return func(fair int) (string, string) {
			return fmt.Sprint("cpus:", fair*guarantee/100), fmt.Sprint("cpus:", fair*limit/100)
		}
	}
	for _, c := range []struct {
		name   string
		change func(*site)
	}{
		{"plain", func(*site) {}},
		{"quota", func(s *site) { s.quota = quotas(50, 200) }},
		{"near-quota", func(s *site) { s.quota = quotas(50, 110) }},
		{"tight-quota", func(s *site) { s.quota = quotas(98, 102) }},
		{"all-settings", func(s *site) { s.cfg = all }},
		{"all-settings-and-quota", func(s *site) { s.cfg, s.quota = all, quotas(50, 200) }},
		{"nested-roles", func(s *site) { s.nested = true }},
		{"fast-clock", func(s *site) { s.step = 10 * time.Second }},
		{"tenth-of-agents", func(s *site) { s.agents /= 10 }},
		{"tenth-of-jobs", func(s *site) { s.waiting /= 10 }},
		{"tenth-of-roles", func(s *site) { s.roles /= 10 }},
		{"tenfold-agents", func(s *site) { s.agents *= 10 }},
		{"tenfold-jobs", func(s *site) { s.waiting *= 10 }},
		{"tenfold-roles", func(s *site) { s.roles *= 10 }},
	} {
		b.Run(c.name, func(b *testing.B) {
			s := &site{agents: 10_000, waiting: 100_000, roles: 200, step: 100 * time.Millisecond}
			c.change(s)
			s.build(b)
			first := s.fill(b)
			s.measureEvents(b)
			s.poll(b)
			used := 0.0
			for _, name := range s.names {
				used += s.Held(name).Get("cpus").Float()
			}
			b.ReportMetric(100*used/float64(s.cpus), "%cpus")
			b.ReportMetric(first.Seconds(), "first-poll-s")
			b.ReportMetric(float64(s.stops)/float64(b.N), "stops/event")
		})
	}
}

// BenchmarkWaitingJobsThatDiffer measures the memory of a million waiting jobs.
func BenchmarkWaitingJobsThatDiffer(b *testing.B) {
	for b.Loop() {
		before := heap()
		s := &site{roles: 200}
		s.build(b)
		for range 1_000_000 {
			if err := s.Submit(0, s.job()); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(heap()-before)/1e6, "MB")
		runtime.KeepAlive(s)
	}
}
