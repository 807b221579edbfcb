package client

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/command/runspec"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

var DrainCommand = operatorCommand{name: "drain", args: "AGENT", summary: "take a machine out of use", prints: true,
	help: `Gives an agent no new tasks, and kills the tasks that it runs. AGENT is a host name or an id that proffer agents shows. The agent stays
drained over restarts, until proffer undrain.

With --wait it kills nothing, and names the tasks that it waits for. Services never finish: drain without --wait, or schedule maintenance.`,
	flags: func(f *cli.Flags) func(*operator) error {
		wait := f.Bool("wait", false, "kill no task, and return when all have finished; after an interrupt the agent still gets no new tasks")
		most := f.Duration("max-grace", 0, "longest `DURATION` from SIGTERM to SIGKILL, such as 30s (default: each task's own, which proffer run allows to be 1h)")
		return func(o *operator) error {
			if f.Has("max-grace") && (*most <= 0 || *wait) {
				return cli.Exit(cli.ExitUsage, errors.New("--max-grace wants a duration above 0, and does not go with --wait, which kills no task"))
			}
			a, err := o.findAgent(o.Args[0])
			switch {
			case err != nil:
			case *wait:
				err = o.drainGently(a)
			default:
				err = o.change(msg.DrainAgent{Agent: a.ID, MaxGrace: *most})
			}
			if err != nil {
				return err
			}
			return o.printAgents(a.ID)
		}
	}}.command()

var UndrainCommand = operatorCommand{name: "undrain", args: "AGENT", summary: "put a drained machine back into use", prints: true,
	help: `Gives an agent tasks again after proffer drain. AGENT is a host name or an id that proffer agents shows.`,
	flags: noFlags(func(o *operator) error {
		a, err := o.findAgent(o.Args[0])
		if err == nil {
			err = o.change(msg.ReactivateAgent{Agent: a.ID})
		}
		if isBusy(err) {
			if t, found := o.taskOfLostRun(a.ID); found {
				return fmt.Errorf("the drain cannot end, because the agent has a command of a run that the master has lost, for example in a restore. "+
					"End all such commands of that user and role with: proffer kill %s", t.Framework)
			}
		}
		if err != nil {
			return err
		}
		return o.printAgents(a.ID)
	})}.command()

// taskOfLostRun returns a task on an agent that belongs to no run any more. No scheduler acknowledges its end, so the agent keeps it.
func (o *operator) taskOfLostRun(agent offer.AgentID) (_ taskRow, found bool) {
	state, _ := askMaster[master.StateResult](o, msg.GetState{Only: &msg.TaskFilter{Agent: agent}}) // an error: none is found
	for _, t := range frameworkRows(state.Frameworks) {
		onAgent := func(task master.TaskReport) bool { return task.Framework == t.Framework && task.Agent == agent }
		if slices.ContainsFunc(state.Tasks.Tasks, onAgent) && o.hasLostItsRuns(t) {
			return t, true
		}
	}
	return taskRow{}, false
}

// drainGently stops offers of an agent, and waits until it is empty. It never asks the master to drain: that would kill the tasks which
// the access lists hide from the caller.
func (o *operator) drainGently(a agentRow) error {
	if err := o.change(msg.DeactivateAgent{Agent: a.ID}); err != nil {
		return err
	}

	progress := drainProgress{tell: o.Tell, host: cmp.Or(a.Host, a.short)}
	return o.watch(msg.TaskFilter{Agent: a.ID, Current: true}, func(state master.StateResult) (bool, error) {
		now := preferred(agentRows(state.Agents), func(x agentRow) bool { return x.ID == a.ID })
		tasks := liveTasksOn(a.ID, state)
		switch {
		case len(now) == 0 || now[0].State == agentUnreachable:
			return false, fmt.Errorf("the master has lost agent %s, so it is unknown whether its tasks have finished", a.short)
		case now[0].State == agentActive || now[0].State == agentSick || now[0].State == agentDisconnected:
			return false, fmt.Errorf("agent %s was put back into use meanwhile", a.short)
		case now[0].State == agentDrained && len(tasks) == 0:
			return true, nil
		}

		progress.report(tasks)
		return false, nil
	})
}

// liveTasksOn returns the sorted ids of an agent's tasks, each with its name if that adds something.
func liveTasksOn(agent offer.AgentID, state master.StateResult) (titles []string) {
	for _, t := range state.Tasks.Tasks {
		if t.Agent != agent || t.State.Terminal() {
			continue
		}

		title := string(t.ID)
		if !strings.HasPrefix(title, t.Name) {
			title += " (" + runspec.CutCell(t.Name, 40) + ")"
		}
		titles = append(titles, title)
	}

	slices.Sort(titles)
	return titles
}

// maxAwaited is the most tasks that one line of a drainProgress names.
const maxAwaited = 10

// drainProgress tells the user what a drain waits for. Once the tasks fit into one line it tells each change, so that the last line
// names the tasks that never finish.
type drainProgress struct {
	tell  func(string)
	host  string
	begun bool
	named []string
}

func (p *drainProgress) report(tasks []string) {
	if !p.begun {
		p.begun = true
		p.tell(cli.Printable(p.host + " gets no new tasks; waiting until its tasks have finished"))
		p.tell("services never finish: to move them, drain without --wait, or schedule maintenance")
	}

	tooManyToRepeat := len(tasks) > maxAwaited && p.named != nil
	if len(tasks) == 0 || tooManyToRepeat || slices.Equal(tasks, p.named) {
		return
	}
	p.named = tasks

	list := strings.Join(tasks[:min(len(tasks), maxAwaited)], ", ")
	if more := len(tasks) - maxAwaited; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	p.tell(cli.Printable("waiting for " + list))
}
