package queue

import (
	"cmp"
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file sets the weights, the quota and the past use of roles.

// SetWeights sets the weights of roles. Other roles keep their weights. If one weight is invalid, it changes none.
func (q *Queue) SetWeights(now offer.Time, ws ...role.Weight) error {
	next, err := q.weights.Update(ws)
	for _, w := range ws {
		err = cmp.Or(err, role.Bounds{}.Check(w.Role))
	}
	if err == nil && next.Len() > maxTeams {
		err = tooMany(maxTeams, "roles with a weight")
	}
	if err != nil {
		return fmt.Errorf("set weights: %w", err)
	}
	q.change(now)
	q.weights = next
	q.lobby.semaphores.SetWeights(next)
	q.stops.yields.clear()
	for _, w := range ws {
		if t := q.teamOf[w.Role]; t != nil {
			t.weight = next.Of(w.Role)
			q.shareChanged(t)
		}
	}
	return nil
}

// SetQuota sets guarantees and limits of roles. An empty quota.Config removes a role's quota. If one quota is invalid,
// it changes none. Running jobs stay, even if they exceed a new limit.
//
// Unlike a master, the queue accepts any name of a resource, because agents that have it may be added later. So a limit on cpu or memory,
// as Kubernetes names them, has no effect on jobs that need cpus and mem. resource.NearPredefined finds such names; a pool warns of them.
func (q *Queue) SetQuota(now offer.Time, cs ...quota.Config) error {
	var err error
	var list []string
	for _, c := range cs {
		err = cmp.Or(err, q.roomForRole(c.Role))
		for name := range c.Guarantees.All() {
			list = append(list, name)
		}
		for name := range c.Limits.All() {
			list = append(list, name)
		}
	}
	next, invalid := q.quota.Update(cs, quota.Facts{Force: true})
	err = cmp.Or(err, invalid, q.roomForNames(list))
	if err != nil {
		return fmt.Errorf("set quota: %w", err)
	}
	q.change(now)
	q.quota = next
	had := q.guarantees > 0
	for _, c := range cs {
		q.setQuota(q.teamFor(c.Role), c)
	}
	if has := q.guarantees > 0; has != had {
		q.recount()
	}
	for _, c := range cs {
		q.refresh(q.teamOf[c.Role])
		q.ease(q.teamOf[c.Role])
	}
	for _, p := range q.stops.promises {
		q.stops.doubt(p)
	}
	q.stops.yields.clear()
	q.lobby.doubt(anyMayChange)
	q.kept.reconsider()
	return nil
}

func (q *Queue) setQuota(t *team, c quota.Config) {
	if t.guarantee != nil {
		q.guarantees--
	}
	t.guarantee, t.limit = nil, nil
	for name, amount := range c.Guarantees.All() {
		t.guarantee.Add(q.names.Of(name), int64(amount))
	}
	if t.guarantee != nil {
		q.guarantees++
	}
	for name, amount := range c.Limits.All() {
		r := q.names.Of(name)
		for len(t.limit) <= r {
			t.limit = append(t.limit, -1)
		}
		t.limit[r] = int64(amount)
	}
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
