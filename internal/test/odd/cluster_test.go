package odd_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// A cluster has a real master and real agents, in virtual time.
type cluster struct {
	*history
	agents  []msg.Node
	options []offertest.Option
}

func newCluster(h *history) cluster {
	cfg := h.allocatorConfig()
	cfg.Rules.Integral = []string{"gpus"} // Mesos's rules let quota split a gpu, and the HTTP client rejects such an offer
	h.log("allocator", cfg)
	c := cluster{history: h, options: []offertest.Option{
		offertest.WithDeployment(offertest.DeployDaemons),
		offertest.WithMaster(func(m *master.Config) { m.Allocator = cfg }),
	}}

	agents := 1 + h.IntN(3)
	most := resource.MaxScalar / resource.Scalar(agents) // no agent starts with more in all, and the HTTP client rejects a larger sum
	for i := range agents {
		name := msg.Node(fmt.Sprint("agent-", i))
		info := msg.AgentInfo{Resources: h.statedTotalUpTo(most), Attributes: h.attributes()}
		h.log("agent", name, info.Resources, info.Attributes)
		c.agents = append(c.agents, name)
		c.options = append(c.options, offertest.WithAgent(name, info))
	}
	return c
}

// statedTotalUpTo is like statedTotal, but leaves out the resources of which it has drawn more than most.
func (d *dice) statedTotalUpTo(most resource.Scalar) resource.Resources {
	total := d.statedTotal()
	return total.Filter(func(e resource.Resource) bool { return total.Quantity(e.Name) <= most })
}

// limitSteps fails the test if the cluster spins.
func (c cluster) limitSteps(o *offertest.Cluster) {
	since, steps := o.Now(), 0
	o.Always(func() error {
		if o.Now().Sub(since) > instant {
			since, steps = o.Now(), 0
		}

		steps++
		if steps > maxPolls {
			return fmt.Errorf("it spins: %d steps within %v", steps, instant)
		}
		return nil
	})
}

// shortPause is like pause, but spares the cluster hours of pings.
func (c cluster) shortPause() time.Duration { return min(c.pause(), 90*time.Second) }

func (c cluster) failOver(o *offertest.Cluster) {
	c.log("fail over")
	o.KillLeader()
	o.StartMaster()
}

func (c cluster) restartAgent(o *offertest.Cluster) {
	name := pick(c.dice, c.agents...)
	c.log("restart", name)
	o.RestartAgent(name)
}

func (c cluster) finishTask(o *offertest.Cluster) {
	if tasks := o.Tasks(); len(tasks) > 0 {
		task := pick(c.dice, tasks...)
		c.log("finish", task.Info.ID)
		task.Finish()
	}
}
