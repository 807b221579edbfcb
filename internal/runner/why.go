package runner

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/internal/httpclient"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Why returns the reason why commands wait, if only the Scheduler knows it. Pass it to WhyWaiting. Runs are named by their Unique.
func (r *Run) Why() string {
	if first, commands := r.ahead(); first != nil {
		if own, _ := first.counts(); own < commands {
			return fmt.Sprintf("%d of your commands come before it, first those of %s", commands, first.Unique)
		}
		return fmt.Sprintf("your run %s comes before it, with %d waiting", first.Unique, commands)
	}
	open := r.sortedOpen()
	at := slices.IndexFunc(open, func(c *Command) bool { return !c.launched })
	if at < 0 {
		return ""
	}
	why := r.s.Why(open[at].job)
	if other := r.s.jobs[why.Job]; other != nil && other.run != r {
		return "the free resources are kept for your run " + other.run.Unique
	}
	if why.Cause == queue.Maintenance && r.Time > 0 {
		return fmt.Sprintf("with --time %v it would run into planned maintenance", r.Time)
	}
	return ""
}

// ahead counts the waiting commands that would get free room before the commands of r. It also returns the first of their runs.
func (r *Run) ahead() (first *Run, commands int) {
	runs := map[*Run]bool{}
	for _, c := range r.s.jobs {
		runs[c.run] = runs[c.run] || !c.launched
	}
	for _, b := range r.s.backlogs {
		for _, later := range b.later {
			runs[later] = true
		}
	}
	amounts := r.amounts()
	for other, queued := range runs { // the order does not matter for a sum and a maximum
		fits := other.backlog == r.backlog || len(other.attributes()) == 0 && other.Nodes == 0 && other.Port == 0 && other.Needs.PersistentVolumes().IsEmpty() && amounts.Contains(other.amounts())
		if waiting, _ := other.counts(); queued && waiting > 0 && other.Priority > r.Priority && fits {
			commands += waiting
			if first == nil || other.Priority > first.Priority {
				first = other
			}
		}
	}
	return first, commands
}

// Unreachable returns the hosts of the commands whose agents are unreachable, sorted.
func (r *Run) Unreachable() []string {
	hosts := map[string]bool{}
	for _, c := range r.open {
		for _, m := range c.Members {
			if c.launched && !m.Ended && m.Status.State == msg.TaskUnreachable {
				hosts[m.On.Hostname] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(hosts))
}

// amounts returns what one task needs, without volumes.
func (s *Spec) amounts() resource.Quantities {
	return s.memberNeeds().Filter(func(r resource.Resource) bool { return !r.IsPersistentVolume() }).Quantities()
}

// Ask makes an operator's call.
type Ask func(msg.OperatorCall) (master.Result, error)

// WhyWaiting asks the master why a framework cannot start a command. queued is the result of Run.Why, which counts unless the command can
// never start. The reason is "" if the master did not answer.
func WhyWaiting(ask Ask, id offer.FrameworkID, spec *Spec, queued string) (reason string, never bool) {
	unit := spec.amounts()
	byMaster, err := askWhy(ask, id, unit)
	if byMaster.Never && spec.suitsAgentWithGPUs(ask) {
		if lacksGPUCapability(ask, id) { // see Scheduler.widen
			return "it tries the agents without gpus first", false
		}
		byMaster, err = askWhy(ask, id, unit) // the first answer may be older than the capability
	}
	if byMaster.Reason == "" || len(spec.attributes()) > 0 || spec.Nodes > 1 || spec.Port != 0 || !spec.Needs.PersistentVolumes().IsEmpty() {
		reason, never = whyNoAgent(ask, spec, byMaster.Reason != "")
	}
	switch refused, ok := errors.AsType[*mesosv1.StatusError](err); {
	case never:
		return reason, true
	case byMaster.Never:
		return byMaster.Reason, true
	case cmp.Or(queued, reason, byMaster.Reason) != "":
		return cmp.Or(queued, reason, byMaster.Reason), false
	case err == nil || ok && httpclient.Final(refused.Code):
		return fmt.Sprintf("no offer for role %q has had %v so far. The master does not tell you why", spec.Role, unit), false
	}
	return "", false
}

func askWhy(ask Ask, id offer.FrameworkID, unit resource.Quantities) (master.WaitingRow, error) {
	r, err := ask(msg.GetWaiting{Framework: id, Unit: &unit})
	if result, _ := r.(master.WaitingResult); err == nil && len(result.Frameworks) > 0 {
		return result.Frameworks[0], nil
	}
	return master.WaitingRow{}, err
}

func (s *Spec) suitsAgentWithGPUs(ask Ask) bool {
	r, _ := ask(msg.GetAgents{})
	all, _ := r.(master.AgentsResult)
	all.Agents, all.Recovered = slices.DeleteFunc(all.Agents, func(a master.AgentRow) bool { return a.Total.Quantity("gpus") == 0 }), nil
	return len(s.suitableAgents(all)) > 0
}

func lacksGPUCapability(ask Ask, id offer.FrameworkID) bool {
	r, _ := ask(msg.GetFrameworks{})
	all, _ := r.(master.FrameworksResult)
	return slices.ContainsFunc(all.Frameworks, func(f master.FrameworkRow) bool { return f.Info.ID == id && !f.Info.Capabilities.GPUResources })
}

// whyNoAgent returns a reason if too few agents suit the command, or have room. The master's reasons are only about the amounts of one
// task, and about the constraints of a whole framework.
func whyNoAgent(ask Ask, spec *Spec, masterTold bool) (reason string, never bool) {
	r, _ := ask(msg.GetAgents{})
	all, ok := r.(master.AgentsResult)
	if !ok {
		return "", false
	}
	if reason := spec.whyNoImages(all); reason != "" {
		return reason, true
	}
	if reason, never = spec.portReason(all); reason != "" {
		return reason, never
	}
	if !spec.Needs.PersistentVolumes().IsEmpty() {
		if reason, never = volumeReason(all.Agents, spec); never || spec.Nodes <= 1 {
			return reason, never
		}
	}
	anywhere := *spec
	anywhere.On = nil
	suitable := spec.suitableAgents(all)
	never = !slices.ContainsFunc(all.Agents, func(a master.AgentRow) bool { return a.Deactivated })
	switch {
	case len(suitable) > 0 && len(suitable) < spec.Nodes:
		return fmt.Sprintf("it needs %d agents with %v, but can use only %d", spec.Nodes, spec.amounts(), len(suitable)), never
	case len(suitable) > 0:
		return whyBusy(all.Agents, suitable, spec), false
	case never && len(anywhere.suitableAgents(all)) > 0:
		return "no agent that is large enough meets its constraints", true
	case never && !masterTold && len(all.Agents) > 0:
		return fmt.Sprintf("no agent has %v for role %q", spec.amounts(), spec.Role), true
	}
	return "", false
}

// whyBusy returns a reason if too few of the suitable agents have room.
func whyBusy(agents []master.AgentRow, suitable []offer.AgentID, spec *Spec) string {
	slices.Sort(suitable)
	amounts, free, busy := spec.amounts(), 0, ""
	for _, a := range agents {
		switch _, suits := slices.BinarySearch(suitable, a.Info.ID); {
		case !suits:
		case a.Connected && hasRoom(a, spec, amounts):
			free++
		case a.Connected:
			busy = a.Info.Hostname
		}
	}
	switch {
	case free >= max(spec.Nodes, 1):
		return ""
	case spec.Nodes > 1:
		return fmt.Sprintf("it needs %d agents with %v, and %d of the %d that it can use have room now", spec.Nodes, amounts, free, len(suitable))
	case busy == "":
		return "the agents that it can use are not connected"
	case len(suitable) == 1:
		return fmt.Sprintf("it can only use %s, where other tasks leave less than %v", busy, amounts)
	}
	return fmt.Sprintf("other tasks leave less than %v on the %d agents that it can use", amounts, len(suitable))
}

func hasRoom(a master.AgentRow, spec *Spec, amounts resource.Quantities) bool {
	return a.Total.SubSaturating(a.Allocated.Unallocate()).AllocatableTo(spec.Role).ContainsQuantities(amounts)
}

func volumeReason(agents []master.AgentRow, spec *Spec) (reason string, never bool) {
	amounts := spec.amounts()
	for v := range spec.Needs.PersistentVolumes().All() {
		id := v.Disk.Persistence.ID
		find := func(in resource.Resources) resource.Resources {
			return in.Unallocate().AllocatableTo(spec.Role).Filter(func(r resource.Resource) bool { return r.IsPersistentVolume() && r.Disk.Persistence.ID == id })
		}
		var with []master.AgentRow
		for _, a := range agents {
			if !find(a.Total).IsEmpty() {
				with = append(with, a)
			}
		}
		agents = with
		if len(with) == 0 {
			return fmt.Sprintf("no agent shows a volume %q for role %q%s; proffer volume list names the volumes and their roles", id, spec.Role, besideOthers(spec)), true
		}
		if a := with[0]; len(with) == 1 && !find(a.Allocated).NonShared().IsEmpty() {
			return fmt.Sprintf("another task uses the volume %q on %s", id, a.Info.Hostname), false
		}
	}
	if len(agents) != 1 {
		return "", false
	}
	switch a := agents[0]; {
	case !a.Total.AllocatableTo(spec.Role).ContainsQuantities(amounts):
		return fmt.Sprintf("the volume is on %s, which does not have %v for role %q", a.Info.Hostname, amounts, spec.Role), true
	case a.Deactivated || !a.Connected:
		return fmt.Sprintf("the volume is on %s, which takes no tasks now", a.Info.Hostname), false
	case !hasRoom(a, spec, amounts):
		return fmt.Sprintf("the volume is on %s, where other tasks leave less than %v", a.Info.Hostname, amounts), false
	}
	return "", false
}

func besideOthers(spec *Spec) string {
	if spec.Needs.PersistentVolumes().Len() > 1 {
		return " together with the other volumes"
	}
	return ""
}
