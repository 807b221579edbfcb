package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/transport/inproc"
)

// planMaintenance gives the agent with this number a window.
func (l *lab) planMaintenance(number int, w offer.Window) {
	info := l.Master().Snapshot().Agents[number].Info
	machines := []msg.MachineID{{Hostname: info.Hostname, IP: info.IP}}
	require.NoError(l.t, l.Operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{{Machines: machines, Window: w}}}))
}

// startsWithin checks that a task of a user starts from now on within this time.
func (l *lab) startsWithin(user string, wait time.Duration) {
	l.t.Helper()
	l.startsBy(user, l.Now().Sub(inproc.Begin)+wait)
}

// One agent has maintenance that the job would run into. The others have room for it, or would have after their small jobs.
func TestPropertyLargeJobsStartBesideMaintenance(t *testing.T) {
	random := long.Rand(t)
	for i := range long.Or(t, 9, 2) {
		hasBegun := i%3 > 0
		isBusy := i%3 == 2
		members := 2 + random.IntN(2)
		if isBusy && i%2 == 1 {
			members = 1
		}

		t.Run(fmt.Sprintf("%d members, begun %v, busy %v", members, hasBegun, isBusy), func(t *testing.T) {
			l := newLab(t, random.Uint64(), members+1)
			l.join("bob", batch.Config{})

			window := offer.Window{Start: l.Now(), Duration: offer.Endless}
			if !hasBegun {
				window.Start = l.Now().Add(time.Hour)
			}
			l.planMaintenance(random.IntN(members), window)

			if isBusy {
				for i := range 100 * members {
					l.submit("ann", 1, work{cpus: 1, runs: time.Duration(20+i%17) * time.Second})
				}
			}

			job := queue.Job{ID: "large", Role: "bob", Needs: cpus(4), Count: members, Takes: 2 * time.Hour}
			task := msg.TaskInfo{Name: "bob", Data: []byte("2h"), Command: &msg.CommandInfo{Value: "work"}}
			require.NoError(t, l.users["bob"].Submit(job, task))

			if isBusy {
				l.startsWithin("bob", 4*time.Minute)
			} else {
				l.startsWithin("bob", time.Second)
			}
		})
	}
}

func TestAGangStartsWhenMaintenanceIsOver(t *testing.T) {
	l := newLab(t, 1, 3)
	l.planMaintenance(0, offer.Window{Start: l.Now(), Duration: 3 * time.Minute})
	l.submit("ann", 1, work{cpus: 4, runs: time.Hour, limit: time.Hour})
	l.submit("bob", 1, work{cpus: 4, agents: 2, runs: time.Hour})
	l.startsWithin("bob", 3*time.Minute)
}
