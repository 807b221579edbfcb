package keep

import (
	"errors"
	"fmt"
	"iter"
	"slices"
)

// This file finds the claims below the limits of one client. Each limited role can have a claim, and a cycle asks about each client on each
// agent, so a search of all claims would make its cost cubic.

// quotaIndex has, for each role, the place of its claim in a list plus one. A role without a claim has 0, or no entry.
type quotaIndex []int32

func indexByRole(claims []quotaClaim) (index quotaIndex) {
	for place, q := range claims {
		index.set(q.role, place)
	}
	return index
}

// placeOf returns -1 for a role without a claim.
func (x quotaIndex) placeOf(role int32) int {
	if int(role) >= len(x) {
		return -1
	}
	return int(x[role]) - 1
}

func (x *quotaIndex) set(role int32, place int) {
	if missing := int(role) + 1 - len(*x); missing > 0 {
		*x = append(*x, make([]int32, missing)...)
	}
	(*x)[role] = int32(place + 1)
}

// quotaClaimsOver yields the claims whose limits count for c. They include its own. They come in the order of Keeper.quotaClaims, which
// decides whose claim is named as the cause of a cut.
func (k *Keeper) quotaClaimsOver(c *client) iter.Seq[quotaClaim] {
	return func(yield func(quotaClaim) bool) {
		for place := k.nextQuotaClaim(c, -1); place < len(k.quotaClaims); place = k.nextQuotaClaim(c, place) {
			if !yield(k.quotaClaims[place]) {
				return
			}
		}
	}
}

// nextQuotaClaim returns the first place after the given one whose limit counts for c, or the end of the list.
func (k *Keeper) nextQuotaClaim(c *client, after int) int {
	next := len(k.quotaClaims)
	if place := k.quotaIndex.placeOf(BeyondGuarantees); place > after {
		next = place
	}

	for _, role := range c.Roles {
		if place := k.quotaIndex.placeOf(role); place > after {
			next = min(next, place)
		}
	}
	return next
}

// hasQuotaClaimOver reports whether a claim whose limit counts for c passes a test.
func (k *Keeper) hasQuotaClaimOver(c *client, test func(quotaClaim) bool) bool {
	for q := range k.quotaClaimsOver(c) {
		if test(q) {
			return true
		}
	}
	return false
}

// checkQuotaIndex checks that the index has each claim and no other, and that it finds each claim for its owner.
func (k *Keeper) checkQuotaIndex() error {
	for place, q := range k.quotaClaims {
		if k.quotaIndex.placeOf(q.role) != place {
			return fmt.Errorf("the index lacks the claim below the limit of role %d", q.role)
		}

		if owner := q.shape.client; q.role != BeyondGuarantees && !slices.Contains(owner.Roles, q.role) {
			return fmt.Errorf("client %d keeps room below the limit of role %d, which does not count for it", owner.index, q.role)
		}
	}

	if !slices.Equal(k.quotaIndex, indexByRole(k.quotaClaims)) {
		return errors.New("the index has a claim below a limit that has ended")
	}
	return nil
}
