package browsertest

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachRunHasItsOwnCause(t *testing.T) {
	url := threeAgents(t)
	finish(t, url, "submit", "--role", "steps", "--array", "1-5", "--at-once", "1", "sleep", "600")
	finish(t, url, "submit", "--role", "later", "--after", "r1", "true")
	finish(t, url, "submit", "--role", "lab", "--cpus", "64", "true")
	backlog(t, url, "lab")
	finish(t, url, "submit", "--role", "mpi", "--nodes", "5", "true")
	ctx := visit(t, url)

	causes := map[string]string{"r1": "--at-once 1", "r2": "r1", "r3": "cannot start.*large enough", "r4": "busy", "r5": "needs 5 agents"}
	rowMatches(t, ctx, "steps", causes["r1"])
	rowMatches(t, ctx, "later", "r2 .*"+causes["r2"])
	rowMatches(t, ctx, "lab", "r3 .*"+causes["r3"]+".*r4 .*"+causes["r4"])
	rowMatches(t, ctx, "mpi", causes["r5"])

	goTo(t, ctx, "runs", "")
	for id, cause := range causes {
		matches(t, ctx, "tr[data-key="+id+"] .why", cause)
		require.Regexp(t, cause, finish(t, url, "why", id))
	}

	goTo(t, ctx, "frameworks", "")
	shows(t, ctx, "--at-once 1")
	require.NotContains(t, text(t, ctx), "wants no offers")
}

func TestFairCountsOnlyDemandThatCanBeServed(t *testing.T) {
	url := threeAgents(t)
	finish(t, url, "weight", "huge", "2")
	finish(t, url, "quota", "--limit", "cpus:2", "capped")
	finish(t, url, "submit", "--role", "huge", "--cpus", "64", "true")
	backlog(t, url, "capped")
	backlog(t, url, "busy")

	ctx := visit(t, url)
	rowMatches(t, ctx, "busy", `%\s+83 %`)
	rowMatches(t, ctx, "huge", `0 %\s+–\s+2`)
}

func TestReservedAndDrainedResourcesAreNotFree(t *testing.T) {
	url := threeAgents(t)
	finish(t, url, "reserve", "S0", "db", "cpus:2")
	finish(t, url, "drain", "--wait", "S1")
	backlog(t, url, "busy")

	ctx := visit(t, url)
	rowMatches(t, ctx, "busy", `50 %\s+50 %`)
	rowMatches(t, ctx, "db", `^db\s+17 %`)
	matches(t, ctx, ".counts", "2 agents active.*1 agent drained: .*S1")

	click(t, ctx, "1 agent drained")
	holds(t, ctx, "document.querySelectorAll('tbody tr').length === 1")
	matches(t, ctx, "tbody tr", `S1\s+drained\s+0 of 4`)

	click(t, ctx, "all")
	matches(t, ctx, "tbody tr", `S0\s+0 of 4`)

	finish(t, url, "drain", "--kill", "S2")
	goTo(t, ctx, "tasks", "")
	shows(t, ctx, "its agent was drained")
}

func TestLostAgentHasNothingFree(t *testing.T) {
	master := startMaster(t)
	agent := startAgent(t, master.url, t.TempDir())
	ctx := visit(t, master.url)
	shows(t, ctx, "0 of 4 used")

	require.NoError(t, agent.Process.Signal(syscall.SIGKILL))
	matches(t, ctx, ".counts", "0 agents active.*1 agent disconnected")
	shows(t, ctx, "4 on agents that take no tasks")

	goTo(t, ctx, "agents", "")
	matches(t, ctx, "tbody tr", `disconnected\s+0 of 4`)
}

func TestVolumes(t *testing.T) {
	dir := t.TempDir()
	url := local(t, "--work-dir", dir, "--resources", "cpus:4;mem:1024;disk:100")
	finish(t, url, "volume create", "--exclusive", "S0", "db", "logs", "20")
	finish(t, url, "volume create", "S0", "db", "data", "30")
	for range 2 {
		finish(t, url, "submit", "--role", "db", "--volume", "logs", "sleep", "600")
	}

	ctx := visit(t, url+"/#volumes")
	matches(t, ctx, "tbody tr", `^logs\s+db.*20 MiB\s+exclusive\s+in use`)
	matches(t, ctx, "tbody tr", `^data\s+db.*30 MiB\s+shared\s+not in use`)

	click(t, ctx, "in use")
	click(t, ctx, "sleep")
	shows(t, ctx, "logs of db, 20 MiB, exclusive")

	goTo(t, ctx, "overview", "")
	rowMatches(t, ctx, "db", `Another task uses the volume "logs"`)

	found, err := filepath.Glob(filepath.Join(dir, "*", "volumes", "roles", "db", "data"))
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.NoError(t, os.RemoveAll(found[0]))

	finish(t, url, "submit", "--role", "db", "--volume", "data", "true")
	rowMatches(t, ctx, "db", `r3 .*mount its disk`)

	click(t, ctx, "1 agent in trouble")
	matches(t, ctx, "tbody tr", "could not start.*mount its disk.*2 volumes")
}

func TestLoans(t *testing.T) {
	url := local(t, "--lend", "1m", "--resources", "cpus:4;mem:8192;disk:100")
	finish(t, url, "quota", "--guarantee", "cpus:4", "owner")

	released := filepath.Join(t.TempDir(), "released")
	lingers := `trap '' TERM; while [ -d "${0%/*}" ] && [ ! -e "$0" ]; do sleep 0.2; done; kill -9 $$`
	finish(t, url, "submit", "--role", "guest", "--preemptible", "--array", "1-2", "--cpus", "4", "sh", "-c", lingers, released)

	ctx := visit(t, url)
	shows(t, ctx, "4 of 4 used, 4 borrowed")
	rowMatches(t, ctx, "guest", `^guest\s+0 %\s+borrowed: 4 CPUs[^–]*–\s+1`)

	finish(t, url, "submit", "--role", "owner", "--cpus", "3", "sleep", "600")
	shows(t, ctx, "4 of 4 used, 4 borrowed, 3 held by preempted tasks that are ending")

	goTo(t, ctx, "tasks", "")
	matches(t, ctx, "tbody tr", "ending.*regular work takes its resources back.*guest")
	matches(t, ctx, "tbody tr", "it starts when preemptible work on its agent has stopped.*owner")

	require.NoError(t, os.WriteFile(released, nil, 0o600))
	click(t, ctx, "preempted 1")
	matches(t, ctx, "tbody tr", "preempted.*regular work needed its resources")
}
