//go:build unix

package command

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// arrayLab is a master and agents, each a process. The commands of its run note their index in a file.
type arrayLab struct {
	runLab
	t   *testing.T
	dir string
}

func startArrayLab(t *testing.T) arrayLab {
	dir := t.TempDir()
	_, words := startDaemon(t, "master", "--registry", filepath.Join(dir, "registry"))
	return arrayLab{runLab{t: t, url: words[1]}, t, dir}
}

// addAgent starts an agent with room for four commands.
func (l arrayLab) addAgent() *lastingCluster {
	a := &lastingCluster{args: []string{"agent", "--master", l.url, "--work-dir", l.t.TempDir(), "--limits=false", "--resources", "cpus:4;mem:4096"}}
	a.start(l.t)
	return a
}

// startArray starts a run. finish waits for its end, and checks that each command has started once. Only a command that was killed may
// have left no note.
func (l arrayLab) startArray(flags string, count int) (finish func()) {
	require.NoError(l.t, os.WriteFile(filepath.Join(l.dir, "notes"), nil, 0o600))
	told := make(chan string, 1)
	go func() {
		_, _, text := l.run(fmt.Sprintf("%s --array 1-%d --env NOTES=%s/notes", flags, count, l.dir), "sh", "-c", "echo $PROFFER_INDEX >>$NOTES")
		told <- text
	}()
	return func() {
		l.t.Helper()
		var text string
		select {
		case text = <-told:
		case <-time.After(2 * time.Minute):
			l.t.Fatalf("the run does not end; %d of %d commands have started", len(l.notes()), count)
		}
		require.Regexp(l.t, fmt.Sprintf(`of %d commands succeeded(; \d+ failed: [-\d,]+)?\n$`, count), text)
		starts, failures := map[string]int{}, map[string]string{}
		for _, index := range l.notes() {
			starts[index]++
		}
		for _, m := range regexp.MustCompile(`Command (\d+) on .*`).FindAllStringSubmatch(text, -1) {
			failures[m[1]] = m[0]
		}
		for i := 1; i <= count; i++ {
			index := strconv.Itoa(i)
			killed := strings.Contains(failures[index], "terminated with signal")
			require.True(l.t, starts[index] == 1 || starts[index] == 0 && killed, "command %d has started %d times\n%s", i, starts[index], text)
		}
	}
}

func (l arrayLab) notes() []string {
	text, _ := os.ReadFile(filepath.Join(l.dir, "notes"))
	return strings.Fields(string(text))
}

// Commands that are on their way to an agent when it is drained or stopped wait again.
func TestUnstartedCommandsOfAnAgentThatLeaves(t *testing.T) {
	long.OrRace(t)
	for name, leave := range map[string]func(arrayLab, *lastingCluster){
		"drain":   func(l arrayLab, a *lastingCluster) { l.ask(msg.DrainAgent{Agent: offer.AgentID(a.id)}) },
		"SIGTERM": func(l arrayLab, a *lastingCluster) { require.NoError(l.t, a.agent.Process.Signal(syscall.SIGTERM)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := startArrayLab(t)
			a := l.addAgent()
			require.NoError(t, a.agent.Process.Signal(syscall.SIGSTOP))
			defer a.agent.Process.Signal(syscall.SIGCONT) // if the test fails
			finish := l.startArray("", 4)
			require.Eventually(t, func() bool { return len(l.ask(msg.GetTasks{}).(master.TasksResult).Tasks) == 4 }, time.Minute, time.Millisecond)
			leave(l, a)
			require.NoError(t, a.agent.Process.Signal(syscall.SIGCONT))
			if name == "SIGTERM" { // it may end before it reads the launches. Then only its return proves that it never got them
				require.NoError(t, a.agent.Wait())
				a.start(t)
			} else {
				l.addAgent()
			}
			finish()
		})
	}
}

// Agents are drained, stopped, upgraded and killed at random moments, and one of them lacks the program. No command fails without a start,
// and none starts twice.
func TestCommandsStartOnceWhateverTheirAgentsDo(t *testing.T) {
	long.Only(t, "restarts agents many times")
	const count, between = 100, 30 // commands of a run, and at most between two faults
	l, random := startArrayLab(t), long.Rand(t)
	l.addAgent() // it stays healthy
	agents, paths := make([]*lastingCluster, 2), []string{os.Getenv("PATH"), "/nonexistent"}
	for i := range agents {
		t.Setenv("PATH", paths[i])
		agents[i] = l.addAgent()
	}
	for round := range 2 * *restarts {
		finish := l.startArray([]string{"", "--here"}[round%2], count)
		for range 2 { // so few, because a run names the causes of only its first failures
			next := min(len(l.notes())+1+random.IntN(between), count-between)
			require.Eventually(t, func() bool { return len(l.notes()) >= next }, time.Minute, time.Millisecond)
			i, signals := random.IntN(len(agents)), []syscall.Signal{syscall.SIGTERM, syscall.SIGUSR2, syscall.SIGKILL}
			if a := agents[i]; random.IntN(4) == 0 {
				l.ask(msg.DrainAgent{Agent: offer.AgentID(a.id)})
				undrain := []string{"undrain", "--master", l.url, a.id}
				require.Eventually(t, func() bool { return run(undrain, nil, io.Discard, io.Discard) == 0 }, time.Minute, time.Millisecond)
			} else {
				require.NoError(t, a.agent.Process.Signal(signals[random.IntN(len(signals))]))
				_ = a.agent.Wait()
				t.Setenv("PATH", paths[i])
				a.start(t)
			}
		}
		finish()
	}
}

// With --here, a failure to start the command is not taken for the command's own, nor the other way round.
func TestHereKnowsWhetherTheCommandHasStarted(t *testing.T) {
	l := startRunLab(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("plain", []byte("#!/bin/sh\n"), 0o600))
	require.NoError(t, os.WriteFile("fails", []byte("exit 127"), 0o700)) // without #!, a shell may run it in its own process
	for _, c := range []struct {
		program   string
		unstarted bool
	}{{"./missing", true}, {"./plain", true}, {"./fails", false}} {
		status, _, told := l.run("--here", c.program)
		require.NotZero(t, status)
		trouble := l.ask(msg.GetAgents{}).(master.AgentsResult).Agents[0].Trouble
		require.Equal(t, c.unstarted, strings.Contains(trouble, c.program[2:]), "%s\n%s", trouble, told)
		require.Equal(t, c.unstarted, trouble != "", c.program)
	}
}
