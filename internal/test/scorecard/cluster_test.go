package scorecard

import (
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// onCluster is a V2 master with agents. One scheduler of package batch serves all tenants without a framework of their own.
type onCluster struct {
	run   *run
	batch *batch.Scheduler
	own   map[*tenant]*ownFramework
}

func startCluster(r *run, cfg queue.Config) (scheduler, error) {
	r.AddMaster(master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}, Weights: cfg.Weights})
	r.Settle()
	if cfg.Quota != nil {
		r.check(r.Operate(msg.UpdateQuota{Force: true, Configs: cfg.Quota}))
	}

	if r.maintenance > 0 {
		window := msg.MaintenanceWindow{
			Machines: []msg.MachineID{{Hostname: "w0"}},
			Window:   offer.Window{Start: r.Now(), Duration: duration(float64(r.maintenance))},
		}
		r.check(r.Operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{window}}))
	}

	e := &onCluster{run: r, own: map[*tenant]*ownFramework{}}
	var batchRoles []role.Name
	for _, t := range r.tenants {
		if t.framework == viaBatch {
			batchRoles = append(batchRoles, t.role())
			continue
		}

		f := &ownFramework{run: r, tenant: t, services: map[msg.TaskID]offer.AgentID{}}
		info := msg.FrameworkInfo{Name: t.name, Roles: []role.Name{t.role()}}
		if t.framework == stateful {
			info.Principal = t.name
			f.volumes = []framework.Volume{{ID: "data", MiB: 100}}
		}

		f.driver = r.AddScheduler(info, f)
		e.own[t] = f
	}

	var err error
	e.batch, err = batch.New(batch.Config{
		Now:            r.Now,
		Queue:          queue.Config{Reclaim: cfg.Reclaim & queue.ForPriority},
		StoredLaunches: true,
		Ended:          r.taskEnded,
		IsService:      func(id queue.JobID) bool { return r.jobs[id].tally.isService },
	})
	if err != nil {
		return nil, err
	}

	r.AddScheduler(msg.FrameworkInfo{Name: "batch", Roles: batchRoles}, e.batch)
	return e, nil
}

func (e *onCluster) addAgent(name string, total resource.Resources, attributes resource.Attributes) {
	open := func(host.StartInfo) framework.Executor {
		return executor{run: e.run, agent: name, tasks: map[msg.TaskID]*job{}}
	}
	info := msg.AgentInfo{Resources: total, Attributes: attributes}
	e.run.AddAgent(msg.Node(name), info, host.Executors{"plain": open, "sized": open})
}

func (e *onCluster) submit(j *job) {
	if f := e.own[j.tally.tenant]; f != nil {
		f.submit(j)
		return
	}
	e.run.check(e.batch.Submit(j.Job, j.task()))
}

func (r *run) taskEnded(id queue.JobID, last msg.TaskStatus) {
	if last.State != msg.TaskFinished {
		r.Fail(fmt.Errorf("job %s: %v: %s", id, last.State, last.Message))
	}
	r.end(r.jobs[id])
}

func (j *job) task() msg.TaskInfo {
	t := msg.TaskInfo{Data: []byte(j.ID), MaxCompletion: j.Takes, Executor: &msg.ExecutorInfo{ID: "plain"}}
	if gib := j.tally.executorGiB; gib > 0 {
		t.Executor = &msg.ExecutorInfo{ID: "sized", Resources: resources(0, gib)}
	}
	return t
}

// executor lets each task last as long as its job says.
type executor struct {
	framework.NopExecutor
	run   *run
	agent string
	tasks map[msg.TaskID]*job
}

func (e executor) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	j := e.run.jobs[queue.JobID(t.Data)]
	if !j.running { // a gang counts once
		e.run.start(j)
	}

	e.tasks[t.ID] = j
	j.tally.agents[e.agent] = true
	e.run.check(d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning}))
	e.run.After(j.lasts, func() { e.end(d, t.ID, msg.TaskFinished) })
}

func (e executor) KillTask(d framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	if j := e.tasks[id]; j != nil && j.running {
		e.run.preempt(j)
	}
	e.end(d, id, msg.TaskKilled)
}

func (e executor) end(d framework.ExecutorDriver, id msg.TaskID, state msg.TaskState) {
	if e.tasks[id] == nil {
		return
	}

	delete(e.tasks, id)
	e.run.check(d.SendStatus(msg.TaskStatus{Task: id, State: state}))
}

// ownFramework is a scheduler as a user might write it. It launches its jobs in FIFO order.
type ownFramework struct {
	framework.NopScheduler
	run     *run
	tenant  *tenant
	driver  framework.Driver
	waiting []*job
	volumes []framework.Volume // of each task

	services map[msg.TaskID]offer.AgentID // its running tasks, if they are services
}

func (f *ownFramework) submit(j *job) {
	f.waiting = append(f.waiting, j)
	f.hint()
	if len(f.waiting) == 1 {
		f.run.check(f.driver.Revive())
	}
}

func (f *ownFramework) hint() {
	if f.tenant.framework == unhinted || f.tenant.framework == stateful {
		return
	}

	s := f.tenant.streams[0]
	hint := &offer.Hint{Unit: resources(s.cpus, s.gib).Quantities(), Count: len(f.waiting)}

	holds := map[offer.AgentID]resource.Quantities{}
	for _, agent := range f.services { // any order: they only add
		holds[agent] = holds[agent].Add(hint.Unit)
	}
	for _, agent := range slices.Sorted(maps.Keys(holds)) {
		hint.Services = append(hint.Services, offer.Service{Agent: agent, Holds: holds[agent]})
	}

	f.run.check(f.driver.SetHint(f.tenant.role(), hint))
}

func (f *ownFramework) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	if f.tenant.framework == decliner {
		f.run.declines += len(offers)
		f.run.check(framework.Answer(d, framework.Reply{RefuseFor: offer.NoRefusal}, offers...))
		return
	}

	for _, o := range offers {
		plan := framework.Plan(d, o)
		for len(f.waiting) > 0 && plan.Launch(f.nextTask(), f.volumes...) {
			if j := f.waiting[0]; j.tally.isService {
				f.services[msg.TaskID(j.ID)] = o.Agent
			}

			f.waiting = f.waiting[1:]
			for i := range f.volumes {
				f.volumes[i].MiB = 0 // so no other agent gets one
			}
		}
		f.run.check(plan.Answer())
	}
	f.hint()
}

func (f *ownFramework) nextTask() msg.TaskInfo {
	j := f.waiting[0]
	t := j.task()
	t.ID = msg.TaskID(j.ID)
	t.Resources = j.Needs
	return t
}

func (f *ownFramework) StatusUpdate(_ framework.Driver, u msg.TaskStatus) {
	if u.State == msg.TaskRunning {
		return
	}

	f.run.taskEnded(queue.JobID(u.Task), u)
	if _, isService := f.services[u.Task]; isService {
		delete(f.services, u.Task)
		f.hint()
	}
}
