package offline

import (
	"fmt"
	"math"
	"slices"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// play tells the story, step by step.
func (d *demo) play(first msg.AgentInfo) error {
	if err := d.start(first); err != nil {
		return err
	}
	for _, step := range []func() error{d.showAnOffer, d.showWeights, d.showLending, d.showTheOwnersReturn, d.showAFailover, d.end} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (d *demo) showAnOffer() error {
	d.say("1. Agents report their resources, and the master offers them. Some are reserved for team web.")
	reserved := 0
	for _, a := range d.registeredAgents() {
		d.sayAgent(a)
		if a.Hostname == "reserved-host" {
			reserved = int(a.Resources.Reserved().Quantity("cpus").Float())
		}
	}
	d.web.want(reserved)
	if err := d.await("the tasks of web", func() bool { return len(d.web.running) == reserved }); err != nil {
		return err
	}
	var used resource.Resources
	tasks := d.cluster.Master().Tasks()
	for _, t := range tasks {
		used = used.Add(t.Resources.Unallocate())
	}
	d.say("   offer to %s:  %s", d.firstOffer.Role, brief(d.firstOffer.Resources))
	d.say("   its answer:    launch %d tasks on %s, and decline the rest", len(tasks), brief(used))
	d.sayBars()
	return nil
}

// isFull reports whether these tenants use all unreserved cpus.
func (d *demo) isFull(a, b *tenant) func() bool {
	return func() bool { return len(a.running)+len(b.running) >= d.slots }
}

// plenty is more tasks than fit.
func (d *demo) plenty() int { return 2 * d.slots }

func (d *demo) showWeights() error {
	if err := d.cluster.Operate(msg.UpdateWeights{Weights: []role.Weight{{Role: d.research.team, Weight: 2}}}); err != nil {
		return err
	}
	d.sales.want(d.plenty())
	d.research.want(d.plenty())
	if err := d.await("sales and research to fill the cluster", d.isFull(d.sales, d.research)); err != nil {
		return err
	}
	d.say("\n2. Sales and research both want all other cpus. They share them by their weights, %g : %g.",
		d.roleOf(d.sales).Weight, d.roleOf(d.research).Weight)
	d.sayBars()
	return nil
}

func (d *demo) showLending() error {
	guarantee, err := quota.Parse(string(d.research.team), fmt.Sprint("cpus:", d.slots/2*d.taskCPUs), "")
	if err != nil {
		return err
	}
	if err := d.cluster.Operate(msg.UpdateQuota{Configs: []quota.Config{guarantee}}); err != nil {
		return err
	}
	d.finish(d.research)
	d.borrower.want(d.plenty())
	if err := d.await("preemptible tasks to fill the cluster", d.isFull(d.sales, d.borrower)); err != nil {
		return err
	}
	d.say("\n3. Research is guaranteed %v cpus, but has no work now. Preemptible tasks of sales borrow them.",
		d.roleOf(d.research).Guarantee.Get("cpus"))
	d.sayBars()
	return nil
}

func (d *demo) showTheOwnersReturn() error {
	asked := d.cluster.Now()
	d.research.want(d.plenty())
	if err := d.await("research to get its guarantee", d.isFull(d.sales, d.research)); err != nil {
		return err
	}
	d.say("   Research has work again. Within %g s, %d tasks are preempted, and it has its cpus back.",
		math.Ceil(d.cluster.Now().Sub(asked).Seconds()), d.borrower.preempted)
	d.sayBars()
	return nil
}

func (d *demo) showAFailover() error {
	before, failed := d.runningTasks(), d.cluster.Now()
	d.cluster.Kill("master")
	if err := d.await("the standby to take over", d.allAreConnected); err != nil {
		return err
	}
	after := d.runningTasks()
	if !slices.Equal(before, after) {
		return fmt.Errorf("the failover has changed the running tasks: %d before, and %d now", len(before), len(after))
	}
	d.say("\n4. The master fails. Within %g s a standby has taken over, and all %d tasks still run.",
		math.Ceil(d.cluster.Now().Sub(failed).Seconds()), len(after))
	d.sayBars()
	return nil
}
