package batch_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// program uses a scheduler as the package comment says, and keeps its own record of each job.
type program struct {
	c       *offertest.Cluster
	cfg     batch.Config
	jobs    *batch.Scheduler
	records []*record
	wrong   error
}

type record struct {
	job       queue.Job
	task      msg.TaskInfo
	submitted bool
	cancelled bool
	ends      []msg.TaskStatus
	starts    int // of members, on agents
	finished  int
}

func (p *program) errorf(format string, args ...any) {
	p.wrong = errors.Join(p.wrong, fmt.Errorf(format, args...))
}

func (p *program) record(id queue.JobID) *record {
	for _, r := range p.records {
		if r.job.ID == id {
			return r
		}
	}
	return nil
}

// start makes a new scheduler, and submits the stored jobs.
func (p *program) start() framework.Scheduler {
	cfg := p.cfg
	cfg.Now = p.c.Now
	cfg.Ended = func(id queue.JobID, last msg.TaskStatus) { r := p.record(id); r.ends = append(r.ends, last) }
	cfg.Launch = func(id queue.JobID, _ *msg.TaskInfo, _ msg.Offer) {
		if r := p.record(id); r.cancelled || len(r.ends) > 0 {
			p.errorf("%s is launched after it was cancelled or has ended", id)
		}
	}
	p.jobs, _ = batch.New(cfg)
	for _, r := range p.records {
		if r.submitted && !r.cancelled && len(r.ends) == 0 {
			p.submit(r)
		}
	}
	return p.jobs
}

func (p *program) submit(r *record) {
	r.submitted = true
	if err := p.jobs.Submit(r.job, r.task); err != nil {
		p.errorf("%w", err)
	}
}

// plan draws jobs that come in the first five minutes. Some are cancelled, and those that never end all are.
func (p *program) plan(rng *rand.Rand, name string) {
	for i := range 3 + rng.IntN(6) {
		r := &record{job: queue.Job{ID: queue.JobID(fmt.Sprintf("%s.%d", name, i)), Role: role.Name(name), Priority: rng.IntN(3),
			Needs: resource.MustParse([]string{"cpus:1;mem:64", "cpus:1;mem:64", "cpus:2;mem:128;ports:2"}[rng.IntN(3)], resource.ForeignNames())}}
		runs := time.Duration(1+rng.IntN(200)) * time.Second
		if rng.IntN(4) == 0 {
			r.job.Count = 2 + rng.IntN(2)
		}
		if rng.IntN(2) == 0 {
			r.job.Takes = runs
		}
		at, endless := time.Duration(rng.IntN(240))*time.Second, rng.IntN(6) == 0
		if endless {
			runs = 1000 * time.Hour
		}
		r.task = msg.TaskInfo{Data: []byte(runs.String()), Command: &msg.CommandInfo{Value: "work"}}
		if rng.IntN(5) == 0 {
			r.task.Command, r.task.Executor = nil, &msg.ExecutorInfo{ID: "shared", Command: r.task.Command, Resources: resource.MustParse("cpus:0.5;mem:32")}
		}
		p.records = append(p.records, r)
		p.c.After(at, func() { p.submit(r) })
		if endless || rng.IntN(8) == 0 {
			p.c.After(at+time.Duration(1+rng.IntN(200))*time.Second, func() { r.cancelled = p.jobs.Cancel(r.job.ID) == nil })
		}
	}
}

// want returns what is not yet true.
func (p *program) want() error {
	for _, r := range p.records {
		id, members := r.job.ID, max(r.job.Count, 1)
		switch {
		case len(r.ends) > 1:
			return fmt.Errorf("%s has ended %d times", id, len(r.ends))
		case p.cfg.AtMostOnce && r.starts > members:
			return fmt.Errorf("%s has %d members, but %d were started", id, members, r.starts)
		case r.cancelled:
		case len(r.ends) == 0:
			return fmt.Errorf("%s %s", id, p.jobs.Explain(id))
		case r.ends[0].State == msg.TaskFinished:
			if r.finished < members {
				return fmt.Errorf("%s counts as finished, but only %d members have finished", id, r.finished)
			}
		case r.ends[0].State != msg.TaskFailed && !p.cfg.AtMostOnce:
			return fmt.Errorf("%s has ended as %v: %s %s", id, r.ends[0].State, r.ends[0].Reason, r.ends[0].Message)
		}
	}
	return p.wrong
}

// Under random faults every job ends exactly once, no cancelled job starts, and no task is left.
func TestRandomFaults(t *testing.T) {
	checkRandomJobs(t, long.OrMore(t, 400, long.Or(t, 40, 1)), func(*msg.TaskInfo) {})
}

func TestRandomFaultsInProduction(t *testing.T) {
	long.Only(t, "repeats TestRandomFaults twice")
	seeds := long.OrMore(t, 100, 8)

	t.Run("daemons", func(t *testing.T) {
		checkRandomJobs(t, seeds, func(*msg.TaskInfo) {}, offertest.WithDeployment(offertest.DeployDaemons))
	})
	t.Run("embedded", func(t *testing.T) {
		asFunction := func(task *msg.TaskInfo) {
			if task.Executor == nil {
				task.Command, task.Executor = nil, &msg.ExecutorInfo{ID: "work"}
			}
		}
		checkRandomJobs(t, seeds, asFunction, offertest.WithDeployment(offertest.DeployEmbedded))
	})
}

func checkRandomJobs(t *testing.T, seeds int, adapt func(*msg.TaskInfo), more ...offertest.Option) {
	for seed := range long.Seeds(t, seeds) {
		var programs []*program
		play := func(k *offertest.Task) {
			runs, _ := time.ParseDuration(string(k.Info.Data))
			for _, p := range programs {
				if r := p.record(queue.JobID(k.Info.Name)); r != nil {
					r.starts++
					k.Running()
					k.After(runs, func() { r.finished++; k.Finish() })
				}
			}
		}
		options := append([]offertest.Option{
			offertest.WithAgents(3, "cpus:3;mem:1024;ports:[1-4]"), offertest.WithTasks(play), offertest.WithSeed(1 + seed*10), offertest.WithRuns(long.Or(t, 4, 3)),
		}, more...)

		offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
			rng := rand.New(rand.NewPCG(seed, 1))
			programs = nil
			for _, name := range []string{"a", "b"}[:1+rng.IntN(2)] {
				p := &program{c: c, cfg: batch.Config{AtMostOnce: seed%3 == 2, AwaitUnreachable: time.Duration(rng.IntN(2)) * 3 * time.Minute}}
				if seed%4 == 1 && !p.cfg.AtMostOnce {
					p.cfg.Queue = queue.Config{Reclaim: queue.ForPriority, MinRun: time.Duration(rng.IntN(2)) * 20 * time.Second}
				}
				c.Scheduler(msg.FrameworkInfo{Name: name, Roles: []role.Name{role.Name(name)}, FailoverTimeout: 24 * time.Hour,
					Checkpoint: rng.IntN(2) == 0, Capabilities: msg.Capabilities{PartitionAware: rng.IntN(2) == 0}}, p.start())
				if !p.cfg.AtMostOnce {
					c.AllowRestart(name, p.start)
				}
				p.plan(rng, name)
				for _, r := range p.records {
					adapt(&r.task)
				}
				programs = append(programs, p)
			}
			return func() (err error) {
				for _, p := range programs {
					err = errors.Join(err, p.want())
				}
				if left := c.Tasks(); err == nil && len(left) > 0 {
					return fmt.Errorf("task %s still runs", left[0].Info.ID)
				}
				return err
			}
		}, options...)
		if t.Failed() {
			t.Fatalf("with the jobs of seed %d", seed)
		}
	}
}
