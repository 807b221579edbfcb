//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/role"
)

const patience = 2 * time.Minute

func TestMain(m *testing.M) {
	if os.Getenv("GRPCCLUSTER_MAIN") != "" {
		main()
		return
	}
	m.Run()
}

// process is a run of the program.
type process struct {
	*exec.Cmd
	t      *testing.T
	output string // a file
}

func start(t *testing.T, args ...string) process {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	args = append([]string{"-resources=cpus:2;mem:256"}, args...)
	p := process{exec.CommandContext(ctx, must(os.Executable()), args...), t, filepath.Join(t.TempDir(), "output")}
	out := must(os.Create(p.output))
	defer out.Close()
	p.Env, p.Stdout, p.Stderr = append(os.Environ(), "GRPCCLUSTER_MAIN=1"), out, out
	p.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p.Cancel = func() error { return syscall.Kill(-p.Process.Pid, syscall.SIGKILL) }
	t.Cleanup(func() {
		cancel()
		p.Wait()
		t.Logf("%v:\n%s", args, must(os.ReadFile(p.output)))
		require.Empty(t, p.said("DATA RACE"))
	})
	require.NoError(t, p.Start())
	return p
}

func (p process) said(pattern string) []string {
	return regexp.MustCompile(pattern).FindAllString(string(must(os.ReadFile(p.output))), -1)
}

func (p process) await(pattern string) string {
	require.Eventually(p.t, func() bool { return p.said(pattern) != nil }, patience, 10*time.Millisecond, "no output like %q", pattern)
	return p.said(pattern)[0]
}

// restart kills the process, and starts it again with these arguments.
func (p process) restart(args ...string) process {
	require.NoError(p.t, p.Process.Kill())
	require.Error(p.t, p.Wait())
	return start(p.t, args...)
}

// finishes checks that a scheduler ends with one result for each job.
func (p process) finishes(jobs int) {
	require.NoError(p.t, p.Wait())
	var want []string
	for n := 1; n <= jobs; n++ {
		want = append(want, fmt.Sprint(n, " squared is ", n*n))
	}
	require.ElementsMatch(p.t, want, p.said(`\d+ squared is .*`))
}

// startMaster also returns the flags of its cluster.
func startMaster(t *testing.T) (master process, address, dir string) {
	dir = "-dir=" + t.TempDir()
	master = start(t, "-address=127.0.0.1:0", dir, "master")
	return master, "-address=" + master.await(`127\.0\.0\.1:\d+`), dir
}

func TestOneCommandRunsAll(t *testing.T) {
	p := start(t)
	p.finishes(8)
	require.ErrorIs(t, syscall.Kill(-p.Process.Pid, 0), syscall.ESRCH, "a process is left")
}

func TestPageShowsTheWork(t *testing.T) {
	p := start(t, "-http=127.0.0.1:0", "-work=1h")
	metrics := p.await(`http://127\.0\.0\.1:\d+/`) + "metrics"

	require.Eventually(t, func() bool {
		answer := must(http.Get(metrics))
		defer answer.Body.Close()
		return strings.Contains(string(must(io.ReadAll(answer.Body))), "proffer_master_tasks_running 4\n")
	}, patience, 50*time.Millisecond)

	request := must(http.NewRequest(http.MethodGet, metrics, nil))
	request.Host = "other.example"
	answer := must(http.DefaultClient.Do(request))
	defer answer.Body.Close()
	require.Equal(t, http.StatusForbidden, answer.StatusCode)
}

func TestWeightsOfTheProgramReplaceStoredOnes(t *testing.T) {
	dir := t.TempDir()
	store := must(filestore.Open(dir + "/master"))
	old := must(registry.Put(registry.Weight{Weight: role.Weight{Role: "gold", Weight: 9}}))
	must(store.Commit(t.Context(), 0, []registry.Op{old}))
	require.NoError(t, store.Close())

	p := start(t, "-address=127.0.0.1:0", "-http=127.0.0.1:0", "-dir="+dir, "master")
	answer := must(http.Get(p.await(`http://127\.0\.0\.1:\d+/`) + "metrics"))
	defer answer.Body.Close()
	require.Contains(t, string(must(io.ReadAll(answer.Body))), `proffer_role_weight{role="gold"} 3`)
}

func TestPageStaysOnLoopback(t *testing.T) {
	_, err := servePage(nil, ":0")
	require.ErrorContains(t, err, "loopback")
}

func TestWorkFinishesAfterKills(t *testing.T) {
	master, address, dir := startMaster(t)
	worker := start(t, address, dir, "-name=one", "worker")
	scheduler := start(t, address, "-jobs=24", "scheduler")
	worker.await("starts job")
	master = master.restart(address, dir, "master")
	worker.await("(?s)(starts job.*){7}")
	first := worker
	worker = worker.restart(address, dir, "-name=one", "worker")
	worker.await("starts job")

	// Now both, so that the new master never hears of the running tasks.
	require.NoError(t, worker.Process.Signal(syscall.SIGSTOP))
	master.restart(address, dir, "master")
	third := worker.restart(address, dir, "-name=one", "worker")
	other := start(t, address, dir, "-name=two", "worker")
	scheduler.finishes(24)
	starts := 0
	for _, p := range []process{first, worker, third, other} {
		starts += len(p.said("starts job"))
	}
	require.Greater(t, starts, 24, "no job ran again")
}

func TestWorkerStopsInOrder(t *testing.T) {
	_, address, dir := startMaster(t)
	first := start(t, address, dir, "-name=one", "worker")
	scheduler := start(t, address, "-jobs=12", "scheduler")
	first.await("starts job")
	require.NoError(t, first.Process.Signal(syscall.SIGTERM))
	require.NoError(t, first.Wait())
	started := len(first.said("starts job"))
	require.Less(t, started, 12, "it went on taking tasks")
	scheduler.await(fmt.Sprintf("(?s)(squared is.*){%d}", started))
	require.Len(t, scheduler.said("squared is"), started, "it finishes what it has started")
	start(t, address, dir, "-name=two", "worker")
	scheduler.finishes(12)
}
