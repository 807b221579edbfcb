//go:build unix

package command

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
)

// docs/frameworks.md §4: a task that needs more memory than it may have fails, and tells why, also if its agent was away at that time.
func TestAgentLimitsMemory(t *testing.T) {
	limits, err := process.LimitOptions{}.Open("test-" + strconv.Itoa(os.Getpid()))
	if err != nil {
		t.Skip("this host limits nothing: ", err)
	}
	require.NoError(t, limits.Close())

	const swells = "dd if=/dev/zero of=/dev/null bs=200M count=1"
	c := startLasting(t)
	file := filepath.Join(c.dir, "away")
	c.launch(t, "near", swells)
	c.launch(t, "away", "echo $$ >"+file+"; until test -e "+file+".now; do sleep 0.02; done; "+swells)
	failed := func(id msg.TaskID) {
		c.until(t, func() bool { return c.states[id].State.Terminal() })
		s := c.states[id]
		require.Equal(t, msg.TaskFailed, s.State)
		require.Equal(t, msg.ReasonContainerLimitationMemory, s.Reason, s.Message)
		require.Equal(t, "mem:64", s.Limitation.String(), "32 of the task, and 32 for what runs it")
	}
	failed("near")

	pid := pidIn(t, file)
	require.NoError(t, c.agent.Process.Kill())
	require.Error(t, c.agent.Wait())
	require.NoError(t, os.WriteFile(file+".now", nil, 0o600))
	require.Eventually(t, func() bool { return syscall.Kill(pid, 0) != nil }, 30*time.Second, time.Millisecond)
	c.start(t)
	failed("away")
	c.agent.finish(t)
}
