package replicas_test

import (
	"slices"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// slowToStop gives the later replicas longer grace periods, so that the hint changes again while they shut down.
func slowToStop(cfg replicas.Config) replicas.Config {
	task := cfg.Task
	cfg.Task = func(r replicas.Replica) msg.TaskInfo {
		info := task(r)
		info.Kill = msg.KillPolicy{Grace: time.Duration(1+r.Index) * 10 * time.Second}
		return info
	}
	return cfg
}

// A job above its user's share waits for a few of the longest recent tasks. The uptime of a replica must not count as one.
func TestChangesDoNotDelayALargeJob(t *testing.T) {
	changes := []struct {
		name string
		make func(*program)
	}{
		{"a scale-down", func(p *program) { p.scale(2) }},
		{"a rollout", func(p *program) { p.deploy("v2") }},
		{"a scale-down to one", func(p *program) { p.scale(1) }},
		{"a scale-down to none", func(p *program) { p.scale(0) }},
		{"a rollout with a scale-down", func(p *program) {
			p.cfg.Count = 2
			p.deploy("v2")
		}},
		{"two scale-downs", func(p *program) {
			p.scale(2)
			p.c.Advance(time.Second)
			p.scale(1)
		}},
	}

	for _, change := range long.OrFirst(t, 1, changes) {
		t.Run(change.name, func(t *testing.T) {
			c := offertest.New(t, site(v2, "a1 b1 c1 d1")...)
			must(0, c.Operate(msg.UpdateWeights{Weights: []role.Weight{{Role: "research", Weight: 0.2}}}))
			p := start(c, slowToStop(web(3)))
			c.Advance(13 * time.Hour)

			addBacklog(c, v2)
			c.Advance(10 * time.Minute)
			change.make(p)
			c.Advance(5 * time.Minute)

			research := must(batch.New(batch.Config{Now: c.Now}))
			job := queue.Job{ID: "large", Role: "research", Needs: resource.MustParse("cpus:4;mem:512")}
			must(0, research.Submit(job, msg.TaskInfo{Command: &msg.CommandInfo{Value: "large"}}))
			c.Scheduler(msg.FrameworkInfo{Name: "research", Roles: []role.Name{"research"}}, research)

			isLarge := func(task *offertest.Task) bool { return commandOf(task.Info) == "large" }
			p.await(t, time.Hour, func() bool { return slices.ContainsFunc(c.Tasks(), isLarge) })
		})
	}
}
