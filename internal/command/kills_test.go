//go:build linux

package command

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
)

var kills = flag.Int("kills", 0, "how many processes TestKills kills (default: 20, or 200 with PROFFER_TESTS=long-and-more)")

// victim is a process that is started again whenever it ends.
type victim struct {
	args []string
	env  string
	now  *exec.Cmd
	over chan struct{} // closed when now has ended
	log  string        // file
}

func (d *victim) start(t *testing.T) {
	t.Helper()
	log, err := os.OpenFile(d.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(t, err)
	defer log.Close()
	c, over := exec.Command(os.Args[0], d.args...), make(chan struct{})
	c.Env, c.Stdout, c.Stderr = append(os.Environ(), d.env), log, log
	require.NoError(t, c.Start())
	t.Cleanup(func() { _ = c.Process.Kill() })
	go func() {
		defer close(over)
		_ = c.Wait()
	}()
	d.now, d.over = c, over
}

func (d *victim) end(t *testing.T, s syscall.Signal) {
	t.Helper()
	_ = d.now.Process.Signal(s)
	select {
	case <-d.over:
	case <-time.After(20 * time.Second):
		t.Fatalf("%v did not end", d.args)
	}
}

// keep starts the daemon again if it has ended.
func (d *victim) keep(t *testing.T) {
	t.Helper()
	select {
	case <-d.over:
		d.start(t)
	default:
	}
}

// inSandboxes lists the processes whose working directory is in a sandbox, with that.
func inSandboxes(work string) map[int]string {
	found := map[int]string{}
	all, _ := filepath.Glob("/proc/[0-9]*")
	for _, proc := range all {
		if cwd, err := os.Readlink(proc + "/cwd"); err == nil && strings.HasPrefix(cwd, work+"/") {
			pid, _ := strconv.Atoi(filepath.Base(proc))
			found[pid] = cwd
		}
	}
	return found
}

// openFilesIn lists the files below dir that any process has open.
func openFilesIn(dir string) (found []string) {
	descriptors, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, descriptor := range descriptors {
		if file, err := os.Readlink(descriptor); err == nil && strings.HasPrefix(file, dir+"/") {
			found = append(found, file)
		}
	}
	return found
}

// tasksIn names the tasks of the executor with that sandbox: its id names them.
func tasksIn(sandbox string) []string {
	_, rest, _ := strings.Cut(sandbox, "/executors/")
	executor, _, _ := strings.Cut(rest, "/")
	return strings.Split(executor, "-")
}

// killInSandbox kills a random process of an executor, and returns the executor's tasks. It returns nil if it killed nothing.
func killInSandbox(work string, random *rand.Rand) []string {
	sandboxes := inSandboxes(work)
	if len(sandboxes) == 0 {
		return nil
	}
	pid := slices.Sorted(maps.Keys(sandboxes))[random.IntN(len(sandboxes))]
	p, err := os.FindProcess(pid) // p stays that process, even if its id is used again
	if err != nil || inSandboxes(work)[pid] != sandboxes[pid] || p.Kill() != nil {
		return nil
	}
	return tasksIn(sandboxes[pid])
}

// freePort is a port that no outgoing connection takes while its owner is away.
func freePort(t *testing.T, random *rand.Rand) string {
	t.Helper()
	for range 100 {
		at := fmt.Sprintf("127.0.0.1:%d", 10_000+random.IntN(20_000))
		if l, err := net.Listen("tcp", at); err == nil {
			l.Close()
			return at
		}
	}
	t.Fatal("no port is free")
	return ""
}

// docs/failures.md §1: master, agent, scheduler and executors are killed at random moments. Every task is accounted for, those that nobody
// killed run to their end and the scheduler hears how they ended, and no process and no sandbox is left.
func TestKills(t *testing.T) {
	long.Only(t, "kills processes of a cluster, and waits until it has recovered")
	count := cmp.Or(*kills, long.OrMore(t, 200, 20))
	random := long.Rand(t)
	ports := rand.New(rand.NewPCG(uint64(os.Getpid()), 0))
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	work, at := filepath.Join(dir, "agent"), freePort(t, ports)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "master"), []byte("http://"+at), 0o600))
	master := &victim{args: []string{"master", "--registry", filepath.Join(dir, "registry"), "--listen", at}, env: asProffer + "=1", log: filepath.Join(dir, "master.log")}
	agent := &victim{args: []string{"agent", "--master", "http://" + at, "--work-dir", work, "--listen", freePort(t, ports),
		"--resources", "cpus:8;mem:4096;disk:1000", "--keep-sandboxes", "1m"}, env: asProffer + "=1", log: filepath.Join(dir, "agent.log")}
	scheduler := &victim{env: asScheduler + "=" + dir, log: filepath.Join(dir, "scheduler.log")}
	t.Cleanup(func() { // if the test failed: tasks outlive their agent
		for pid, sandbox := range inSandboxes(work) {
			if p, err := os.FindProcess(pid); err == nil && inSandboxes(work)[pid] == sandbox {
				_ = p.Kill()
			}
		}
	})
	daemons := []*victim{master, agent, scheduler}
	for _, d := range daemons {
		d.start(t)
	}
	defer func() {
		if t.Failed() {
			for _, d := range daemons {
				text, _ := os.ReadFile(d.log)
				t.Logf("%s:\n%s", d.log, text[max(0, len(text)-5000):])
			}
		}
	}()
	require.Eventually(t, func() bool { return len(inSandboxes(work)) > 0 }, 30*time.Second, 10*time.Millisecond, "no task runs")

	killed := map[string]bool{} // tasks whose executor was
	for range count {
		time.Sleep(time.Duration(random.IntN(3000)) * time.Millisecond)
		var tasks []string
		if random.IntN(4) == 0 {
			tasks = killInSandbox(work, random)
		}
		if tasks == nil {
			daemons[random.IntN(len(daemons))].end(t, syscall.SIGKILL)
		}
		for _, task := range tasks {
			killed[task] = true
		}
		for _, d := range daemons {
			d.keep(t)
		}
	}

	require.NoError(t, os.WriteFile(filepath.Join(dir, "stop"), nil, 0o600))
	var a accounts
	for late := time.Now().Add(3 * time.Minute); time.Now().Before(late); time.Sleep(100 * time.Millisecond) {
		for _, d := range daemons {
			d.keep(t)
		}
		if a = account(dir, killed); len(a.open) == 0 {
			break
		}
	}
	require.Empty(t, a.open, "not accounted for")
	require.Empty(t, a.wrong)
	t.Logf("%d tasks: %v", a.all, a.states)

	scheduler.end(t, syscall.SIGTERM)
	agent.end(t, syscall.SIGKILL)
	clean, lines := startProffer(t, agent.args...) // it finds what the others have left
	require.True(t, lines.Scan(), "the agent does not start again")
	var emptied []string
	if long.AllCases() { // the agent keeps these files for two minutes
		emptied = []string{"containers", "frameworks"}
	}
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		require.Empty(t, inSandboxes(work), "processes are left")
		require.Empty(t, openFilesIn(filepath.Join(work, "containers")), "executors or their parents are left")
		for _, dir := range emptied {
			left, err := os.ReadDir(filepath.Join(work, dir))
			require.NoError(t, err)
			require.Empty(t, left, dir)
		}
	}, 4*time.Minute, 500*time.Millisecond)
	clean.finish(t)
	master.end(t, syscall.SIGTERM)
}

// accounts is what became of the tasks.
type accounts struct {
	all    int
	open   []string       // not ended yet
	wrong  []string       // ended as they may not
	states map[string]int // how many ended how
}

func account(dir string, killed map[string]bool) accounts {
	a := accounts{states: map[string]int{}}
	last := map[msg.TaskID]told{} // what the agent said of the end, else what the master did
	journal := readJournal(dir)
	for _, e := range journal {
		if u := e.Update; u != nil && u.End && (u.Agents || !last[u.Task].Agents) {
			last[u.Task] = *u
		}
	}
	is := func(id msg.TaskID, what string) bool {
		_, err := os.Stat(filepath.Join(dir, string(id)+what))
		return err == nil
	}
	for _, e := range journal {
		id := e.Launch
		if id == "" {
			continue
		}
		end := last[id]
		want := map[int]string{0: "TASK_FINISHED", 1: "TASK_FAILED"}[e.Status]
		line := fmt.Sprintf("task %s: %s %s %q", id, end.State, end.Reason, end.Message)
		a.all++
		a.states[strings.TrimSpace(end.State+" "+string(end.Reason))]++
		switch {
		case end.State == "":
			a.open = append(a.open, line+"nothing was told")
		case killed[string(id)]:
		case is(id, ".began") && !is(id, ".ended"):
			a.open = append(a.open, line+", and it began and did not end")
		case is(id, ".ended") && !end.Agents:
			a.open = append(a.open, line+", and its agent has not told")
		case is(id, ".ended") && end.State != want:
			a.wrong = append(a.wrong, line+", not "+want)
		case !is(id, ".began") && end.Reason == msg.ReasonExecutorTerminated: // its agent was killed between TASK_STARTING and the start
		case !is(id, ".began") && end.State == want:
			a.wrong = append(a.wrong, line+", and it never began")
		}
	}
	return a
}
