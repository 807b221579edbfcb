package keep

// IdleUnreservedFor is like IdleFor, for an agent with free reservations. It reports whether all free unreserved cpus are kept for a job
// that cannot start yet, and for which client. Then others get any of these only for a guarantee, or as a loan. But unlike with IdleFor,
// they may get other resources.
func (k *Keeper) IdleUnreservedFor(agent int32) (client int32, is bool) {
	if !k.HasClaim(agent) || isPlain(k.agents[agent].free) {
		return 0, false
	}

	cl := k.agents[agent].claim
	s, owner := cl.shape, cl.shape.client
	if s.ready >= s.Members || k.AwaitsService(agent) || k.books.MayBeOvertaken(owner.index) {
		return 0, false
	}

	kept := s.unit.Get(cpus) * int64(cl.tasks)
	return owner.index, kept > 0 && k.usableScalars(owner, cl.agent.free).Get(cpus) <= kept
}
