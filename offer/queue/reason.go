package queue

import (
	"fmt"

	"github.com/proffer-go/proffer/role"
)

// Reason says why a job does not start, or that it runs. [Queue.Why] returns it, and [Queue.Explain] says the same in a sentence.
type Reason struct {
	Cause Cause
	// Never says that the job could not start even if no job ran, and all agents were active and without maintenance.
	// Only other agents or another quota can help.
	Never    bool
	Resource string    // the resource that is short, or ""
	Role     role.Name // the role with the limit or the guarantee, or ""
	Job      JobID     // the other job that Cause is about, or ""
	NoStop   NoStop
}

// Cause is the main part of a [Reason].
type Cause uint8

// The causes. Later versions may add more.
const (
	NotKnown     Cause = iota // the job was never submitted, or it has ended
	Runs                      // it runs
	BeingStopped              // it runs, and is being stopped: for Job, or else by the program
	NextPoll                  // nothing stands in its way but the order of turns
	NoAgents                  // the queue has no agents
	Inactive                  // it needs agents that are not active
	Excluded                  // its constraints allow no agent
	TooSmall                  // the agents that it may use are too small, or too few
	TooFull                   // the agents lack Resource now
	Maintenance               // it would run into planned maintenance
	Limit                     // Role would exceed its limit of Resource
	Guarantee                 // the free amount of Resource is kept for the guarantee of Role
	KeptRoom                  // the free room is kept for Job
	InLine                    // under Wait, Job comes before it and does not fit
	AwaitsStop                // it starts when Job, and perhaps others, have stopped
	OnHold                    // Job.Hold is set
	KeyBusy                   // Job runs with the same key, or else waits for it before this job
	NotAsked                  // it fits, but not on agents that ask; see Config.Pull
)

// NoStop says why a waiting job stops no running job. It is 0 without [Config.Reclaim], and if the job does not wait
// for running jobs.
type NoStop uint8

// The reasons why a job stops nobody.
const (
	NotEntitled      NoStop = iota + 1 // no rule of Config.Reclaim lets it stop any running job
	VictimsProtected                   // it would have to stop a protected job
	VictimsTooYoung                    // it would have to stop a job that has not run long enough: see Config.MinRun and ForShares
	NotEnough                          // the jobs that it may stop would not make enough room
)

// String returns the name of the constant, such as "TooFull".
func (c Cause) String() string {
	return nameOf("Cause", c, "NotKnown", "Runs", "BeingStopped", "NextPoll", "NoAgents", "Inactive", "Excluded", "TooSmall",
		"TooFull", "Maintenance", "Limit", "Guarantee", "KeptRoom", "InLine", "AwaitsStop", "OnHold", "KeyBusy", "NotAsked")
}

// String returns the name of the constant, such as "NotEntitled". It returns "None" for 0.
func (n NoStop) String() string {
	return nameOf("NoStop", n, "None", "NotEntitled", "VictimsProtected", "VictimsTooYoung", "NotEnough")
}

func nameOf[T ~uint8](kind string, value T, names ...string) string {
	if int(value) >= len(names) {
		return fmt.Sprintf("%s(%d)", kind, uint8(value))
	}
	return names[value]
}
