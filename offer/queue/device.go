package queue

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
)

// This file takes single gpus out of use.

// offline has the devices of an agent on which no job may start.
type offline struct {
	devices  []int // sorted. It is replaced, and never changed
	withheld int   // how many of them are left out of the agent's amounts; the others still have jobs
}

// SetDeviceActive sets whether jobs may start on one gpu of an agent. device is its number, as in [Start.Devices]. Running jobs
// stay. When they have ended, the device no longer counts for shares and guarantees.
func (q *Queue) SetDeviceActive(now offer.Time, id offer.AgentID, device int, on bool) error {
	check := func(g *agent) error {
		if (device < 0 || device >= g.gpus) && !slices.Contains(g.offline.devices, device) {
			return fmt.Errorf("it has %d gpus, numbered from 0, so there is no device %d: %w", g.gpus, device, offer.ErrSpec)
		}
		return nil
	}
	return q.changeAgent(now, id, "set a device of agent %q active", check, func(g *agent) {
		list := slices.DeleteFunc(slices.Clone(g.offline.devices), func(d int) bool { return d == device })
		if !on {
			list = append(list, device)
			slices.Sort(list)
		}
		q.setOffline(g, list)
		q.resize(g, g.spec.Total)
		q.reviewKeys(g, fewerMayStart|moreMayStart)
	})
}

func (q *Queue) setOffline(g *agent, devices []int) {
	if len(g.offline.devices) > 0 {
		q.withOffline = remove(q.withOffline, g)
	}
	if len(devices) > 0 {
		q.withOffline = append(q.withOffline, g)
	}
	g.offline.devices = devices
}

// idleOffline returns how many devices of g are out of use, and have no job in m.
func (g *agent) idleOffline(m *room) (n int) {
	for _, d := range g.offline.devices {
		if d < g.gpus && m.devices.At(d) == 0 {
			n++
		}
	}
	return n
}

func (g *agent) isOffline(device int) bool {
	return len(g.offline.devices) > 0 && slices.Contains(g.offline.devices, device)
}

// withhold takes the idle devices that are out of use from the amounts of the empty agent, and from their sum.
func (g *agent) withhold(sum vec) {
	g.offline.withheld = g.idleOffline(&g.room)
	left := int64(g.offline.withheld) * whole
	sum[gpus] -= left
	for source := 0; left > 0; source++ {
		amount := min(g.empty.of(source).At(gpus), left)
		g.empty.of(source).Add(gpus, -amount)
		left -= amount
	}
}

// updateOffline corrects the amounts of agents after jobs have come or gone on devices that are out of use.
func (q *Queue) updateOffline() {
	for _, g := range q.withOffline {
		if g.offline.withheld != g.idleOffline(&g.room) {
			q.leave(g)
			q.resize(g, g.spec.Total)
			q.reviewKeys(g, fewerMayStart|moreMayStart)
			q.enter(g)
		}
	}
}
