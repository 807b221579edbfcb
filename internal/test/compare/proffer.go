//go:build unix

package main

import (
	"fmt"
	"log"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

var machine = resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", agentCPUs, agentMem))

// slice is the virtual time between two questions whether the cluster is full.
const slice = 5 * time.Millisecond

type tenant struct {
	number        int
	role          role.Name
	needs         resource.Resources
	waiting, told int
}

func tenantsOf(w *work) (list []*tenant) {
	for i := range w.tenants {
		list = append(list, &tenant{number: i, role: role.Name(fmt.Sprintf("t%d/u%d", w.team(i), i)),
			needs: resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", w.cpus(i), w.mem(i)))})
	}
	return list
}

// newHint returns a hint if the last one is wrong by a factor of two.
func (t *tenant) newHint() *offer.Hint {
	if t.waiting == t.told || t.waiting > t.told/2 && t.waiting < 2*t.told {
		return nil
	}
	t.told = t.waiting
	return &offer.Hint{Unit: t.needs.Quantities(), Count: t.waiting}
}

func quotaOf(w *work) (list []quota.Config) {
	guarantee, limit, _ := w.bounds()
	text := func(cpus int) string {
		if cpus == 0 {
			return ""
		}
		return fmt.Sprint("cpus:", cpus)
	}
	for i := 0; i < w.teams() && guarantee > 0; i++ {
		list = append(list, must(quota.Parse(fmt.Sprint("t", i), text(guarantee*w.tenants/w.teams()), "")))
	}
	for _, t := range tenantsOf(w) {
		if limit > 0 {
			list = append(list, must(quota.Parse(string(t.role), text(guarantee), text(limit))))
		}
	}
	return list
}

// pass lets d pass. Without d it waits until the cluster is full, but for two virtual minutes at most.
func pass(w *work, d time.Duration, advance func(time.Duration)) {
	advance(max(d, slice))
	for t := slice; d == 0 && t < 2*time.Minute && !w.isFull(); t += slice {
		advance(slice)
	}
}

// jobQueue knows each task, and chooses its agent.
type jobQueue struct {
	w       *work
	q       *queue.Queue
	tenants []*tenant
	now     offer.Time
	number  int
	out     queue.Batch
}

func newQueue(w *work) engine {
	e := &jobQueue{w: w, q: must(queue.New(queue.Config{Quota: quotaOf(w)})), tenants: tenantsOf(w)}
	for i := range w.agents {
		check(e.q.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("a", i)), Total: machine}))
	}
	return e
}

func (e *jobQueue) submit(i, tasks int) {
	for range tasks {
		e.number++
		check(e.q.Submit(e.now, queue.Job{ID: queue.JobID(strconv.Itoa(e.number)), Role: e.tenants[i].role, Needs: e.tenants[i].needs, Data: i}))
	}
}

func (e *jobQueue) end(t task) { check(e.q.Finish(e.now, t.handle.(queue.JobID))) }

func (e *jobQueue) run(d time.Duration) {
	e.q.Poll(e.now, &e.out)
	for _, s := range e.out.Start {
		e.w.placed(task{s.Data.(int), s.Job})
	}
	e.now = e.now.Add(d)
}

// allocator knows only sums. Its tenants count their own tasks, and answer each offer at once.
type allocator struct {
	w       *work
	a       *offer.Allocator
	tenants []*tenant
	now     offer.Time
	out     offer.Batch
}

func newAllocator(w *work) engine {
	e := &allocator{w: w, a: must(offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})), tenants: tenantsOf(w)}
	for i := range w.agents {
		check(e.a.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("a", i)), Total: machine}))
	}
	check(e.a.SetQuota(0, quotaOf(w), true))
	for i, t := range e.tenants {
		check(e.a.AddFramework(0, offer.FrameworkSpec{ID: offer.FrameworkID(strconv.Itoa(i)), Roles: []role.Name{t.role}}))
	}
	return e
}

func (e *allocator) hint(t *tenant) {
	if h := t.newHint(); h != nil && !e.w.noHints {
		check(e.a.SetHint(e.now, offer.FrameworkID(strconv.Itoa(t.number)), t.role, h))
	}
}

func (e *allocator) submit(i, tasks int) {
	e.tenants[i].waiting += tasks
	e.hint(e.tenants[i])
}

func (e *allocator) end(t task) {
	check(e.a.ReleaseTask(e.now, offer.Task{Allocation: t.handle.(offer.Allocation), Resources: e.tenants[t.tenant].needs}))
}

func (e *allocator) run(d time.Duration) { pass(e.w, d, e.advance) }

func (e *allocator) advance(d time.Duration) {
	end := e.now.Add(d)
	for at, any := e.a.NextDeadline(); any && at <= end; at, any = e.a.NextDeadline() {
		e.now = max(e.now, at)
		e.out.Reset()
		e.a.Poll(e.now, &e.out)
		for _, o := range e.out.Offers {
			t, reply := e.tenants[must(strconv.Atoi(string(o.Framework)))], offer.Reply{}
			for rest := o.Resources; t.waiting > 0 && rest.Contains(t.needs); t.waiting-- {
				rest, reply.Used = rest.SubSaturating(t.needs), reply.Used.Add(t.needs)
				e.w.placed(task{t.number, offer.Allocation{Framework: o.Framework, Role: o.Role, Agent: o.Agent}})
			}
			must(e.a.Answer(e.now, reply, o.ID))
			e.hint(t)
		}
	}
	e.now = end
}

// cluster does more than the other engines: it also runs agents, executors and schedulers, with status updates and acknowledgements.
type cluster struct {
	framework.NopExecutor
	w          *work
	c          *inproc.Cluster
	schedulers []*scheduler
	number     int
}

type scheduler struct {
	framework.NopScheduler
	*tenant
	e      *cluster
	driver framework.Driver
}

func newMaster(w *work) engine {
	e := &cluster{w: w, c: inproc.NewCluster(1)}
	e.c.AddMaster(master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}})
	executors := host.Executors{"e": func(host.StartInfo) framework.Executor { return e }}
	for i := range w.agents {
		e.c.AddAgent(msg.Node(fmt.Sprint("a", i)), msg.AgentInfo{Resources: machine}, executors)
	}
	e.c.Advance(5 * time.Second)
	if list := quotaOf(w); list != nil {
		check(e.c.Operate(msg.UpdateQuota{Configs: list, Force: true}))
	}
	for _, t := range tenantsOf(w) {
		s := &scheduler{tenant: t, e: e}
		s.driver = e.c.AddScheduler(msg.FrameworkInfo{Name: fmt.Sprint("f", t.number), Roles: []role.Name{t.role}}, s)
		e.schedulers = append(e.schedulers, s)
	}
	return e
}

func (s *scheduler) hint() {
	if h := s.newHint(); h != nil && !s.e.w.noHints {
		check(s.driver.SetHint(s.role, h))
	}
}

func (s *scheduler) Error(_ framework.Driver, err error) { log.Fatal(err) }

func (s *scheduler) Disconnected(framework.Driver) { log.Fatal("a scheduler has lost its master") }

func (s *scheduler) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	t := msg.TaskInfo{Name: strconv.Itoa(s.number), Resources: s.needs, Executor: &msg.ExecutorInfo{ID: "e"}}
	for _, o := range offers {
		p := framework.Plan(d, o)
		for ; s.waiting > 0; s.waiting-- {
			s.e.number++
			t.ID = msg.TaskID(strconv.Itoa(s.e.number))
			if !p.Launch(t) {
				break
			}
		}
		check(p.Answer())
	}
	s.hint()
}

func (e *cluster) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	id := t.ID
	check(d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskRunning}))
	e.w.placed(task{must(strconv.Atoi(t.Name)), func() { check(d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskFinished})) }})
}

func (e *cluster) submit(i, tasks int) {
	e.schedulers[i].waiting += tasks
	e.schedulers[i].hint()
}

func (e *cluster) end(t task) { t.handle.(func())() }

func (e *cluster) run(d time.Duration) {
	pass(e.w, d, e.c.Advance)
	check(e.c.Err())
}
