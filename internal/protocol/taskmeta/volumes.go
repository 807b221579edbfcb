package taskmeta

import (
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// VolumeFailure begins the message of a task that has not started, because its agent could not link its volume.
const VolumeFailure = "linking a volume failed: "

// LacksVolume reports whether a status says so.
func LacksVolume(s msg.TaskStatus) bool {
	return s.Reason == msg.ReasonContainerLaunchFailed && strings.HasPrefix(s.Message, VolumeFailure)
}
