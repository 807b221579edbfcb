package keep

import "github.com/proffer-go/proffer/offer/internal/fairshare"

// This file says whether what its siblings hold can be why a client waits. It changes no decision.

// WaitsForShare reports whether only fair shares hold back the first waiting job of a client. isSpared says that the special resources of
// its siblings have not counted in these shares.
func (k *Keeper) WaitsForShare(client int32) (waits, isSpared bool) {
	c := k.clients[client]
	s := c.firstWaiting()
	if s == nil || s.kept > 0 || k.pauseOf(s) > 0 {
		return false, false
	}

	getsNextRoom := s.lacking > 0 && s.mayClaim()

	// Unless the guarantees leave no room for even one job, the shares divide what they leave.
	b := c.fair.bound
	byShares := b.by == byOthers || b.by == byGuarantees && b.role == ""

	return byShares && !getsNextRoom, c.fair.sparedInFill
}

// isSparedInFill reports whether a role above n has left its special resources out of its share. They still count in its recent work.
func isSparedInFill(n *fairshare.Node) bool {
	for ; n != nil; n = n.Up {
		if n.IsUsedUp() && n.Lead == 0 {
			return true
		}
	}
	return false
}
