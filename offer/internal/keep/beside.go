package keep

import "github.com/proffer-go/proffer/offer/internal/amount"

// BesideClaim predicts Withhold: it returns the most that the claim on an agent leaves to other clients, of the scalars that its owner
// can use. It adds the clients to exempt that the claim may not bind. Guarantees, loans and trial offers may take more, too.
//
// isKept is false if there is no claim, or if any client may be exempt. The result holds until the next offer.
func (k *Keeper) BesideClaim(agent int32, exempt *amount.Set) (left amount.Vec, isKept bool) {
	if !k.HasClaim(agent) || k.AwaitsService(agent) { // see roomToRestart
		return left, false
	}

	cl := k.agents[agent].claim
	owner := cl.shape.client
	if k.books.MayBeOvertaken(owner.index) {
		return left, false
	}

	exempt.Add(owner.index)
	for q := range k.quotaClaimsOver(owner) { // see waitsBehind
		exempt.Add(q.shape.client.index)
	}

	kept := amount.Scaled(&cl.shape.unit, cl.tasks)
	return amount.Less(k.usableScalars(owner, cl.agent.free), &kept), true
}
