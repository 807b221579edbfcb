package offline

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

const (
	demoColumns = 100
	barColumns  = 40 // for all cpus of the cluster
)

func (d *demo) say(format string, args ...any) {
	fmt.Fprintln(d.out, shorten(fmt.Sprintf(format, args...), demoColumns))
}

// sayAgent prints the amounts, ports and attributes of an agent.
func (d *demo) sayAgent(a msg.AgentInfo) {
	d.say("   %-14s %s", a.Hostname, brief(a.Resources.Filter(func(r resource.Resource) bool { return r.Kind != resource.KindSet })))
	if a.Attributes.Len() > 0 {
		d.say("   %-14s %s", "", a.Attributes)
	}
}

// sayBars prints the cpus of each team.
func (d *demo) sayBars() {
	total := d.cluster.Master().Totals().Get("cpus").Float()
	width := func(cpus resource.Scalar) int { return int(math.Round(barColumns * cpus.Float() / total)) }
	for _, t := range []*tenant{d.web, d.sales, d.research} {
		r := d.roleOf(t)
		all, borrowed := r.Allocated.Get("cpus"), r.Borrowed.Get("cpus")
		bar := strings.Repeat("#", width(all-borrowed)) + strings.Repeat("+", width(all)-width(all-borrowed))
		figure := fmt.Sprintf("%2v cpus", all-borrowed)
		if borrowed > 0 {
			figure += fmt.Sprintf(" + %v borrowed", borrowed)
		}
		d.say("     %-9s |%-*s| %s", t.team, barColumns, bar, figure)
	}
}

func (d *demo) roleOf(t *tenant) offer.RoleReport {
	for _, r := range d.cluster.Master().Roles() {
		if r.Role == t.team {
			return r
		}
	}
	return offer.RoleReport{}
}

// registeredAgents returns the master's agents, in the order of their start.
func (d *demo) registeredAgents() (all []msg.AgentInfo) {
	for _, started := range d.agents {
		for _, a := range d.cluster.Master().Agents() {
			if a.Info.Hostname == started.Hostname {
				all = append(all, a.Info)
			}
		}
	}
	return all
}

// runningTasks returns sorted ids.
func (d *demo) runningTasks() (ids []msg.TaskID) {
	for _, t := range d.cluster.Master().Tasks() {
		if t.State == msg.TaskRunning {
			ids = append(ids, t.ID)
		}
	}
	slices.Sort(ids)
	return ids
}
