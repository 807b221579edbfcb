package taskmeta

// The values of msg.Obstacle.Cause.
const (
	NoWorkers      = "no-workers"
	Excluded       = "excluded" // by constraints, hosts or volumes
	TooLarge       = "too-large"
	TooFewWorkers  = "too-few-workers"
	AboveLimit     = "above-limit"
	AllReserved    = "all-reserved"   // for other roles
	AllGuaranteed  = "all-guaranteed" // to other roles
	OperatorsOrder = "operators-order"
	WorkersAway    = "workers-away"
	WorkersAwaited = "workers-awaited" // after a restart of the master
	AtLimit        = "at-limit"
	HeldByServices = "held-by-services" // it does not fit beside the tasks that never end
	FreeIsReserved = "free-is-reserved"
	FreeIsHeadroom = "free-is-headroom"
	FreeIsKept     = "free-is-kept"
	FreeIsClosed   = "free-is-closed"   // by an operator; other workers can serve the shape
	FreeIsUnsuited = "free-is-unsuited" // a setting withholds it; other workers can serve the shape
	FreeIsWithheld = "free-is-withheld" // a setting withholds it, and all other workers, too
	Unjudged       = "unjudged"         // the master does not know the cause
)

// These values of msg.Obstacle.Cause are notes. They come beside the obstacles, so a scheduler that ignores them loses nothing.
const (
	// No worker that the shape allows has its function. These say whether a job would fit if the present workers had it, and were empty.
	WouldFit    = "would-fit"
	WouldNotFit = "would-not-fit"

	ListIsCut = "list-is-cut" // from this role on, obstacles may be missing; it has no shape
)
