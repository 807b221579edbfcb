package simtest_test

import (
	"container/heap"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// Each feature scales alone. But one may turn off the shortcut of another, and then the work of a cycle grows with agents times clients.
// So this cluster has all features at once. With four times the agents and teams, that work would be sixteen times as much.
func TestWorkOfACycleGrowsWithTheCluster(t *testing.T) {
	const factor, mostGrowth = 4, 8
	teams := long.Or(t, 48, 24)

	for name, limit := range map[string]string{"the agents are full": "cpus:16", "limits leave room": "cpus:4.5"} {
		t.Run(name, func(t *testing.T) {
			small := everything(t, teams, limit).countedWork()
			large := everything(t, factor*teams, limit).countedWork()

			for what, count := range large {
				fewPerTeam := uint64(4 * teams) // a lower count is mostly chance
				require.LessOrEqual(t, count, mostGrowth*max(small[what], fewPerTeam), "%s; the small cluster has %d", what, small[what])
			}
		})
	}
}

// everything returns a cluster with two agents for each team. Teams are sub-roles with this limit, and their departments have guarantees.
// One more guarantee is unused. Each agent has an idle reservation, and some have a shared volume, GPUs or a maintenance window. Small and
// large tasks and gangs wait, some with time limits, and some teams send no hints.
func everything(t *testing.T, teams int, limit string) *lab {
	const departments = 4
	teamOf := func(i int) role.Name { return role.Name(fmt.Sprintf("department%d/team%d", i%departments, i%teams)) }

	l := rankedLab(t, offer.Config{}, 0)
	for i := range 2 * teams {
		l.addEquippedAgent(i, teamOf(i))
	}

	l.guarantee("unused", 4)
	for i := range departments {
		l.guarantee(fmt.Sprint("department", i), 4)
	}

	for i := range teams {
		q, err := quota.Parse(string(teamOf(i)), "", limit)
		l.ok(err)
		l.ok(l.a.SetQuota(l.now, []quota.Config{q}, true))

		m := l.joinWithBacklog(i, teamOf(i))
		spec := offer.FrameworkSpec{ID: m.id, Roles: []role.Name{m.role}, Capabilities: offer.GPUResources | offer.SharedResources}
		l.ok(l.a.UpdateFramework(l.now, spec))
		l.hint(m)
	}
	return l
}

// addEquippedAgent adds an agent with reservations that no task of a lab takes.
func (l *lab) addEquippedAgent(number int, owner role.Name) {
	total := resource.MustParse(fmt.Sprintf("cpus:4;mem:20000;ports:[1-9];disk(%s):100;cpus(%[1]s/idle):0.25", owner))
	spec := offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("agent", number)), Total: total}

	switch number % 6 {
	case 0:
		spec.Total = total.Add(sharedVolume(l.t, "data", owner))
	case 1:
		spec.Total = total.Add(resource.MustParse("cpus(absent):4;mem(absent):16384"))
	case 2:
		spec.Window = offer.Window{Start: offer.Time(30 * day), Duration: time.Hour}
	case 3:
		if number%12 == 3 {
			spec.Total = total.Add(resource.MustParse("gpus:1"))
		}
	}
	l.ok(l.a.AddAgent(l.now, spec))
}

func (l *lab) joinWithBacklog(number int, team role.Name) *member {
	small, other := l.jobs(100, 1, day), l.jobs(100, 4, day)

	switch number % 6 {
	case 0:
		return l.joinSilently("", team, small)
	case 1, 2:
		other = l.jobs(100, 2, day)
		other.members = 2
	case 3:
		small.limit = 2 * day
	}
	return l.join("", team, other, small)
}

// countedWork lets the lab settle. It returns the mean counts of the cycles that follow: those of the timer, and those after tasks end.
func (l *lab) countedWork() map[string]uint64 {
	l.run(3 * time.Second)

	before := l.a.Stats()
	work := workPerCycle(l.a, func() {
		for range 3 {
			l.endATask()
			l.run(time.Second)
		}
	})
	after := l.a.Stats()

	return map[string]uint64{
		"visits":       (after.Visits - before.Visits) / (after.Runs - before.Runs),
		"looks":        work.Looks,
		"screened":     work.Screened,
		"searched":     work.Searched,
		"quota checks": work.QuotaChecks,
	}
}

// endATask ends the task that would end next.
func (l *lab) endATask() { heap.Pop(&l.events).(event).do() }
