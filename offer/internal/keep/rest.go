package keep

import (
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/resource"
)

// restTime is how long a client may take to learn of the end of a task, and to ask for the next one.
const restTime = 100 * time.Millisecond

// A Rest is room that a task has just left. It waits for the next hint of the task's client.
type Rest struct {
	Client int32
	Room   resource.Quantities

	agent int32
	until time.Duration
}

type rests struct {
	on    map[int32][]Rest // by agent
	count map[int32]int    // by client
	ends  []Rest           // the oldest first; some have ended early
}

func newRests() rests { return rests{on: map[int32][]Rest{}, count: map[int32]int{}} }

func (rs *rests) clone() rests {
	c := rests{maps.Clone(rs.on), maps.Clone(rs.count), slices.Clone(rs.ends)}
	for g, list := range c.on { // any order: each is copied alone
		c.on[g] = slices.Clone(list)
	}
	return c
}

// drop ends the rests on agent g that over selects, and reports whether there were any.
func (rs *rests) drop(g int32, over func(Rest) bool) bool {
	before := len(rs.on[g])
	left := slices.DeleteFunc(rs.on[g], func(x Rest) bool {
		if !over(x) {
			return false
		}
		if rs.count[x.Client]--; rs.count[x.Client] == 0 {
			delete(rs.count, x.Client)
		}
		return true
	})
	rs.on[g] = left
	if len(left) == 0 {
		delete(rs.on, g)
	}
	return len(left) < before
}

func (rs *rests) expire(now time.Duration, rested func(g int32)) {
	for ; len(rs.ends) > 0 && rs.ends[0].until <= now; rs.ends = rs.ends[1:] {
		if g := rs.ends[0].agent; rs.drop(g, func(x Rest) bool { return x.until <= now }) {
			rested(g)
		}
	}
}

// forget empties the rests of client c. They still end at their time, so that their agents are visited.
func (rs *rests) forget(c int32) {
	for i := 0; rs.count[c] > 0 && i < len(rs.ends); i++ {
		for at, x := range rs.on[rs.ends[i].agent] {
			if x.Client == c {
				rs.on[x.agent][at].Room = resource.Quantities{}
			}
		}
	}
}

// Rest lets room on agent g rest for client c.
func (b *Book) Rest(now time.Duration, c, g int32, room resource.Quantities) {
	x, rs := Rest{c, room, g, now + min(restTime, b.longest)}, &b.rests
	rs.on[g], rs.ends = append(rs.on[g], x), append(rs.ends, x)
	rs.count[c]++
}

// RestsOn returns the rests on agent g; read-only. The client of a rest without room no longer exists.
func (b *Book) RestsOn(g int32) []Rest { return b.rests.on[g] }

// Resting returns the number of rests of client c.
func (b *Book) Resting(c int32) int { return b.rests.count[c] }

// Wake ends the rests of client c on agent g that an offer of got has used.
func (b *Book) Wake(c, g int32, got resource.Quantities) {
	b.rests.drop(g, func(x Rest) bool {
		used := x.Client == c && got.Contains(x.Room)
		if used {
			got = got.Sub(x.Room)
		}
		return used
	})
}

// ForgetAgent ends the rests on agent g.
func (b *Book) ForgetAgent(g int32) { b.rests.drop(g, func(Rest) bool { return true }) }

// ForgetClient empties the rests of client c.
func (b *Book) ForgetClient(c int32) { b.rests.forget(c) }

// NextRestEnd returns when EndRests has something to do.
func (b *Book) NextRestEnd() (time.Duration, bool) {
	if len(b.rests.ends) == 0 {
		return 0, false
	}
	return b.rests.ends[0].until, true
}

// EndRests ends rests after their time, and calls rested for their agents.
func (b *Book) EndRests(now time.Duration, rested func(g int32)) { b.rests.expire(now, rested) }
