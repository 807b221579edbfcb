//go:build unix

package process_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// TestMain plays an executor of command tasks that cannot work.
func TestMain(m *testing.M) {
	if os.Getenv("PROFFER_EXECUTOR") != "" {
		dir, _ := os.Getwd()
		fmt.Fprintln(os.Stderr, "an executor ends in", filepath.Base(dir))
		os.Exit(3)
	}
	os.Exit(m.Run())
}

// runs is an agent with several runs, one after the other, whose executors are shell lines.
type runs struct {
	t     *testing.T
	dir   string
	now   process.LastingLauncher
	exits chan exit
}

type exit struct {
	c msg.ContainerID
	host.Exit
}

func newRuns(t *testing.T) *runs {
	r := &runs{t: t, dir: t.TempDir(), exits: make(chan exit, 10)}
	r.again()
	t.Cleanup(func() { r.now.Close() })
	return r
}

// again begins another run with a launcher of its own.
func (r *runs) again() {
	r.t.Helper()
	var err error
	r.now, err = process.NewLasting(inproc.NewLive(inproc.Config{}), process.Lasting{Dir: r.state("")},
		process.Options{MaxOutput: 1000, ExecutorEnv: func(agent.Start) []msg.EnvVar { return nil }})
	require.NoError(r.t, err)
}

func (r *runs) state(c msg.ContainerID) string { return filepath.Join(r.dir, "containers", string(c)) }

// start starts an executor and waits until it has written the file ready in its sandbox, which is returned.
func (r *runs) start(c msg.ContainerID, line string, change func(*agent.Start)) (sandbox string) {
	r.t.Helper()
	sandbox = filepath.Join(r.dir, string(c))
	require.NoError(r.t, os.Mkdir(sandbox, 0o755))
	s := agent.Start{Container: c, Directory: sandbox, RecoveryTimeout: time.Minute, ShutdownGrace: time.Second,
		Executor: msg.ExecutorInfo{ID: "e", Command: &msg.CommandInfo{Value: "echo > ready; " + line, Shell: true}}}
	if change != nil {
		change(&s)
	}
	require.NoError(r.t, r.now.Start(s, func(e host.Exit) { r.exits <- exit{c, e} }))
	require.Eventually(r.t, func() bool {
		_, err := os.Stat(filepath.Join(sandbox, "ready"))
		return err == nil
	}, time.Minute, time.Millisecond)
	return sandbox
}

// end ends a run and leaves what lasts.
func (r *runs) end() {
	r.t.Helper()
	r.now.Leave()
	r.now.Shutdown(r.t.Context())
	require.NoError(r.t, r.now.Close())
}

// adopt begins another run, which knows some containers.
func (r *runs) adopt(keep ...msg.ContainerID) []msg.ContainerID {
	return r.now.Adopt(keep, func(c msg.ContainerID, e host.Exit) { r.exits <- exit{c, e} })
}

const untilGo = "until test -e go; do sleep 0.01; done; "

// docs/failures.md §6: the next run finds the executors of the last one, also those that have ended. It ends those that it does not
// know.
func TestAdopt(t *testing.T) {
	r := newRuns(t)
	runs, ends := r.start("runs", untilGo+"exit 5", nil), r.start("ends", untilGo+"seq 1 1000; exit 6", nil)
	r.start("unknown", "sleep 300", nil)
	r.start("brief", "sleep 300", func(s *agent.Start) { s.RecoveryTimeout = 0 }) // its framework does not checkpoint
	r.end()
	require.Equal(t, exit{"brief", host.Exit{Status: 15, Message: "it was ended by signal Terminated"}}, <-r.exits)
	require.Empty(t, r.exits)

	require.NoError(t, os.WriteFile(filepath.Join(ends, "go"), nil, 0o600))
	r.again()
	require.ElementsMatch(t, []msg.ContainerID{"runs", "ends"}, r.adopt("runs", "ends", "brief"))
	require.Equal(t, exit{"ends", host.Exit{Status: 6 << 8, Message: "it exited with status 6"}}, <-r.exits)
	require.FileExists(t, filepath.Join(ends, "stdout.1"), "its output was bounded while nobody looked after it")
	require.NoError(t, os.WriteFile(filepath.Join(runs, "go"), nil, 0o600))
	require.Equal(t, exit{"runs", host.Exit{Status: 5 << 8, Message: "it exited with status 5"}}, <-r.exits)

	require.NoError(t, r.now.Close())
	left, err := os.ReadDir(r.state(""))
	require.NoError(t, err)
	require.Empty(t, left)
	require.Empty(t, r.exits)
}

// One launcher can serve several runs of an agent.
func TestAdoptAgain(t *testing.T) {
	r := newRuns(t)
	r.start("runs", "sleep 300", nil)
	r.start("unknown", "sleep 300", nil)
	require.Equal(t, []msg.ContainerID{"runs"}, r.adopt("runs", "none"))
	r.now.Stop("runs")
	require.Equal(t, exit{"runs", host.Exit{Status: 9, Message: "it was ended by signal Killed"}}, <-r.exits)
	require.NoError(t, r.now.Close())
	require.Empty(t, r.exits, "nobody hears of the one that is not known")
}

// An executor whose agent does not come back ends by itself.
func TestNobodyAdopts(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	r := newRuns(t)
	sandbox := r.start("c", "trap 'echo > asked' TERM; while true; do sleep 0.01; done", func(s *agent.Start) { s.RecoveryTimeout, s.ShutdownGrace = time.Second, 2*time.Second })
	r.end()
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(r.state("c"), "state"))
		return strings.Contains(string(text), "Killed")
	}, time.Minute, time.Millisecond)
	require.FileExists(t, filepath.Join(sandbox, "asked"))
}

// Why an executor of command tasks ended early is told. It is this program, so it starts in the same directory.
func TestExecutorComplains(t *testing.T) {
	r := newRuns(t)
	sandbox := t.TempDir()
	s := agent.Start{Container: "c", Command: true, Directory: sandbox, RecoveryTimeout: time.Minute}
	require.NoError(t, r.now.Start(s, func(e host.Exit) { r.exits <- exit{"c", e} }))
	require.Contains(t, (<-r.exits).Message, "it exited with status 3: an executor ends in process")
}
