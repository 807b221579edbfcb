package keep

import "slices"

// This file makes and ends the claims below limits. quota.go says why they are needed.

// keepBelowLimits keeps room for the largest lacking job below each limit.
func (k *Keeper) keepBelowLimits() {
	if !k.hasQuota() && len(k.quotaClaims) == 0 {
		return
	}
	old, oldIndex := k.quotaClaims, k.quotaIndex
	k.quotaClaims, k.quotaIndex = k.largestBelowLimits()
	changed := len(old) != len(k.quotaClaims)
	for i := range k.quotaClaims {
		q := &k.quotaClaims[i]
		at := oldIndex.placeOf(q.role)
		isNew := at < 0 || old[at].shape != q.shape
		if !isNew {
			*q = old[at]
		} else {
			changed = true
			k.watchClaims()
		}
		q.starving = q.shape.need() == starving
		gap := k.gapBelow(*q)
		if nothingIsIdle := gap >= 1; isNew || nothingIsIdle || gap < q.least-tiny {
			q.least, q.shape.progress = gap, k.now()
		}
	}
	if changed {
		k.cycle.RevisitAll()
	}
}

func (k *Keeper) largestBelowLimits() (list []quotaClaim, index quotaIndex) {
	add := func(s *shape, role int32) {
		if at := index.placeOf(role); at < 0 {
			index.set(role, len(list))
			list = append(list, quotaClaim{shape: s, role: role})
		} else if t := list[at].shape; s.size > t.size && (s.client.Priority >= t.client.Priority || k.fitsGuarantee(s)) {
			list[at].shape = s
		}
	}
	for _, s := range k.withTarget {
		if s.lacking == 0 || !k.mayKeepBelowLimits(s) {
			continue
		}
		for _, role := range s.client.Roles {
			if k.limited.Has(role) {
				add(s, role)
			}
		}
		if !s.avoidsGuarantees && k.othersHaveHeadroom(s.client) {
			add(s, BeyondGuarantees)
		}
	}
	return list, index
}

// mayKeepBelowLimits reports whether s has its turn, or has begun to keep room. Room below a limit idles just like room on an agent.
func (k *Keeper) mayKeepBelowLimits(s *shape) bool {
	if !s.mayClaim() && s.client.awaitedUntil == 0 {
		return false
	}

	// Once the limit has room, the job needs an agent, and so its turn. Otherwise the limit would stay empty in vain.
	stillLacksRoom := func(q quotaClaim) bool { return q.shape == s && k.gapBelow(q) > 0 }
	return s.kept > 0 || k.hasTurn(s) || k.hasQuotaClaimOver(s.client, stillLacksRoom)
}

func (k *Keeper) dropQuotaClaims(s *shape) {
	isOwn := func(q quotaClaim) bool { return q.shape == s }
	if !k.hasQuotaClaimOver(s.client, isOwn) {
		return
	}

	k.quotaClaims = slices.DeleteFunc(k.quotaClaims, isOwn)
	k.quotaIndex = indexByRole(k.quotaClaims)
	k.cycle.RevisitAll()
}
