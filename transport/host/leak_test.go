package host_test

import (
	"runtime"
	"strings"
	"time"
)

// goroutines returns the stacks of all goroutines by their number.
func goroutines() map[string]string {
	buf := make([]byte, 1<<20)
	buf = buf[:runtime.Stack(buf, true)]
	out := map[string]string{}
	for g := range strings.SplitSeq(string(buf), "\n\n") {
		id, _, _ := strings.Cut(strings.TrimPrefix(g, "goroutine "), " ")
		out[id] = g
	}
	return out
}

// leftOver returns the stacks of this project's goroutines that are not in before and do not end. It waits for them, because a goroutine
// still exists for a moment after it has reported its end.
func leftOver(before map[string]string) (out []string) {
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(time.Millisecond) {
		out = nil
		for id, g := range goroutines() {
			if _, old := before[id]; !old && strings.Contains(g, "proffer/transport") && !strings.Contains(g, "testing.tRunner") && !strings.Contains(g, "leftOver") {
				out = append(out, g)
			}
		}
		if len(out) == 0 || time.Now().After(deadline) {
			return out
		}
	}
}
