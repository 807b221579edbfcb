package offertest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// whyMissing says why a task does not run, as the end of a failure.
func (c *Cluster) whyMissing(id msg.TaskID) string {
	if u, told := c.events.lastStatus(id); told {
		return c.events.brief("; its last update was: " + status(u) + c.whyUnreported(u))
	}
	if len(c.clients) == 0 {
		return "; the cluster has no scheduler: add one with Scheduler"
	}
	var b strings.Builder
	for _, cl := range c.clients {
		if e, ended := lastCallback(c.events, func(at msg.Node, _ framework.OnError) bool { return at == cl.node }); ended {
			fmt.Fprintf(&b, "\nthe master has ended the scheduler of %q: %s", cl.name, e.Message)
		}
	}
	s := c.Snapshot()
	for _, f := range s.Master.Frameworks {
		if n := offersOf(s.Master.Offers, f.Info.ID); n > 0 {
			fmt.Fprintf(&b, "\n%q has not answered %d offers: answer each one, and end each Plan with Answer%s", f.Info.Name, n, c.needsLive())
			continue
		}
		if last, any := lastCallback(c.events, func(at msg.Node, x framework.OnOffers) bool { return at == f.Node && len(x.Offers) > 0 }); any {
			o := last.Offers[len(last.Offers)-1]
			fmt.Fprintf(&b, "\n%q was last offered %s of %s; compare the names and amounts with the task and its volumes, and look at the error of Answer",
				f.Info.Name, o.Resources, o.Hostname)
		} else {
			fmt.Fprintf(&b, "\n%q has got no offer", f.Info.Name)
		}
		b.WriteString(c.whyNot(s, f))
	}
	return c.events.brief(b.String())
}

// whyUnreported explains a task that a new master has not heard of yet. u is its last update.
func (c *Cluster) whyUnreported(u msg.TaskStatus) string {
	s := c.Snapshot()
	runs := slices.ContainsFunc(s.Agents, func(a AgentState) bool { return a.Runs && a.ID == u.Agent })
	known := slices.ContainsFunc(s.Master.Agents, func(a master.AgentReport) bool { return a.Info.ID == u.Agent })
	if u.State.Terminal() || !runs || known {
		return ""
	}
	return "; its agent has not registered with this master yet: heal any partition, and call Advance"
}

// whyUnfinished says how a simulated task finishes. It returns "" for other tasks.
func (c *Cluster) whyUnfinished(id msg.TaskID) string {
	if !slices.ContainsFunc(c.playedTasks(), func(t *Task) bool { return t.Info.ID == id }) {
		return ""
	}
	return "; it is simulated: call Finish, or use WithTasks(RunFor(…)) and Advance"
}

// agentsPerGate is how many agents a failure names for one reason.
const agentsPerGate = 3

// whyNot explains why a framework gets no offers, or too little, and what to change.
func (c *Cluster) whyNot(s Snapshot, f master.FrameworkReport) string {
	if len(f.Info.Roles) == 0 {
		return `; it has no roles: set FrameworkInfo.Roles, for example to "*"`
	}
	var lines, advice []string
	c.engine.master(func(m *master.Machine) {
		seen := map[offer.Gate]int{}
		for i, a := range s.Master.Agents {
			for _, r := range f.Info.Roles {
				v := m.Explain(f.Info.ID, r, a.Info.ID)
				if seen[v.Gate]++; seen[v.Gate] <= agentsPerGate*len(f.Info.Roles) {
					lines = append(lines, fmt.Sprintf("%s for %s: %s", a.Node, r, v))
				}
				advice = append(advice, cures[v.Gate])
				advice = append(advice, hiddenResources(s.Books[i].Total.AllocatableTo(r), f.Info.Capabilities)...)
			}
		}
		if more := len(s.Master.Agents)*len(f.Info.Roles) - len(lines); more > 0 {
			lines = append(lines, fmt.Sprintf("and %d more for the same reasons", more))
		}
	})
	for _, line := range append(advice, c.quotaAgainst(f.Info.Roles)...) {
		if line != "" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return "; no agent is registered"
	}
	return c.events.brief("\n" + strings.Join(lines, "\n"))
}

// cures says what a test can do about a gate. hiddenResources and quotaAgainst cover the gates that may also withhold a part of an offer.
var cures = map[offer.Gate]string{
	0:                     "the next offer takes time: call Advance",
	offer.GateNotListed:   "only a connected framework gets offers, and after Suppress it must call Revive",
	offer.GateConstraints: "change FrameworkInfo.Constraints, or give agents attributes with WithAgent",
	offer.GateNothingFree: "end other tasks, or add resources with WithAgents",
	offer.GateTooLittle:   "end other tasks, or add resources with WithAgents",
	offer.GateScarce:      "set FrameworkInfo.Capabilities.GPUResources, even if the tasks need no gpus",
	offer.GateRegion:      "set FrameworkInfo.Capabilities.RegionAware",
	offer.GateRefused:     "declined resources come again after RefuseFor: call Advance, or Revive",
	offer.GateBackoff:     "declined resources come again after RefuseFor: call Advance, or Revive",
	offer.GateHint:        "call SetHint with the tasks that wait",
	offer.GateHeld:        "the next offer takes time: call Advance",
}

// hiddenResources names the capabilities that a framework lacks for a part of total.
func hiddenResources(total resource.Resources, has msg.Capabilities) (lines []string) {
	for e := range total.All() {
		if e.Shared && !has.SharedResources {
			lines = append(lines, "to be offered shared volumes, set FrameworkInfo.Capabilities.SharedResources")
		}
		if e.Revocable && !has.RevocableResources {
			lines = append(lines, "to be offered revocable resources, set FrameworkInfo.Capabilities.RevocableResources")
		}
		if len(e.Reservations) > 1 && !has.ReservationRefinement {
			lines = append(lines, "to be offered refined reservations, set FrameworkInfo.Capabilities.ReservationRefinement")
		}
	}
	return lines
}

// quotaAgainst names the limits of these roles, and the guarantees of others.
func (c *Cluster) quotaAgainst(roles []role.Name) (lines []string) {
	answer, _ := c.Ask(msg.GetQuota{}) // without an answer there is less advice
	set, _ := answer.(master.QuotaResult)
	for _, q := range set.Configs {
		own := slices.ContainsFunc(roles, func(r role.Name) bool { return r == q.Role || r.IsStrictSubroleOf(q.Role) })
		switch {
		case own && !q.Limits.IsEmpty():
			lines = append(lines, fmt.Sprintf("role %q has the limit %s: for more, raise it with msg.UpdateQuota", q.Role, q.Limits))
		case !own && !q.Guarantees.IsEmpty():
			lines = append(lines, fmt.Sprintf("the guarantee of role %q keeps %s from other roles, even if it is idle: lower it, or add agents", q.Role, q.Guarantees))
		}
	}
	return lines
}

// lastStatus returns the latest update of a task that a scheduler has got.
func (e *events) lastStatus(id msg.TaskID) (msg.TaskStatus, bool) {
	x, found := lastCallback(e, func(_ msg.Node, x framework.OnStatus) bool { return x.Status.Task == id })
	return x.Status, found
}

// lastCallback returns the latest callback of a scheduler that matches.
func lastCallback[C framework.Callback](e *events, matches func(at msg.Node, call C) bool) (none C, found bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, x := range slices.Backward(e.list) {
		made, _ := x.what.(callback)
		if call, ok := made.call.(C); ok && matches(x.node, call) {
			return call, true
		}
	}
	return none, false
}
