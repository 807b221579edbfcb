package offer

// Failover describes how [Allocator.Recover] still delays offers, and what to store for the next failover. [Allocator.Failover] returns it.
type Failover struct {
	WithholdsRoom bool // free resources are not offered yet, except perhaps for guarantees
	HoldsLimits   bool // roles with a quota limit are waiting for missing agents

	// LargeJobWaits reports that a gang, or a task that smaller ones could starve, is waiting for capacity ([Rules.KeepWhole]). Store it,
	// and if it was false, call [Allocator.NoLargeJobWaited] on the next allocator. Running tasks are assumed to need one CPU each, unless
	// [Allocator.DescribeTask] gave their sizes.
	//
	// For 10 to 30 seconds after Recover, while agents return, it repeats what the previous allocator reported. So it can be false for
	// that long, although a large job has begun to wait.
	LargeJobWaits bool
}

// Failover reports which offers are still delayed after [Allocator.Recover], and whether a successor of this allocator would have to
// protect a waiting large job. It changes nothing, and is cheap enough to call after each Poll.
func (a *Allocator) Failover() Failover {
	return Failover{
		WithholdsRoom: a.keeper.IsRecovering() || a.sched.gate() == GateHeld,
		HoldsLimits:   a.sched.hold.limits > 0 && a.hasLimits(),
		LargeJobWaits: a.keeper.LargeJobWaits(),
	}
}

// NoLargeJobWaited stops withholding free resources for large jobs, which [Allocator.Recover] otherwise does for 10 to 30 seconds. Call it
// after Recover if the previous allocator last reported [Failover.LargeJobWaits] as false. The wait for missing agents, which protects
// quota, goes on.
func (a *Allocator) NoLargeJobWaited(now Time) {
	a.advance(now)
	a.keeper.NoLargeJobWaited()
}
