package taskmeta

import "github.com/proffer-go/proffer/offer/msg"

// MayHaveCrashed reports whether the last status of a lost task leaves open that its agent's process has died.
func MayHaveCrashed(s msg.TaskStatus) bool {
	switch s.Reason {
	case msg.ReasonAgentDisconnected, msg.ReasonAgentRemoved, msg.ReasonAgentRestarted:
		return true
	}
	return s.State == msg.TaskFailed && HasLabel(s.Labels, InterruptedLabel)
}
