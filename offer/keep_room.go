package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
	"github.com/proffer-go/proffer/resource"
)

// This file is the part of Rules.KeepWhole for limits. Small tasks can fill the limit of a role as they can fill an agent. So if the
// limit has no room for a hinted task now, the room that ending tasks leave is kept for it. The exceptions and times are those for
// agents. A role keeps room for one client at a time.

// keptRoom says that the room below the limit of role is kept for client.
type keptRoom struct {
	client *client
	role   *node
	since  Time
}

// keepRoom ends a run: it gives up room that has served its purpose, and keeps other room.
func (a *Allocator) keepRoom() {
	if a.dropRoom(func(k keptRoom) bool {
		c := k.client
		served := slices.ContainsFunc(c.offers, func(o *offer) bool { return o.run == a.figures.Runs })
		return served || a.fullLimit(c) != k.role && c.keep.agent == nil // it may still wait for its agent
	}) {
		for _, g := range a.run.list {
			a.run.again.Add(g.index)
		}
	}
	if a.quota.Count == 0 || a.uncorrected() {
		return
	}
	starves := func(c *client) *node {
		if !c.listed() || c.keep.not > a.now || a.waits(c) <= 0 {
			return nil
		}
		n := a.fullLimit(c)
		if slices.ContainsFunc(a.keeping.rooms, func(k keptRoom) bool { return k.role == n || k.client == c }) {
			return nil
		}
		return n
	}
	who := next.Who{Run: a.figures.Runs}
	for _, c := range a.keeping.hinted {
		if starves(c) != nil {
			who.Only[0].Add(c.index)
		}
	}
	if who.Only[0] == nil {
		return
	}
	a.order.Ask(&who, func(i int32) bool {
		c := a.clients.list[i]
		if n := starves(c); n != nil && slices.ContainsFunc(a.agents.list, func(g *agent) bool { return g != nil && a.fitsWhole(c, g) }) {
			a.keeping.rooms = append(a.keeping.rooms, keptRoom{c, n, a.now})
		}
		return true
	})
}

// dropRoom stops keeping the rooms that over selects, and reports whether there were any.
func (a *Allocator) dropRoom(over func(keptRoom) bool) bool {
	before := len(a.keeping.rooms)
	a.keeping.rooms = slices.DeleteFunc(a.keeping.rooms, over)
	return len(a.keeping.rooms) < before
}

// reviewRoom stops keeping room for c if it no longer waits.
func (a *Allocator) reviewRoom(c *client) {
	if a.dropRoom(func(k keptRoom) bool { return k.client == c && (!c.listed() || c.hint == nil || a.waits(c) <= 0) }) {
		a.changed(everyAgent)
	}
}

// nextEndOfRoom returns when the time of the oldest kept room is over.
func (a *Allocator) nextEndOfRoom() (Time, bool) {
	if len(a.keeping.rooms) == 0 {
		return 0, false
	}
	return a.keeping.rooms[0].since.Add(a.rules.KeepWhole), true
}

// endRooms stops keeping room after its time. The client then gets none for as long again.
func (a *Allocator) endRooms() {
	for end, any := a.nextEndOfRoom(); any && end <= a.now; end, any = a.nextEndOfRoom() {
		a.keeping.rooms[0].client.keep.not = a.now.Add(a.rules.KeepWhole)
		a.keeping.rooms = slices.Delete(a.keeping.rooms, 0, 1)
		a.changed(everyAgent)
	}
}

// fullLimit returns the highest role whose limit has no room for a unit of c now. It returns nil if all have room, or if one never
// will.
func (a *Allocator) fullLimit(c *client) (full *node) {
	for n := c.role; n != nil; n = n.parent {
		config, _ := a.set.quota.Get(n.name)
		for name, most := range config.Limits.All() {
			need := c.hint.Unit.Get(name)
			if need > most {
				return nil
			}
			if i, known := a.sizes.Find(name); known && need > 0 && a.quota.Account(n.index, i).Room < int64(need) {
				full = n
			}
		}
	}
	return full
}

// keptRoomOver returns the first kept room that c must leave free. A client gives way only to rooms that are older than its own, so
// two clients never wait for each other.
func (a *Allocator) keptRoomOver(c *client) *keptRoom {
	for i, k := range a.keeping.rooms {
		if k.client == c {
			break
		}
		if c.role.name.IsWithin(k.role.name) && !a.isPoorer(c, k.client) {
			return &a.keeping.rooms[i]
		}
	}
	return nil
}

// leaveRoom checks gate 13 for limits. It removes the resources that would take room which is kept for another client.
func (a *Allocator) leaveRoom(c *client, g *agent, v *verdict) {
	k := a.keptRoomOver(c)
	if k == nil || a.isGuaranteedBeside(c, k.client, v) {
		return
	}
	config, _ := a.set.quota.Get(k.role.name)
	rest := v.Res.Filter(func(e resource.Resource) bool {
		_, limited := config.Limits.Get(e.Name)
		return !limited || !amount.Rationed(e) || k.client.hint.Unit.Get(e.Name) == 0
	})
	if v.cutTo(a.sizes.Bundle(rest)); !a.passesMinimum(c, g, v.Bundle) {
		v.gate = GateKept
	}
}
