package keep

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
