//go:build unix

package command

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/builtin"
	"github.com/proffer-go/proffer/offer/msg"
)

// If a command cannot start, its status says so, the agent logs the cause, and proffer agents shows it until another command starts.
func TestTroubleOfAnAgentIsShown(t *testing.T) {
	c := startLasting(t)
	end := func(id msg.TaskID, line string) (msg.TaskStatus, string) {
		c.launch(t, id, line)
		c.until(t, func() bool { return c.states[id].State.Terminal() })
		var out strings.Builder
		require.Zero(t, run([]string{"agents", "--master", c.args[2], "--credentials", filepath.Join(c.dir, "credentials")}, nil, &out, &out), out.String())
		return c.states[id], out.String()
	}
	s, agents := end("unstarted", "echo no such directory >&2; : >"+builtin.UnstartedFile+"; exit 2")
	require.True(t, builtin.FailedToStart(s))
	require.Regexp(t, "Trouble on .*: no such directory", agents)
	require.Eventually(t, func() bool { return strings.Contains(c.agent.errs.String(), "no such directory") }, time.Minute, time.Millisecond)
	s, agents = end("failed", "exit 2")
	require.False(t, builtin.FailedToStart(s))
	require.NotContains(t, agents, "Trouble")
}
