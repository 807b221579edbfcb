package crowd

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/transport/host"
)

// OnCluster is the [Engine] with a master, and a scheduler of package batch in each server. It has the default settings.
func OnCluster(w *world) func(*call) {
	w.AddMaster(master.Config{Weights: w.weights})

	executors := host.Executors{"work": func(host.StartInfo) framework.Executor { return executor{w: w} }}
	for i := range w.Workers {
		w.AddAgent(msg.Node(fmt.Sprint("worker", i)), msg.AgentInfo{Resources: slots(w.CPUs, w.GPUs)}, executors)
	}

	info := msg.FrameworkInfo{Name: "calls", Capabilities: msg.Capabilities{GPUResources: true}}
	for _, weight := range w.weights {
		info.Roles = append(info.Roles, weight.Role)
	}

	var servers []*batch.Scheduler
	for range max(w.Servers, 1) {
		server, err := batch.New(batch.Config{Now: w.Now, Ended: func(id queue.JobID, _ msg.TaskStatus) { w.reply(w.calls[id]) }})
		if !w.ok(err) {
			return nil
		}
		w.AddScheduler(info, server)
		servers = append(servers, server)
	}

	w.Advance(5 * time.Second)
	if len(w.quota) > 0 {
		w.ok(w.Operate(msg.UpdateQuota{Configs: w.quota}))
	}

	balancer := rand.New(rand.NewPCG(0, w.Seed))
	return func(c *call) {
		task := msg.TaskInfo{Data: []byte(c.id), Executor: &msg.ExecutorInfo{ID: "work"}}
		w.ok(servers[balancer.IntN(len(servers))].Submit(c.job(), task))
	}
}

type executor struct {
	framework.NopExecutor
	w *world
}

func (e executor) LaunchTask(d framework.ExecutorDriver, task msg.TaskInfo) {
	e.w.start(e.w.calls[queue.JobID(task.Data)], func() {
		d.SendStatus(msg.TaskStatus{Task: task.ID, State: msg.TaskFinished})
	})
}

// OnQueue is the [Engine] with the job queue, which also decides for a pool.
func OnQueue(w *world) func(*call) {
	q, err := queue.New(queue.Config{Weights: w.weights, Quota: w.quota})
	if !w.ok(err) {
		return nil
	}
	for i := range w.Workers {
		w.ok(q.AddAgent(w.Now(), offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("worker", i)), Total: slots(w.CPUs, w.GPUs)}))
	}

	var poll func()
	poll = func() {
		var out queue.Batch
		q.Poll(w.Now(), &out)

		for _, s := range out.Start {
			c := w.calls[s.Job]
			w.start(c, func() {
				w.ok(q.Finish(w.Now(), c.id))
				poll()
				w.reply(c)
			})
		}
	}

	return func(c *call) {
		w.ok(q.Submit(w.Now(), c.job()))
		poll()
	}
}
