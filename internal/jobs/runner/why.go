package runner

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Why returns the reason why commands wait, if only the Scheduler knows it. Pass it to WhyWaiting. Runs are named by their Unique.
func (r *Run) Why() string {
	if errors.Is(r.refusal, queue.ErrTooMany) {
		return "your runs in this role name too many different resources, volumes and ports together; it starts when others have ended"
	} else if r.refusal != nil {
		return r.refusal.Error()
	}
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
	if left := open[at].leaveUntil.Sub(r.s.now()); open[at].leaving && left > 0 {
		return fmt.Sprintf("it avoids the agent of its last attempt, and waits up to %v more for another agent", (left + time.Second - 1).Truncate(time.Second))
	}
	why := r.s.Why(open[at].job)
	if other := r.s.jobs[why.Job]; other != nil && other.run != r {
		return "the free resources are kept for your run " + other.run.Unique
	}
	if why.Cause == queue.Maintenance && r.Time > 0 && r.Grace > time.Second {
		return fmt.Sprintf("with --time %v and --grace %v it would run into planned maintenance", r.Time, r.Grace)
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
		fits := other.backlog == r.backlog || len(other.attributes()) == 0 && other.Nodes == 0 && other.Port == 0 &&
			other.Needs.PersistentVolumes().IsEmpty() && amounts.Contains(other.amounts())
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
	choosy := len(spec.attributes()) > 0 || spec.Nodes > 1 || spec.Port != 0 || !spec.Needs.PersistentVolumes().IsEmpty()
	unhinted := byMaster.Count == 0 && !byMaster.Never // then the master has not looked at its agents
	if choosy || unhinted {
		if all, ok := askAgents(ask); ok {
			reason, never = spec.whyNoAgent(all, byMaster.Never)
			share := shareInReason.FindString(byMaster.Reason)
			byMaster.Reason = strings.TrimSuffix(byMaster.Reason, share)
			byMaster.Reason = spec.withoutOtherAgents(byMaster, all) + share
			if reason != "" && !never && spec.hasEnoughWorkingAgents(all) {
				reason += share
			}
			if over := spec.whyOverLimit(ask, all); over != "" && !never && !byMaster.Never {
				reason, never = over, true
			}
		}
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

// shareInReason matches the end of the master's reason: the user's fair share and use, the kept room, a sibling's holdings, and an
// unmet guarantee.
var shareInReason = regexp.MustCompile(`\. (It is due|Its user is due|Others come first,|The guarantee of) .*`)

// hasEnoughWorkingAgents reports whether the command could start if other tasks ended.
func (s *Spec) hasEnoughWorkingAgents(all master.AgentsResult) bool {
	working := slices.DeleteFunc(slices.Clone(all.Agents), func(a master.AgentRow) bool { return !takesTasks(a) })
	return len(s.suitableAgents(master.AgentsResult{Agents: working})) >= max(s.Nodes, 1)
}

// WhyNever returns a reason if the commands could not start even in an idle cluster. It needs no framework.
func WhyNever(ask Ask, spec *Spec) string {
	all, ok := askAgents(ask)
	if !ok {
		return ""
	}
	if reason, never := spec.whyNoAgent(all, false); never {
		return reason
	}
	return spec.whyOverLimit(ask, all)
}

func askAgents(ask Ask) (master.AgentsResult, bool) {
	r, _ := ask(msg.GetAgents{})
	all, ok := r.(master.AgentsResult)
	return all, ok
}

// whyOverLimit returns a reason if one command needs more than a limit of its role. Reservations may exceed a limit.
func (s *Spec) whyOverLimit(ask Ask, all master.AgentsResult) string {
	r, _ := ask(msg.GetQuota{})
	quota, _ := r.(master.QuotaResult)
	for _, c := range quota.Configs {
		if !s.Role.IsWithin(c.Role) {
			continue
		}
		for name, limit := range c.Limits.All() {
			need, reserved := s.amounts().Get(name)*resource.Scalar(max(s.Nodes, 1)), resource.Scalar(0)
			for i := 0; need > limit && i < len(all.Agents); i++ {
				reserved += all.Agents[i].Total.AllocatableTo(s.Role).Reserved().Quantity(name)
			}
			if need > limit+reserved && len(all.Recovered)+len(all.Unreachable) == 0 {
				return fmt.Sprintf("it needs %s:%v, and role %q has a limit of %s:%v", name, need, c.Role, name, limit)
			}
		}
	}
	return ""
}

// withoutOtherAgents returns the master's reason, unless that is only about agents that the commands cannot use. The master knows their
// amounts, but not their attributes, ports and volumes.
func (s *Spec) withoutOtherAgents(w master.WaitingRow, all master.AgentsResult) string {
	words := strings.FieldsFunc(w.Reason, func(c rune) bool { return strings.ContainsRune(" ,:", c) })
	suitable, usable, namesOther := s.suitableAgents(withoutDrains(all)), "", false
	slices.Sort(suitable)
	for _, a := range all.Agents {
		_, suits := slices.BinarySearch(suitable, a.Info.ID)
		switch named := slices.Contains(words, a.Info.Hostname); {
		case suits && named:
			return w.Reason
		case suits && takesTasks(a) && s.fitsInto(a, s.amounts()):
			usable = a.Info.Hostname
		case named:
			namesOther = true
		}
	}
	if namesOther && usable != "" && !w.Never {
		return usable + " has room for it, but other work comes first"
	}
	return w.Reason
}

// withoutDrains returns the agents as they will be when they are back.
func withoutDrains(all master.AgentsResult) master.AgentsResult {
	all.Agents = slices.Clone(all.Agents)
	for i := range all.Agents {
		all.Agents[i].Deactivated, all.Agents[i].Drain = false, nil
	}
	return all
}

func askWhy(ask Ask, id offer.FrameworkID, unit resource.Quantities) (master.WaitingRow, error) {
	r, err := ask(msg.GetWaiting{Framework: id, Unit: &unit})
	if result, _ := r.(master.WaitingResult); err == nil && len(result.Frameworks) > 0 {
		return result.Frameworks[0], nil
	}
	return master.WaitingRow{}, err
}

func (s *Spec) suitsAgentWithGPUs(ask Ask) bool {
	all, _ := askAgents(ask)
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
func (s *Spec) whyNoAgent(all master.AgentsResult, masterSaysNever bool) (reason string, never bool) {
	if reason := s.whyNoImages(all); reason != "" {
		return reason, true
	}
	if reason, never = s.portReason(all); reason != "" {
		return reason, never
	}
	if !s.Needs.PersistentVolumes().IsEmpty() {
		if reason, never = volumeReason(all.Agents, s); never || s.Nodes <= 1 && (reason != "" || len(s.On) == 0) {
			return reason, never
		}
	}
	anywhere := *s
	anywhere.On = nil
	need, undrained := max(s.Nodes, 1), withoutDrains(all)
	suitable, possible := s.suitableAgents(all), s.suitableAgents(undrained)
	switch {
	case len(suitable) >= need:
		return whyBusy(all.Agents, suitable, s), false
	case len(possible) >= need:
		return s.whyDrained(all.Agents, len(suitable), possible), false
	case len(possible) > 0:
		return fmt.Sprintf("it needs %d agents with %v, but can use only %d", s.Nodes, s.amounts(), len(possible)), true
	case len(anywhere.suitableAgents(undrained)) > 0:
		return "no agent that is large enough meets its constraints", true
	case !masterSaysNever && len(all.Agents) > 0 && len(all.Unreachable) == 0:
		return fmt.Sprintf("no agent is large enough: no agent has %v for role %q", s.amounts(), s.Role), true
	}
	return "", false
}

// whyDrained names the drained ones among the agents that suit the command.
func (s *Spec) whyDrained(agents []master.AgentRow, left int, possible []offer.AgentID) string {
	at := slices.IndexFunc(agents, func(a master.AgentRow) bool {
		return (a.Deactivated || a.Drain != nil) && slices.Contains(possible, a.Info.ID)
	})
	drained := agents[at].Info.Hostname
	if others := len(possible) - left - 1; others > 0 {
		drained += fmt.Sprintf(" and %d more", others)
	}
	if s.Nodes > 1 {
		return fmt.Sprintf("it needs %d agents with %v, but can use only %d, because an operator has drained %s",
			s.Nodes, s.amounts(), left, drained)
	}
	return "it can only use " + drained + ", which an operator has drained"
}

// takesTasks reports whether the master offers an agent that is not drained.
func takesTasks(a master.AgentRow) bool { return a.Connected && a.Health.Sick == "" }

// whyBusy returns a reason if too few of the suitable agents have room.
func whyBusy(agents []master.AgentRow, suitable []offer.AgentID, spec *Spec) string {
	slices.Sort(suitable)
	amounts, free, busy, sick := spec.amounts(), 0, "", ""
	for _, a := range agents {
		switch _, suits := slices.BinarySearch(suitable, a.Info.ID); {
		case !suits:
		case takesTasks(a) && spec.fitsInto(a, amounts):
			free++
		case a.Connected && a.Health.Sick != "":
			sick = fmt.Sprintf("%s takes no tasks now: %s", a.Info.Hostname, a.Trouble)
		case a.Connected:
			busy = a.Info.Hostname
		}
	}
	switch {
	case free >= max(spec.Nodes, 1):
		return ""
	case sick != "" && busy == "":
		return sick
	case spec.Nodes > 1:
		const text = "it needs %d agents with %v, and %d of the %d that it can use have room now; %s"
		return strings.TrimSuffix(fmt.Sprintf(text, spec.Nodes, amounts, free, len(suitable), sick), "; ")
	case busy == "":
		return "the agents that it can use are not connected"
	case len(suitable) == 1:
		return fmt.Sprintf("it can only use %s, where other tasks leave less than %v", busy, amounts)
	}
	return fmt.Sprintf("other tasks leave less than %v on the %d agents that it can use", amounts, len(suitable))
}

func (s *Spec) fitsInto(a master.AgentRow, amounts resource.Quantities) bool {
	return a.Total.SubSaturating(a.Allocated.Unallocate()).AllocatableTo(s.Role).ContainsQuantities(amounts)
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
			return fmt.Sprintf("no agent shows a volume %q for role %q%s; proffer volume list names the volumes and their roles", id, spec.Role,
				besideOthers(spec)), true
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
	case a.Deactivated:
		return fmt.Sprintf("the volume is on %s, which takes no tasks now: an operator has drained it", a.Info.Hostname), false
	case !takesTasks(a):
		return fmt.Sprintf("the volume is on %s, which takes no tasks now", a.Info.Hostname), false
	case !spec.fitsInto(a, amounts):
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
