// Package comeback tests that services and short jobs get their resources beside a backlog, on V2 clusters in virtual time.
package comeback

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

type cluster struct {
	*offertest.Cluster
	t      *testing.T
	random *rand.Rand
	plays  map[string]func(*offertest.Task) // by the name of a task; others run until they are ended
}

func newCluster(t *testing.T, agents int, machine string, options ...offertest.Option) *cluster {
	c := &cluster{t: t, random: rand.New(rand.NewPCG(1, 1)), plays: map[string]func(*offertest.Task){}}
	play := func(task *offertest.Task) {
		if play := c.plays[task.Info.Name]; play != nil {
			play(task)
		} else {
			task.Running()
		}
	}

	usual := []offertest.Option{
		offertest.WithRules(offer.DefaultRules(offer.V2)),
		offertest.WithAgents(agents, machine+";mem:65536;disk:1000"),
		offertest.WithTasks(play),
		offertest.WithEvents(0),
	}
	c.Cluster = offertest.New(t, append(usual, options...)...)
	return c
}

// slowPings makes hours pass faster.
var slowPings = offertest.WithMaster(func(cfg *master.Config) { cfg.PingTimeout = 15 * time.Minute })

// cpus returns the needs of a task.
func cpus(n int, more ...any) resource.Resources {
	return resource.MustParse(fmt.Sprintf("cpus:%d;mem:128", n) + fmt.Sprint(more...))
}

func (c *cluster) setQuota(role, guarantee, limit string) {
	q, err := quota.Parse(role, guarantee, limit)
	require.NoError(c.t, err)
	require.NoError(c.t, c.Operate(msg.UpdateQuota{Configs: []quota.Config{q}, Force: true}))
}

// within lets time pass until done is true, and fails the test if that takes longer than bound.
func (c *cluster) within(bound time.Duration, what string, done func() bool) {
	c.t.Helper()
	for end := c.Elapsed() + bound; !done(); c.Advance(max(bound/50, 100*time.Millisecond)) {
		require.Less(c.t, c.Elapsed(), end, "not within %v: %s", bound, what)
	}
}

func (c *cluster) tasksOf(name string) (list []*offertest.Task) {
	for _, task := range c.Tasks() {
		if task.Info.Name == name {
			list = append(list, task)
		}
	}
	return list
}

// runFor lets the tasks of a name take 0.5 to 1.5 times the mean.
func (c *cluster) runFor(name string, mean time.Duration) {
	c.plays[name] = func(task *offertest.Task) {
		offertest.RunFor(mean/2 + time.Duration(c.random.Int64N(int64(mean))))(task)
	}
}

// service adds a tenant that declares so many tasks as services.
func (c *cluster) service(tasks int, needs resource.Resources) *tenant {
	return c.add(&tenant{name: "web", needs: needs, wants: tasks, isService: true})
}

// backlog adds a tenant that always has more jobs. They run until they are ended.
func (c *cluster) backlog(needs resource.Resources) *tenant {
	return c.add(&tenant{name: "batch", needs: needs, wants: endless})
}
