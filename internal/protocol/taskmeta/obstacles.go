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
	FreeIsReserved = "free-is-reserved"
	FreeIsHeadroom = "free-is-headroom"
	FreeIsKept     = "free-is-kept"
	FreeIsWithheld = "free-is-withheld" // for another reason
)
