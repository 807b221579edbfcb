package offer

// Failover says what the last failover still holds up, and what the next one must protect.
type Failover struct {
	WithholdsRoom bool // free room is not offered yet; guarantees may be exempt
	HoldsLimits   bool // roles with a limit wait for missing agents

	// LargeJobWaits says that a gang, or a task that smaller ones could starve, waits for room ([Rules.KeepWhole]). Store it for
	// [Allocator.NoLargeJobWaited]. Running tasks count as pieces of one cpu, unless [Allocator.DescribeTask] has told their sizes.
	LargeJobWaits bool
}

// Failover is cheap enough to be called after each Poll.
func (a *Allocator) Failover() Failover {
	return Failover{
		WithholdsRoom: a.keeper.IsRecovering() || a.sched.gate() == GateHeld,
		HoldsLimits:   a.sched.hold.limits > 0 && a.hasLimits(),
		LargeJobWaits: a.keeper.LargeJobWaits(),
	}
}

// NoLargeJobWaited says after [Allocator.Recover] that [Failover.LargeJobWaits] was false for the predecessor. Free room is then
// offered at once, as far as quota allows.
func (a *Allocator) NoLargeJobWaited(now Time) {
	a.advance(now)
	a.keeper.NoLargeJobWaited()
}
