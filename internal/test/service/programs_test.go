package service_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

// This file has the programs of the service.

func (w *world) serverProgram() func(*process) {
	store := diskStore{registry.NewMemory()}
	return func(p *process) {
		tr := stream.New(nil)
		cfg := master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
		n, err := host.OpenMaster(p.ctx, tr, cfg, w.options(p, host.WithStore(store))...)
		assert.NoError(w.t, err)
		w.runNode(p, n)
		p.serve = func(conn io.ReadWriteCloser) { _ = tr.Serve(stream.Framed(conn), "") }
		if w.quota && p.machine.starts == 1 {
			set, err := quota.Parse("jobs", "cpus:1", "cpus:1000")
			assert.NoError(w.t, err)
			assert.NoError(w.t, n.Operate(p.ctx, "", msg.UpdateQuota{Configs: []quota.Config{set}, Force: true}))
		}
		if w.scheduler == nil {
			w.startScheduler(p, tr)
		}
	}
}

// diskStore takes as long as a disk.
type diskStore struct{ registry.Store }

func (s diskStore) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	if !sleep(ctx, 5*time.Millisecond) {
		return 0, ctx.Err()
	}
	return s.Store.Commit(ctx, at, ops)
}

func (w *world) schedulerProgram(p *process) { w.startScheduler(p, w.client(p)) }

func (w *world) startScheduler(p *process, tr *stream.Transport) {
	cfg := batch.Config{
		Now: func() offer.Time { return offer.Time(time.Now().UnixNano()) },
		Ended: func(id queue.JobID, last msg.TaskStatus) {
			failure := ""
			if last.State != msg.TaskFinished {
				failure = fmt.Sprint(last.State, " ", last.Reason, " ", last.Message)
			}
			if !p.dead.Load() && !w.callsDo {
				w.judgeEnd(string(id), failure, last.Data)
			}
		},
	}
	if len(w.platform) > 0 {
		w.configureForPlatform(&cfg)
	}

	jobs, err := batch.New(cfg)
	assert.NoError(w.t, err)
	id := w.table.handOver(func(j *job) {
		spec := queue.Job{ID: queue.JobID(j.id), Role: "jobs", Needs: resource.MustParse("cpus:1;mem:64;slots:1")}
		if j.id == probe {
			spec.Needs, spec.Priority = resource.MustParse("cpus:1;mem:64"), 1
		}
		executor := &msg.ExecutorInfo{ID: msg.ExecutorID(cmp.Or(j.function, commonFunction))}
		task := msg.TaskInfo{Name: j.id, Data: j.inputBytes(), Executor: executor}
		if w.callsDo {
			go w.call(p, jobs, j, spec, task)
		} else {
			assert.NoError(w.t, jobs.Submit(spec, task))
		}
	}, func(j *job) string { return jobs.Explain(queue.JobID(j.id)) })
	info := msg.FrameworkInfo{ID: offer.FrameworkID(id), Name: "service", Roles: []role.Name{"jobs"}, FailoverTimeout: 24 * time.Hour,
		Checkpoint: w.checkpoint, Capabilities: msg.Capabilities{PartitionAware: w.aware}}
	n, err := host.OpenScheduler(p.ctx, tr, framework.SchedulerConfig{Framework: info}, storesID{jobs, &w.table}, w.options(p)...)
	assert.NoError(w.t, err)
	w.runNode(p, n)
}

// call is the manual's loop for durable jobs.
func (w *world) call(p *process, jobs *batch.Scheduler, j *job, spec queue.Job, task msg.TaskInfo) {
	spec.Role = j.tenant
	if j.unnamed {
		spec.ID = ""
	}
	j.spoil(&spec, &task)

	switch result, err := jobs.Do(context.Background(), spec, task); {
	case p.dead.Load() || errors.Is(err, batch.ErrEnded):
	case err != nil:
		w.judgeEnd(j.id, err.Error(), nil)
	default:
		w.judgeEnd(j.id, "", result)
	}
}

// storesID keeps the id of its framework for the next scheduler.
type storesID struct {
	*batch.Scheduler
	table *jobTable
}

func (s storesID) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	s.table.mu.Lock()
	s.table.framework = string(id)
	s.table.mu.Unlock()
	s.Scheduler.Registered(d, id, m)
}

// commonFunction is on every worker.
const commonFunction = "work"

func (w *world) executors(p *process, spec workerSpec) host.Executors {
	all := host.Executors{}
	for _, function := range []string{commonFunction, cmp.Or(spec.speciality, commonFunction)} {
		all[function] = host.Func(func(ctx context.Context, t msg.TaskInfo) ([]byte, error) {
			p.working.Add(1)
			defer p.working.Add(-1)

			result, err := w.work(ctx, function, t.Name, t.Data)
			if err != errCrash {
				return result, err
			}

			if ctx.Err() == nil && !p.dead.Load() {
				w.judgeCrash(t.Name)
				w.crashWorker(p, spec.restartsIn)
			}
			<-ctx.Done()
			return nil, err
		})
	}
	return all
}

func (w *world) workerProgram(spec workerSpec) func(*process) {
	disks := map[int]*agent.Memory{}
	return func(p *process) {
		m, opts := p.machine, w.options(p)
		if disks[m.disks] == nil {
			disks[m.disks] = agent.NewMemory()
		}
		if spec.disk {
			opts = append(opts, host.WithCheckpoint(disks[m.disks]))
		}

		has := resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d;slots:%d", m.slots+1, 64*(m.slots+2), m.slots))
		cfg := agent.Config{BootID: fmt.Sprint(m.boots), Info: msg.AgentInfo{Hostname: m.name, Resources: has}}
		n, err := host.OpenAgent(p.ctx, w.client(p), cfg, w.executors(p, spec), opts...)
		assert.NoError(w.t, err)
		w.runNode(p, n)
	}
}

// stopInOrder is what the manual's worker does at SIGTERM.
func (p *process) stopInOrder() {
	grace, cancel := context.WithTimeout(p.ctx, time.Minute)
	defer cancel()
	_ = p.nodes[0].(*host.AgentNode).StopInOrder(grace)
}

func (w *world) metrics() map[string]float64 {
	p := w.machines[0].process
	answer, err := p.nodes[0].(*host.MasterNode).Ask(p.ctx, "", msg.GetMetrics{})
	assert.NoError(w.t, err)

	values := map[string]float64{}
	result, _ := answer.(master.MetricsResult)
	for _, m := range result.Metrics {
		values[m.Name] = m.Value
	}
	return values
}

func (w *world) client(p *process) *stream.Transport {
	return stream.New(func(ctx context.Context, _ msg.Node) (stream.Stream, error) {
		conn, err := w.dial(ctx, p)
		if err != nil {
			return stream.Stream{}, err
		}
		return stream.Framed(conn), nil
	})
}

func (w *world) options(p *process, opts ...host.Option) []host.Option {
	opts = append(opts, host.Observe(func(o host.Observation) {
		got, _ := o.What.(host.Delivered)
		switch body := got.Body.(type) {
		case msg.AgentRegistered, msg.AgentReregistered:
			p.machine.registered.Store(time.Now().UnixNano())
		case msg.Update:
			w.tracef("%.20s: gets %s %v %s %q", o.Node, body.Status.Task, body.Status.State, body.Status.Reason, body.Status.Message)
			return
		}
		w.tracef("%.20s: %s", o.Node, o.What)
	}))

	entropy := msg.DeriveUUID([16]byte{}, fmt.Sprintln(p.machine.name, p.machine.starts, len(p.nodes)), w.seed)
	return append(opts, host.Entropy(entropy), host.WithLogger(slog.New(slog.DiscardHandler)))
}
