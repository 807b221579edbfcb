//go:build unix

package command

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
)

// startTwoAgents starts a cluster whose agents a and b have two cpus each.
func startTwoAgents(t *testing.T) submitter { return startTwoAgentsWithPorts(t, 21100) }

func startTwoAgentsWithPorts(t *testing.T, first int) submitter {
	master, words := startDaemon(t, "master", "--registry", t.TempDir())
	t.Cleanup(func() { master.finish(t) })
	s := submitter{t, []string{"--master", words[1]}}
	for i, name := range []string{"a", "b"} {
		agent, _ := startDaemon(t, "agent", "--master", words[1], "--work-dir", t.TempDir(), "--limits=false", "--hostname", name, "--attributes", "box:"+name,
			"--resources", fmt.Sprintf("cpus:2;mem:512;disk:100;ports:[%d-%d]", first+10*i, first+9+10*i))
		t.Cleanup(func() { agent.finish(t) })
		s.await("agents --json", fmt.Sprintf("%q", name))
	}
	return s
}

func TestNodes(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	s := startTwoAgents(t)
	const peer = `127\.0\.0\.1:211[01]1`
	require.Regexp(t, `^0 2 `+peer+`,`+peer+` 211[01]0 2 0 `+peer+`\n1 2 `+peer+`,`+peer+` 211[01]0 2 1 `+peer+`$`, s.do("run --nodes 2 --ports 1 --in-order",
		`echo $PROFFER_RANK $PROFFER_NODES $PROFFER_PEERS $PORT0 $PET_NNODES $PET_NODE_RANK $PET_MASTER_ADDR:$PET_MASTER_PORT`))
	require.ElementsMatch(t, []string{"1.0", "1.1", "2.0", "2.1"}, strings.Fields(s.do("run --nodes 2 --array 1-2", `printf $PROFFER_INDEX.$PROFFER_RANK`)))
	s.fails("run --name pair --nodes 2", 7, "member 1: TASK_FAILED: Command exited with status 7", `echo r$PROFFER_RANK; test $PROFFER_RANK = 0 && exec sleep 300; exit 7`)
	require.Equal(t, "r1", s.do("logs --rank 1 pair"))
	require.Regexp(t, `^[^\n]*\n\S+ +pair +failed .* (a,b|b,a) +2xcpus:1[^\n]*$`, s.do("ps pair"))
	s.fails("run --nodes 0", 2, "--nodes 0", "true")

	dir := t.TempDir()
	id := s.do("submit --nodes 2 --env DIR="+dir, `echo r$PROFFER_RANK; test -e $DIR/again || exec sleep 300`)
	s.await("logs "+id, "r0\nr1\n")
	require.Equal(t, "r1", s.do("logs --rank 1 "+id))
	s.fails("logs --rank 2 "+id, 1, "no member with the rank 2")
	require.Regexp(t, `runs on (a, b|b, a)$`, s.do("why "+id))
	require.Regexp(t, `(?m)^r1 +sh +running +0 +1 +0 +0 .* 2xcpus:1`, s.do("ps"))
	s.await("why "+s.do("submit --nodes 2 --cpus 2", "true"), "0 of the 2 that it can use have room now. Its user is due ")
	s.do("kill " + id)
	s.fails("wait "+id, 143, "TASK_KILLED")
	require.NoError(t, os.WriteFile(dir+"/again", nil, 0o600))
	id = s.do("retry " + id)
	require.Equal(t, "r0\nr1", s.do("logs -f "+id))
	s.do("wait r2 " + id)
	s.fails("wait "+s.do("submit --nodes 2 --time 1s", "exec sleep 300"), 143, "--time 1s")
	s.fails("submit --nodes 3", 0, "can never start unless the cluster changes: it needs 3 agents", "true")
}

// ps shows a gang of proffer run with the id of one member. That id serves the other commands.
func TestAGangOfRunFromAnotherTerminal(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	master, words := startDaemon(t, "master", "--registry", t.TempDir())
	defer master.finish(t)
	s := submitter{t, []string{"--master", words[1]}}
	for _, name := range []string{"a", "b"} {
		agent, _ := startDaemon(t, "agent", "--master", words[1], "--work-dir", t.TempDir(), "--limits=false", "--hostname", name,
			"--resources", "cpus:1;mem:512;disk:100;ports:[21300-21309]")
		defer agent.finish(t)
	}
	startProffer(t, "run", "--master", words[1], "--name", "pair", "--nodes", "2", "--port", "21305", "--", "sh", "-c", "echo r$PROFFER_RANK; exec sleep 300")
	s.await("logs pair", "r0\nr1\n")
	s.await("address pair", "127.0.0.1:")
	require.Equal(t, "127.0.0.1:21305", s.do("address pair"), "PORT0, although the extra port is lower")
	id := regexp.MustCompile(`(?m)^pair-\S+`).FindString(s.do("ps"))
	require.Equal(t, "r0", s.do("logs "+id))
	require.Equal(t, "r1", s.do("logs --rank 1 "+id))
	require.Contains(t, s.do("kill "+id), "killed pair")
	s.fails("run --port 21305 --port 21306", cli.ExitUsage, "--port can be used only once", "true")
}

func TestWhyAndWarningsOfSubmit(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	s := startTwoAgents(t)
	s.fails("submit --gpus 1", 0, "r1 can never start", "true")
	s.await("why "+s.do("submit --on box=a --cpus 2", "exec sleep 300"), "runs on a")
	s.await("why "+s.do("submit --on box=a", "true"), "r3 waits: it can only use a, where other tasks leave less than")
	s.await("why "+s.do("submit --array 1-50", "exec sleep 300"), "48 waiting, 2 running")
	require.Equal(t, "r5 waits: your run r4 comes before it, with 48 waiting", s.do("why "+s.do("submit --cpus 2", "true")))
	s.fails("submit", 0, `"nodes_test.go" is in your directory`, "cat nodes_test.go")

	name := filepath.Join(t.TempDir(), "script")
	require.NoError(t, os.WriteFile(name, []byte("true\ntrue\n"), 0o600))
	for at, warns := range map[int64]bool{0: true, 5: false} { // a loop of a shell has read a line
		script, err := os.Open(name)
		require.NoError(t, err)
		defer script.Close()
		_, err = script.Seek(at, io.SeekStart)
		require.NoError(t, err)
		var told sharedBuffer
		args := []string{"submit", s.flags[0], s.flags[1], "--", "sh"}
		require.Zero(t, cli.Run(commands, cli.Call{Args: args, Stdin: script, Stdout: io.Discard, Stderr: &told, Ctx: t.Context(), AtOnce: t.Context()}))
		require.Equal(t, warns, strings.Contains(told.String(), "--script -"), told.String())
	}
}
