package msg

import (
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/proffer-go/proffer/offer"
)

// The types of ids. Ids of frameworks and agents are offer.FrameworkID and offer.AgentID.
type (
	// MasterID identifies one run of a master process. It is never reused.
	MasterID string
	// OfferID is an offer's id on the wire: <master>-O<n>. Offers end with their master.
	OfferID string
	// TaskID is chosen by the framework. It is unique among the framework's live and unreachable tasks.
	TaskID string
	// ExecutorID is chosen by the framework. It is unique for each framework and agent.
	ExecutorID string
	// ContainerID identifies one run of an executor. The agent makes a new one for every run.
	ContainerID string
	// OperationID is chosen by a framework that wants feedback; "" means no feedback.
	OperationID string
)

// UUID identifies a status update, or an operation between master and agent. The zero value means none.
type UUID [16]byte

// IsZero reports whether u is zero. An update without a uuid is neither acknowledged nor repeated.
func (u UUID) IsZero() bool { return u == UUID{} }

// String returns u in the form of RFC 4122.
func (u UUID) String() string {
	h := hex.EncodeToString(u[:])
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

// ErrID means that an id breaks the rules of ValidateID.
var ErrID = errors.New("illegal id")

// ValidateID checks an id of a framework, agent, executor, task or persistent volume: 1 to 255 bytes, not "." or "..", no control
// character, no "/" or "\". The error wraps ErrID and begins with the argument what.
func ValidateID(what, id string) error {
	switch {
	case id == "":
		return fmt.Errorf("%s: %w: empty; give it 1 to 255 bytes", what, ErrID)
	case len(id) > 255:
		return fmt.Errorf("%s: %w: %d bytes; 255 are allowed", what, ErrID, len(id))
	case id == "." || id == "..":
		return fmt.Errorf("%s %q: %w: it would name a directory", what, id, ErrID)
	}
	for i := range len(id) {
		if c := id[i]; c < 0x20 || c == 0x7f || c == '/' || c == '\\' {
			return fmt.Errorf("%s %q: %w: byte %d is %q", what, id, ErrID, i, c)
		}
	}
	return nil
}

// TaskRef identifies a task, and the agent where it should run ("": unknown).
type TaskRef struct {
	Task  TaskID
	Agent offer.AgentID
}

// ExecutorRef identifies an executor. A scheduler may leave Framework empty, because it can only name its own executors.
type ExecutorRef struct {
	Framework offer.FrameworkID
	Agent     offer.AgentID
	Executor  ExecutorID
}
