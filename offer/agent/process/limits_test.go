//go:build unix

package process_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
)

// swells is a shell line that needs 200 MiB of memory.
const swells = "dd if=/dev/zero of=/dev/null bs=200M count=1"

// A task that needs more memory than it may have fails, and tells so. The others of its container end with it.
//
// docs/frameworks.md §4
func TestTooMuchMemory(t *testing.T) {
	limits, err := process.LimitOptions{}.Open("test-" + strconv.FormatInt(time.Now().UnixNano(), 36))
	if err != nil {
		t.Skip("this host limits nothing: ", err)
	}
	c := start(t, process.Options{Limits: limits})
	c.launch(shell("alone", swells))
	s := c.until("alone", msg.TaskFailed)
	require.Equal(t, msg.ReasonContainerLimitationMemory, s.Reason, s.Message)
	require.Equal(t, "mem:64", s.Limitation.String(), "32 of the task, and 32 for what runs it")
	require.Equal(t, "Command used more memory than it may: 64 MiB (its own 32 MiB, and 32 MiB that every command gets)", s.Message)

	c.launch(shell("swells", swells), shell("sleeps", "sleep 60"))
	for _, id := range []msg.TaskID{"swells", "sleeps"} {
		require.Equal(t, msg.ReasonContainerLimitationMemory, c.until(id, msg.TaskFailed).Reason)
	}
	c.end()
	require.NoError(t, limits.Close())
}
