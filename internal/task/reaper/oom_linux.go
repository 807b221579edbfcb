package reaper

import (
	"bytes"
	"os"
)

// ownOOMScore is what a command inherits from its parent process. Tests replace it.
var ownOOMScore = "/proc/self/oom_score_adj"

// dropOOMProtection gives this process the normal score for the OOM killer, until restore is called. A service may be protected, as by
// systemd's OOMScoreAdjust. If its commands were, too, the kernel could not kill them at their memory limit.
//
// A score above 0 stays. Otherwise the kernel would kill the service before its commands.
func dropOOMProtection() (restore func()) {
	score, _ := os.ReadFile(ownOOMScore) // after an error it is empty
	if !bytes.HasPrefix(score, []byte("-")) {
		return func() {}
	}

	_ = os.WriteFile(ownOOMScore, []byte("0\n"), 0) // any process may raise its score
	return func() { _ = os.WriteFile(ownOOMScore, score, 0) }
}
