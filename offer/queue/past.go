package queue

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// This file has fairness over time. Every product is converted to float64 before it is added to anything. That
// conversion forbids fused operations, so all processors compute the same bits.

// PastUse is the mean share that a role has had, without its weight. See [Config.HalfLife].
type PastUse struct {
	Role  role.Name `json:"role"`
	Share float64   `json:"share"` // 1: the role always had the whole cluster
}

// past has the past use of a team. In a queue with many roles, the mean counts only as of the end of each tick, so that
// their order need not be computed anew for every call.
type past struct {
	counted float64    // the mean by which the team is ordered
	mean    float64    // at the beginning of the tick
	sum     float64    // share × nanoseconds in this tick,
	at      offer.Time // until this time
	rate    float64    // the share since then
	stale   bool       // rate is outdated; in the root: all rates are
}

const (
	ticksPerHalfLife = 256
	keptPerTick      = 0.9972960560854701 // 2^(-1/256)
	forgotten        = 1e-15              // less than any start adds to a mean
	fewTeams         = 64
)

func (q *Queue) tick() offer.Time { return max(offer.Time(q.cfg.HalfLife/ticksPerHalfLife), 1) }

// useChanged records that the running jobs of a leaf have changed.
func (q *Queue) useChanged(leaf *team) {
	if q.cfg.HalfLife == 0 {
		return
	}
	for t := leaf; t != q.root && !t.past.stale; t = t.parent {
		t.past.stale, q.changedUse = true, append(q.changedUse, t)
	}
}

// remember accounts for the time from q.now to now.
func (q *Queue) remember(now offer.Time) {
	if q.cfg.HalfLife == 0 {
		return
	}
	list := q.changedUse
	if q.root.past.stale {
		list, q.root.past.stale = q.teams, false
	}
	for _, t := range list {
		t.past = q.currentPast(t, true)
	}
	q.changedUse = q.changedUse[:0]
	if tick := q.tick(); now/tick > q.now/tick {
		for _, t := range q.teams {
			t.past.advance(now, tick)
		}
		q.reorder = true
	}
	if len(q.teams) <= fewTeams {
		for _, t := range q.teams {
			t.past.counted = t.past.meanAt(now, q.tick())
		}
		q.reorder = true
	}
}

// currentPast returns the past of t at q.now, with its present rate.
func (q *Queue) currentPast(t *team, stale bool) past {
	p := t.past
	p.sumUntil(q.now)
	p.stale = false
	if stale {
		q.scratch = t.held(q.scratch)
		p.rate = q.shareOf(q.scratch)
	}
	return p
}

func (p *past) sumUntil(at offer.Time) {
	p.sum += float64(p.rate * float64(at-p.at))
	p.at = at
}

// advance closes all ticks that end until now.
func (p *past) advance(now, tick offer.Time) {
	ticks := now/tick - p.at/tick
	if ticks <= 0 {
		return
	}
	p.sumUntil((p.at/tick + 1) * tick)
	p.mean = float64(p.mean*keptPerTick) + float64(p.sum/float64(tick)*(1-keptPerTick))
	gap := p.mean - p.rate
	for kept, n := keptPerTick, ticks-1; n > 0; kept, n = kept*kept, n>>1 {
		if n&1 == 1 {
			gap = float64(gap * kept)
		}
	}
	p.mean = p.rate + gap
	if p.rate == 0 && p.mean < forgotten {
		p.mean = 0
	}
	p.counted, p.sum, p.at = p.mean, 0, now/tick*tick
}

// pastAt returns the mean share of t until now, which is not before q.now.
func (q *Queue) pastAt(t *team, now offer.Time) float64 {
	if q.cfg.HalfLife == 0 {
		return 0
	}
	return q.currentPast(t, t.past.stale || q.root.past.stale).meanAt(now, q.tick())
}

func (p past) meanAt(now, tick offer.Time) float64 {
	p.advance(now, tick)
	p.sumUntil(now)
	more := p.sum - float64(p.mean*float64(now%tick))
	return p.mean + float64(more/float64(tick)*(1-keptPerTick))
}

// PastUse returns the past use of all roles that have some, sorted by role. A role's use includes that of the roles
// below it. Store it, and give it to SetPastUse of the next queue. It changes nothing.
func (q *Queue) PastUse(now offer.Time) []PastUse {
	teams := slices.DeleteFunc(slices.Clone(q.teams), func(t *team) bool { return t.isLeaf })
	slices.SortFunc(teams, compareNames)
	var list []PastUse
	for _, t := range teams {
		if share := q.pastAt(t, max(now, q.now)); share > 0 {
			list = append(list, PastUse{t.name, share})
		}
	}
	return list
}

// SetPastUse replaces the past use of roles, as of now. Other roles keep theirs. If one element is invalid, it changes
// none. It needs Config.HalfLife.
func (q *Queue) SetPastUse(now offer.Time, list ...PastUse) error {
	seen := map[role.Name]bool{}
	for _, u := range list {
		err := q.roomForRole(u.Role)
		switch {
		case q.cfg.HalfLife == 0:
			err = fmt.Errorf("set Config.HalfLife first: %w", ErrConfig)
		case !(u.Share >= 0 && u.Share <= maxShare):
			err = fmt.Errorf("the share is %v; it must be a finite number, 0 or more: %w", u.Share, ErrConfig)
		case seen[u.Role]:
			err = role.ErrDuplicate
		}
		seen[u.Role] = true
		if err != nil {
			return fmt.Errorf("set past use of role %q: %w", u.Role, err)
		}
	}
	q.change(now)
	for _, u := range list {
		q.setPast(q.teamFor(u.Role), u.Share)
	}
	for _, u := range list {
		q.inferOwnPast(q.teamOf[u.Role])
	}
	return nil
}

func (q *Queue) setPast(t *team, share float64) {
	t.past.counted, t.past.mean, t.past.sum, t.past.at = share, share, float64(share*float64(q.now%q.tick())), q.now
	q.shareChanged(t)
}

// inferOwnPast gives the leaf of t the part of its past that the sub-roles do not explain.
func (q *Queue) inferOwnPast(t *team) {
	if q.cfg.HalfLife == 0 || t.leaf == nil {
		return
	}
	own := q.pastAt(t, q.now)
	for _, k := range t.kids {
		if !k.isLeaf {
			own -= q.pastAt(k, q.now)
		}
	}
	q.setPast(t.leaf, max(own, 0))
}
