package queue

import (
	"cmp"
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// room has the free resources of an agent. An amount is negative if the agent has shrunk below the needs of its jobs.
type room struct {
	free     vec   // unreserved
	reserved []vec // for each of agent.owners
	devices  vec   // the used part of each gpu
}

// part is an amount that a job holds on an agent.
type part struct {
	source int32 // unreserved, onDevice, or 1 + the index in agent.owners
	at     int32 // the resource, or the number of the device
	amount int64
}

const (
	unreserved = 0
	onDevice   = -1 // the amount also has a part of its own, as gpus
)

// of returns the amounts of a source.
func (m *room) of(source int) *vec {
	if source == unreserved {
		return &m.free
	}
	for len(m.reserved) < source {
		m.reserved = append(m.reserved, nil)
	}
	return &m.reserved[source-1]
}

// add adds n times the amounts of o, without its devices.
func (m *room) add(o *room, n int64) {
	m.free.AddTimes(o.free, n)
	for i, v := range o.reserved {
		m.of(i+1).AddTimes(v, n)
	}
}

// copy makes m equal to o.
func (m *room) copy(o *room) {
	m.free, m.devices, m.reserved = append(m.free[:0], o.free...), append(m.devices[:0], o.devices...), m.reserved[:0]
	for _, v := range o.reserved {
		m.reserved = append(m.reserved, slices.Clone(v))
	}
}

// give makes parts free if sign is 1, and takes them if it is -1.
func (m *room) give(parts []part, sign int64) {
	for _, p := range parts {
		if p.source == onDevice {
			m.devices.Add(int(p.at), -sign*p.amount)
		} else {
			m.of(int(p.source)).Add(int(p.at), sign*p.amount)
		}
	}
}

// all returns what is free of resource r, for whichever role.
func (m *room) all(r int) int64 {
	sum := m.free.At(r)
	for _, v := range m.reserved {
		sum += v.At(r)
	}
	return sum
}

// usable returns how much of resource r in m is reserved for t, and how much more t can use. t may be nil.
func (g *agent) usable(m *room, t *team, r int) (reserved, open int64) {
	open = max(m.free.At(r), 0)
	if len(m.reserved) == 0 {
		return 0, open
	}
	for i, v := range m.reserved {
		if t.within(g.owners[i]) {
			reserved += max(v.At(r), 0)
		}
	}
	all := max(m.all(r), 0) // after a change of the reservations, one source can make up for another
	reserved = min(reserved, all)
	return reserved, min(open, all-reserved)
}

// units returns how many members with these needs fit into m, up to most. They belong to t, which may be nil.
func (g *agent) units(m *room, t *team, needs vec, use gpuUse, most int) int {
	for r, need := range needs {
		if need > 0 {
			free := m.free.At(r)
			if len(m.reserved) > 0 { // saves a call
				reserved, open := g.usable(m, t, r)
				free = reserved + open
			}
			most = vector.Often(free, need, most)
			if most == 0 {
				return 0
			}
		}
	}
	if use == noDevices {
		return most
	}
	return min(most, g.deviceUnits(m, needs[gpus]))
}

// unitsOf is units for the members of j.
func (g *agent) unitsOf(m *room, j *job, most int) int {
	return g.units(m, j.leaf, j.needs(), j.class.gpus, j.class.perAgent(most))
}

// deviceUnits returns how often the devices in m have room for this amount: whole devices, or a share of one.
func (g *agent) deviceUnits(m *room, amount int64) int {
	untouched, shares := g.gpus-g.idleOffline(m), 0
	for d, used := range m.devices[:min(len(m.devices), g.gpus)] {
		if used > 0 {
			untouched--
			if used+amount <= whole && !g.isOffline(d) {
				shares += int(uint32(whole-used) / uint32(amount))
			}
		}
	}
	if amount >= whole {
		return untouched / int(amount/whole)
	}
	return shares + min(untouched, maxMembers)*int(whole/uint32(amount))
}

// take takes n members of j from the room of g, reserved resources first, and appends their parts. devices has the
// devices of each member; nil lets take pick them. If reserved is not nil, take uses up its reserved amounts in place of
// those that are free.
func (g *agent) take(parts []part, j *job, n int, devices [][]int, reserved *room) []part {
	m, first := &g.room, len(parts)
	for r, need := range j.needs() {
		left := need * int64(n)
		for t := j.leaf; t != nil && left > 0 && len(g.owners) > 0; t = t.parent {
			if i := slices.Index(g.owners, t); i >= 0 && cmp.Or(reserved, m).reserved[i].At(r) > 0 {
				amount := min(left, cmp.Or(reserved, m).reserved[i][r])
				if reserved != nil {
					reserved.reserved[i][r] -= amount
				}
				parts, left = append(parts, part{int32(i + 1), int32(r), amount}), left-amount
			}
		}
		if left > 0 {
			parts = append(parts, part{unreserved, int32(r), left})
		}
	}
	m.give(parts[first:], -1)
	if j.class.gpus == noDevices {
		return parts
	}
	amount := min(j.needs()[gpus], whole)
	each := int(j.needs()[gpus] / amount)
	for i, d := 0, -1; i < n*each; i++ {
		switch {
		case devices != nil:
			d = devices[i/each][i%each]
		case amount < whole:
			d = g.fullestDevice(amount)
		default:
			d = g.untouchedDevice(d + 1)
		}
		m.devices.Add(d, amount)
		parts = append(parts, part{onDevice, int32(d), amount})
	}
	return parts
}

// untouchedDevice returns the first device from d on that no job uses. For a restored job on an agent that has shrunk,
// this may be a device that the agent has lost.
func (g *agent) untouchedDevice(d int) int {
	for g.room.devices.At(d) > 0 || g.isOffline(d) {
		d++
	}
	return d
}

// fullestDevice returns the fullest device that has room for a share.
func (g *agent) fullestDevice(share int64) int {
	best, most := -1, int64(0)
	for d, used := range g.room.devices[:min(len(g.room.devices), g.gpus)] {
		if used > most && used+share <= whole && !g.isOffline(d) {
			best, most = d, used
		}
	}
	if best < 0 {
		return g.untouchedDevice(0)
	}
	return best
}

// fill returns the average used fraction of the resources of g, from 0 to 1.
func (g *agent) fill() float64 {
	sum, n := 0.0, 0
	for r, total := range g.size.total {
		if total > 0 {
			sum += float64(total-min(max(g.room.all(r), 0), total)) / float64(total)
			n++
		}
	}
	return sum / float64(max(n, 1))
}

// isShortOf reports whether m has too little of resource r for n members of j.
func (g *agent) isShortOf(m *room, j *job, r, n int) bool {
	reserved, open := g.usable(m, j.leaf, r)
	need := j.needs()[r]
	return reserved+open < vector.Times(need, n) || r == gpus && j.class.gpus != noDevices && g.deviceUnits(m, need) < n
}
