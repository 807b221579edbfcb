package keep

import (
	"cmp"
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file says what the end of a declared service teaches about run times.
//
// Rollouts and crashes end true services too. If their uptime counted as a run time, large jobs would wait for hours beside tasks of
// minutes. But if it never counted, a user could declare ordinary tasks as services, and no job would ever get their room.
// So an end after twelve hours counts for nothing. Earlier ends count only once their successors end too. They then count like those of
// ordinary tasks: if short tasks made the keeper forget them, a large job would lose its kept room before the next end.

// trueService is the uptime that proves a declaration right. It is below a day, for daily rollouts.
const trueService = 12 * time.Hour

// earlyEnds has the services of one user that have ended within trueService.
type earlyEnds struct {
	longest         peak
	first           time.Duration // of the recent ends; services that have started since then are successors
	distrustedUntil time.Duration // because a successor has ended
}

// formerServices has a client's services on one agent, before it last withdrew any. A client withdraws a service to stop it for good.
type formerServices struct {
	sum   *Service // nil: it has withdrawn nothing; read-only
	until time.Duration
}

// noteWithdrawn records where the next list of c declares less than its present one. Each start and end of a service changes that list, so
// this reads only the agents that have lost a service.
func (k *Keeper) noteWithdrawn(c *client, next []Service) {
	for _, was := range c.services {
		for len(next) > 0 && next[0].Agent < was.Agent {
			next = next[1:]
		}
		if len(next) > 0 && next[0].Agent == was.Agent && next[0].Holds.Contains(was.Holds) {
			continue
		}

		agent, exists := k.books.AgentIndex(was.Agent)
		if !exists {
			continue
		}
		if u := k.agents[agent].useOf(c.index); u != nil {
			u.former = formerServices{new(was), k.now()} // a copy, or each use could hold on to a whole list
		}
	}
}

// wasWithdrawn reports whether t is a service that its client no longer declares.
func (k *Keeper) wasWithdrawn(t *Task, u *use) bool {
	return t.startIn(u) <= u.former.until && k.endsService(u.former.sum, t, u)
}

// endsService reports whether more of u is declared than is left without t.
func (k *Keeper) endsService(declared *Service, t *Task, u *use) bool {
	services := k.servicesIn(declared, u)
	left := amount.Less(&u.holds.All, &t.Holds.All)
	return services != nil && !left.Contains(services)
}

// startIn returns when t has started, or else the mean start of u. Unlike runTimeOf, it prefers t, because u may have its successors too.
func (t *Task) startIn(u *use) time.Duration { return cmp.Or(max(t.Started, 0), u.started) }

// noteServiceEnd records the end of a service of c.
func (k *Keeper) noteServiceEnd(c *client, started time.Duration) {
	now := k.now()
	uptime := max(now-started, 0)
	if uptime > trueService {
		return
	}

	r := k.users[c.User]
	ends := &r.earlyEnds
	if k.runTimes.isOutdated(now, ends.longest) {
		ends.first = now
	} else if started >= ends.first {
		ends.distrustedUntil = max(ends.distrustedUntil, plus(now, k.runTimes.lifetimeOf(uptime)))
		k.runTimes.noteEnd(now, uptime)
	}

	ends.longest = k.runTimes.raised(now, ends.longest, uptime)
	k.setUser(c.User, r)
}

// leastAgeOfServices returns the age from which the services of c count as long-running. It is 0, unless its user's services keep ending.
func (k *Keeper) leastAgeOfServices(c *client) time.Duration {
	if ends := k.users[c.User].earlyEnds; k.now() < ends.distrustedUntil {
		return times(3, ends.longest.took)
	}
	return 0
}
