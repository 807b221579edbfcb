//go:build unix

package command

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// submitUntil submits a command that runs until the lab ends its name.
func (l *lab) submitUntil(name string, flags ...string) {
	l.Helper()
	args := append([]string{"submit", "--master", l.url, "--credentials", l.dir + "/ann", "--name", name, "--mem", "32"}, flags...)
	args = append(args, "--", "sh", "-c", `touch "$0.began"; until test -e "$0"; do sleep 0.05; done`, l.dir+"/"+name)

	var told strings.Builder
	require.Zero(l, run(args, nil, &told, &told), told.String())

	hasBegun := func() bool {
		_, err := os.Stat(l.dir + "/" + name + ".began")
		return err == nil
	}
	require.Eventually(l, hasBegun, time.Minute, 10*time.Millisecond)
}

// startDrain returns when a drain without flags waits for a command.
func (l *lab) startDrain() (told *sharedBuffer, status <-chan int) {
	told = new(sharedBuffer)
	ended := make(chan int, 1)
	args := []string{"drain", "S0", "--master", l.url, "--credentials", l.dir + "/ann"}
	go func() { ended <- cli.Run(commands, cli.Call{Args: args, Stdout: told, Stderr: told, Ctx: l.Context()}) }()

	waitsOrHasEnded := func() bool { return strings.Contains(told.String(), "waiting for ") || len(ended) > 0 }
	require.Eventually(l, waitsOrHasEnded, time.Minute, 10*time.Millisecond)
	require.Empty(l, ended, told.String())
	return told, ended
}

func (l *lab) awaitAgent(state string) {
	l.Helper()
	require.Eventually(l, func() bool { return rowsOf[agentRow](l, "agents")[0].State == state }, time.Minute, 10*time.Millisecond)
}

func TestDrainLetsCommandsFinishAndThenKillsTheRest(t *testing.T) {
	l := newLab(t, 1)
	l.start("shop", "server")
	l.submitUntil("web", "--restart")
	l.submitUntil("work")

	told, status := l.startDrain()
	require.Contains(t, told.String(), "--kill")
	require.NotContains(t, told.String(), "server")
	require.Equal(t, "draining", rowsOf[agentRow](l, "agents")[0].State)
	require.Equal(t, "running", l.states("ps")["server"])

	l.end("work")
	require.Zero(t, <-status, told.String())
	l.do("wait work")
	l.awaitAgent("drained")
}

func TestDrainKillsCommandsOnRequest(t *testing.T) {
	l := newLab(t, 1)
	l.fails("ann", "drain --kill --wait S0", cli.ExitUsage, "--kill")

	for i, flag := range []string{"--kill", "--max-grace 1m"} {
		name := fmt.Sprint("work", i)
		l.submitUntil(name)
		l.do("drain S0 " + flag)
		l.awaitAgent("drained")

		status, _, _ := l.as("ann", "", "wait "+name)
		require.NotZero(t, status)
		l.do("undrain S0")
	}
}

func TestUndrainEndsAWaitingDrain(t *testing.T) {
	l := newLab(t, 1)
	l.submitUntil("work")
	l.fails("bob", "drain S0", cli.ExitFail, "deactivate_agents")

	told, status := l.startDrain()
	l.do("undrain S0")
	require.Equal(t, cli.ExitFail, <-status)
	require.Contains(t, told.String(), "put back into use")

	l.end("work")
	l.do("wait work")
}
