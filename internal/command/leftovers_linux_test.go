package command

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/proffer-go/proffer/internal/test/long"
)

// oneGPU is a master and an agent with one gpu, each in a process of its own.
type oneGPU struct {
	submitter
	t             *testing.T
	dir, url, id  string
	master, agent *server
	agentURL      string
}

func startOneGPU(t *testing.T, agentFlags ...string) *oneGPU {
	c := &oneGPU{t: t, dir: t.TempDir(), url: "127.0.0.1:0", agentURL: "127.0.0.1:0"}
	c.startMaster()
	c.submitter = submitter{t, []string{"--master", c.url}}
	c.startAgent(agentFlags...)
	return c
}

// start starts a daemon at an address, and returns the words that it prints when it is ready.
func (c *oneGPU) start(at string, args ...string) (*server, []string) {
	s, lines := startProffer(c.t, append(args, "--listen", strings.TrimPrefix(at, "http://"))...)
	require.True(c.t, lines.Scan(), s.errs.String())
	c.t.Cleanup(func() {
		_ = s.Process.Signal(syscall.SIGTERM) // an error: it has ended
		_ = s.Wait()
	})
	return s, strings.Fields(lines.Text())
}

func (c *oneGPU) startMaster() {
	s, words := c.start(c.url, "master", "--registry", c.dir+"/registry")
	c.master, c.url = s, words[1]
}

func (c *oneGPU) startAgent(flags ...string) {
	s, words := c.start(c.agentURL, append([]string{"agent", "--master", c.url, "--work-dir", c.dir + "/agent",
		"--limits=false", "--resources", "cpus:2;mem:1024;disk:100;gpus:1"}, flags...)...)
	c.agent, c.id, c.agentURL = s, words[1], words[2]
}

// undrain waits for the end of a drain, and puts the agent back into use.
func (c *oneGPU) undrain() {
	require.Eventually(c.t, func() bool { status, _, _ := c.try("undrain " + c.id); return status == 0 }, time.Minute, 50*time.Millisecond)
}

// stubborn returns a script that ignores SIGTERM, and writes its process id to a file.
func (c *oneGPU) stubborn(file string) string {
	return fmt.Sprintf(`trap "" TERM; echo $$ >%s; exec sleep 300`, filepath.Join(c.dir, file))
}

// killedRun starts a proffer run with the gpu and an hour of grace, and kills it. It returns the id of the command's process.
func (c *oneGPU) killedRun() int {
	startProffer(c.t, "run", "--master", c.url, "--name", "hog", "--gpus", "1", "--grace", "1h", "--", "sh", "-c", c.stubborn("pid"))
	pid := pidIn(c.t, c.dir+"/pid")
	c.do("kill hog")
	return pid
}

// submitNext submits a run that needs the gpu, and fails if a process still exists.
func (c *oneGPU) submitNext(pid int) string {
	id := c.do("submit --gpus 1", fmt.Sprintf(`! grep -s '^State:.[^ZX]' /proc/%d/status`, pid))
	c.await("why "+id, "other tasks use the resources")
	return id
}

// docs/failures.md §8
func TestKilledRunKeepsItsResources(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	for name, end := range map[string]func(*oneGPU){
		"kill --now": func(c *oneGPU) { c.do("kill --now hog") },
		"drain": func(c *oneGPU) {
			c.do("drain --max-grace 1ms " + c.id)
			c.undrain()
		},
		"failover": func(c *oneGPU) {
			long.Only(c.t, "waits until an agent finds a new master")
			c.master.finish(c.t)
			c.startMaster()
			c.await("ps hog", "killing")
			c.do("kill --now hog")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startOneGPU(t)
			next := c.submitNext(c.killedRun())
			require.Regexp(t, `hog +killing `, c.do("ps"))
			require.Contains(t, c.do("agents"), " 1/1 ")
			end(c)
			c.do("wait " + next)
			require.NotContains(t, c.do("ps"), "hog")
		})
	}
}

// docs/failures.md §8
func TestKillNowEndsASubmittedRunThatIsEnding(t *testing.T) {
	t.Parallel()
	c := startOneGPU(t)
	id := c.do("submit --grace 1h", c.stubborn("pid"))
	pid := pidIn(t, c.dir+"/pid")
	c.do("kill " + id)
	c.do("kill --now " + id)
	c.fails("wait "+id, 128+9, "killed")
	requireGone(t, pid)
}

// holdAtExit keeps a process from ending, as a broken driver does. It does so as a debugger, until release is called.
func holdAtExit(t *testing.T, pid int) (release func()) {
	seized, done := make(chan syscall.Errno), make(chan struct{})
	go func() {
		runtime.LockOSThread() // the thread ends with this goroutine, and that lets the process go
		_, _, errno := unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_SEIZE, uintptr(pid), 0, unix.PTRACE_O_TRACEEXIT, 0, 0)
		seized <- errno
		select {
		case <-done:
		case <-t.Context().Done():
		}
		_ = unix.PtraceDetach(pid) // the main thread never ends
	}()
	if errno := <-seized; errno != 0 {
		t.Skipf("this user may not trace a process: %v", errno)
	}
	return func() { close(done) }
}

// A process survives SIGKILL. Its run ends as usual, but its gpu stays used, even after a restart of master and agent.
//
// docs/failures.md §1 a process survives SIGKILL; §8
func TestSurvivorKeepsItsGPU(t *testing.T) {
	t.Parallel()
	long.Only(t, "waits until the agent gives a process up")
	for _, submitted := range []bool{true, false} {
		t.Run(fmt.Sprint("submitted=", submitted), func(t *testing.T) {
			t.Parallel()
			c := startOneGPU(t)
			var pid int
			if submitted {
				c.do("submit --name hog --gpus 1", c.stubborn("pid"))
				pid = pidIn(t, c.dir+"/pid")
			} else {
				pid = c.killedRun()
			}
			release := holdAtExit(t, pid)
			next := c.submitNext(pid)
			c.do("kill --now hog")
			trouble := fmt.Sprint("survived SIGKILL, and keep the resources of their tasks: ", pid)
			c.await("agents", trouble)
			if submitted {
				c.fails("wait r1", 128+9, "killed")
			}
			c.agent.finish(t)
			c.master.finish(t)
			c.startMaster()
			c.startAgent()
			c.await("agents", trouble)
			c.await("why "+next, "other tasks use the resources")
			release()
			c.do("wait " + next)
			require.NotContains(t, c.do("agents"), "Trouble")
			require.NoFileExists(t, c.dir+"/agent/survivors.json")
		})
	}
}

// docs/failures.md §9
func TestSickAgentGetsNoTasks(t *testing.T) {
	t.Parallel()
	check := filepath.Join(t.TempDir(), "check")
	require.NoError(t, os.WriteFile(check, []byte("printf '\\n\\033[2Jno scratch disk\\nmore\\n'; test -e $0.ok"), 0o600))
	c := startOneGPU(t, "--health-check", "sh "+check)
	id := c.do("submit", "true")
	c.await("why "+id, "fails its health check: ")
	c.await("agents", "no scratch disk")
	shown := c.do("agents")
	require.Contains(t, shown, " sick ")
	require.NotContains(t, shown, "\033")
	require.NotContains(t, shown, "more")

	require.NoError(t, os.WriteFile(check+".ok", nil, 0o600))
	c.agent.finish(t) // the next check would come after a minute
	c.startAgent("--health-check", "sh "+check)
	c.do("wait " + id)
	require.Contains(t, c.do("agents"), " active ")
	c.fails("agent --work-dir "+c.dir+"/other --listen 127.0.0.1:0 --health-check "+check, 1, "--health-check")
}
