package taskmeta

import (
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// VolumeFailure begins the message of a task that has not started, because its agent could not link its volume.
const VolumeFailure = "linking a volume failed: "

// One of these cures ends that message if the fault is with the volume's own directory, and so ends when its disk is back.
const (
	CureMissingVolume  = "mount its disk, or give the volume up if that disk is lost"
	CureBrokenVolume   = "repair its disk"
	CureReplacedVolume = "put the volume's directory back there"
)

// LacksVolume reports whether a task has not started for such a fault. Other link errors, such as a bad container path, do not count.
func LacksVolume(s msg.TaskStatus) bool {
	if s.Reason != msg.ReasonContainerLaunchFailed || !strings.HasPrefix(s.Message, VolumeFailure) {
		return false
	}

	for _, cure := range []string{CureMissingVolume, CureBrokenVolume, CureReplacedVolume} {
		if strings.HasSuffix(s.Message, cure) {
			return true
		}
	}
	return false
}
