package httpclient

import (
	"net/http"
	"strings"
)

// Commit 2750338d sends and reads these texts in place of a cause, so they must not change.
const (
	// NoSuchPath begins a master's own 404 for a path that it does not serve.
	NoSuchPath = "There is nothing at this path."
	// AgentServes begins an agent's own 404 for a path that it does not serve.
	AgentServes = "This agent serves"
	// NoEffect ends the 503 for a request that a master has not looked at. One that loses its lead during a change sends the same status.
	NoEffect = " The request has had no effect."
)

// CauseHeader has the cause of a refusal, where the status is ambiguous.
const CauseHeader = "Proffer-Cause"

// The values of CauseHeader.
const (
	CauseBusy       = "BUSY" // master.ErrBusy
	CauseFull       = "FULL" // master.ErrFull
	CauseNoEffect   = "NO_EFFECT"
	CauseNoSuchPath = "NO_SUCH_PATH"
	CauseAgentPath  = "NO_SUCH_AGENT_PATH"
)

var textOfCause = map[string]string{
	CauseBusy:       "master: a change is under way",
	CauseFull:       "master: full",
	CauseNoEffect:   NoEffect,
	CauseNoSuchPath: NoSuchPath,
	CauseAgentPath:  AgentServes,
}

// SetCause adds a cause to a refusal that is about to be written.
func SetCause(w http.ResponseWriter, cause string) { w.Header().Set(CauseHeader, cause) }

// HasCause reports whether r has one of the causes above. Only if the server has sent none does the text count.
func (r *Refusal) HasCause(cause string) bool {
	if r.Cause != "" {
		return r.Cause == cause
	}
	return strings.Contains(r.Text, textOfCause[cause])
}
