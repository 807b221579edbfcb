package taskmeta

import "github.com/proffer-go/proffer/offer/msg"

// PoolLabel marks the framework of proffer.Cluster.Jobs. Its program cannot describe it, and it hints all that its jobs need. So it adds
// the roles of all its jobs, a new role gets no offer before its first Revive, and there is no smallest offer.
const PoolLabel = "proffer/pool"

// PoolID is the id of that framework in the master's own process.
const PoolID = "jobs"

// IsPool reports whether a framework has PoolLabel.
func IsPool(info msg.FrameworkInfo) bool { return HasLabel(info.Labels, PoolLabel) }
