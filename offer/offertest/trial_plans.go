package offertest

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/transport/inproc"
)

// Runs over HTTP take real time, so there are few of them, and random faults would leave much untried. So the first runs play plans.
// Together the plans have every kind of fault, and they aim at an agent that has a task.
const (
	plannedRuns = 4
	planLead    = 30 * time.Second // before the first fault: the scheduler launches its tasks
)

// planFaults returns the plan of the run's seed. In each plan only one fault takes the tasks from the agent, and the faults that need
// these tasks come before it.
func (r *trial) planFaults() inproc.Schedule {
	agent, master, scheduler := r.c.agents[0].name, cmp.Or(r.c.Leader(), r.c.masters[0]), r.conducts[0].home
	for _, k := range r.conducts {
		live := k.liveTasks()
		if len(live) > 0 {
			agent, scheduler = live[slices.Min(slices.Collect(maps.Keys(live)))], k.home
			break
		}
	}
	const s = time.Second
	plans := [plannedRuns]inproc.Schedule{
		{ // tasks are lost, and return
			{At: 30 * s, Kind: inproc.Slow, A: scheduler, B: master, By: 2 * s, For: 20 * s},
			{At: 60 * s, Kind: inproc.Cut, A: agent, B: master, For: 240 * s},
		},
		{ // the agent is late, and then tasks fail
			{At: 30 * s, Kind: inproc.Mute, A: master, B: agent, For: 20 * s},
			{At: 90 * s, Kind: inproc.Pause, A: agent, For: 20 * s},
			{At: 150 * s, Kind: inproc.Rescind, Number: 2, For: 120 * s},
			{At: 150 * s, Kind: inproc.KillExecutor, A: agent, Number: 1},
			{At: 280 * s, Kind: inproc.FailTask, Number: 1},
		},
		{ // processes and the machine restart
			{At: 30 * s, Kind: inproc.Stall, A: agent, B: master, For: 20 * s},
			{At: 90 * s, Kind: inproc.Kill, A: agent, For: 10 * s},
			{At: 150 * s, Kind: inproc.Reboot, A: agent, For: 30 * s},
			{At: 270 * s, Kind: inproc.Kill, A: master, For: 10 * s},
		},
		{ // the scheduler is away, and misses the end of its tasks
			{At: 30 * s, Kind: inproc.Break, A: scheduler, B: master},
			{At: 60 * s, Kind: inproc.Cut, A: scheduler, B: master, For: 30 * s},
			{At: 65 * s, Kind: inproc.Destroy, A: agent, For: 5 * s},
			{At: 150 * s, Kind: inproc.Snip, A: scheduler, B: master, Number: 1, For: 90 * s},
			{At: 250 * s, Kind: inproc.Pause, A: master, For: 5 * s},
		},
	}
	if r.cfg.standbys > 0 {
		plans[1] = append(plans[1], inproc.Fault{At: 290 * s, Kind: inproc.Depose})
		plans[3] = append(plans[3], inproc.Fault{At: 290 * s, Kind: inproc.Isolate, For: 20 * s})
	}
	return plans[(r.cfg.seed+plannedRuns-1)%plannedRuns]
}
