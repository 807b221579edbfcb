package browsertest

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFailedCommandOutlivesTheMaster(t *testing.T) {
	master := startMaster(t)
	startAgent(t, master.url, t.TempDir())
	finish(t, master.url, "submit", "--array", "1-5", "sh", "-c", `[ $PROFFER_INDEX != 3 ] || { printf '\033[31mdisk\033[0m full\n' >&2; exit 7; }`)

	ctx := visit(t, master.url+"/#runs")
	rowMatches(t, ctx, "r1", `0\s+0\s+4\s+1`)

	master.stop(t)
	shows(t, ctx, "Connection lost")
	master.start(t)
	shows(t, ctx, "Live")

	goTo(t, ctx, "overview", "")
	matches(t, ctx, "section", "Latest runs with failures")
	ask[any](t, ctx, "document.querySelector('td[data-label=Failed] a').click()")
	rowMatches(t, ctx, "Command 3", "failed.*status 7")
	require.Equal(t, 1, ask[int](t, ctx, "document.querySelectorAll('tbody tr').length"))

	click(t, ctx, "Command 3")
	matches(t, ctx, "#output", "^disk full\n?$")
}

func TestSearchForARunFindsNoOther(t *testing.T) {
	url := threeAgents(t)
	for range 10 {
		finish(t, url, "submit", "true")
	}

	ctx := visit(t, url)
	for _, view := range []string{"tasks", "runs"} {
		goTo(t, ctx, view, "")
		holds(t, ctx, "document.querySelectorAll('tbody tr').length === 10")

		enter(t, ctx, "input[type=search]", "r1")
		holds(t, ctx, "document.querySelectorAll('tbody tr').length === 1")
	}
}

func TestOutputCanBeReadWhole(t *testing.T) {
	master := startMaster(t)
	agent := startAgent(t, master.url, t.TempDir())
	finish(t, master.url, "submit", "sh", "-c", "seq 20000 >&2")

	ctx := visit(t, master.url+"/#tasks?state=finished")
	click(t, ctx, "sh")
	matches(t, ctx, "#output", `^\d{5}\n.*20000\n?$`)

	click(t, ctx, "Earlier")
	matches(t, ctx, "#output", `\n10000\n`)

	click(t, ctx, "First")
	matches(t, ctx, "#output", `^1\n2\n`)

	click(t, ctx, "Latest")
	matches(t, ctx, "#output", `20000\n?$`)

	require.NoError(t, agent.Process.Signal(syscall.SIGKILL))
	matches(t, ctx, "main", `its agent, which is not connected. This was read \d+ s ago.*20000`)
}
