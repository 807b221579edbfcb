package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/httplink"
)

// In these tests the leader of three masters gets a fault that never heals. docs/cluster/etcd.md says how long each may stop new work.

// The leader's disk hangs, while another member leads etcd. The hung member still forwards the renewals of the lease.
func TestWorkGoesOnBesideAHungMember(t *testing.T) {
	long.Only(t, "waits for a real lease")
	m := newMasters(t, false, "--etcd-lease", "4")
	var logs []*pipeLog
	for i := range m.programs {
		logs = append(logs, newPipeLog(t, filepath.Join(m.dir, fmt.Sprint("m", i), "etcd.log")))
		m.start(t, i)
	}
	w := startWork(t, m)

	sick := m.leader(t, 0)
	healthy := m.client(t, (sick+1)%3)
	defer healthy.Close()
	m.moveEtcdLead(t, sick, healthy)

	// Every member logs a write that fails. So the sick one stops applying its writes, as it would if it could not store them.
	logs[sick].hang(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := healthy.Put(ctx, "key", "", clientv3.WithLease(1))
	require.ErrorContains(t, err, "lease not found")

	m.programs[sick].await(t, "the registry does not work")
	w.requireProgress(t, sick)
}

func TestWorkGoesOnBesideAFrozenLeader(t *testing.T) {
	onlyWithAllCases(t, "waits for a real lease")
	m := startMasters(t, false)
	w := startWork(t, m)

	sick := m.leader(t, 0)
	require.NoError(t, m.programs[sick].Process.Signal(syscall.SIGSTOP))

	// Each new agent or scheduler begins at a random master. A long poll at the frozen one would take over a minute.
	const newcomers = 20
	var informed atomic.Int64
	for range newcomers {
		masters := httplink.Masters{Transport: httplink.New(httplink.Config{}), Addresses: m.nodes()}
		isInformed := false
		stop, err := masters.Detect(t.Context(), "newcomer", func(leader msg.Node) {
			if !isInformed && leader != "" && leader != m.nodes()[sick] {
				isInformed = true
				informed.Add(1)
			}
		})
		require.NoError(t, err)
		defer stop()
	}
	require.Eventually(t, func() bool { return informed.Load() == newcomers }, time.Minute, 100*time.Millisecond, "a newcomer knows no new leader")

	w.requireProgress(t, sick)
}

// A firewall drops all that goes to the leader's port. Its member of etcd is well.
func TestWorkGoesOnBesideAnUnreachableLeader(t *testing.T) {
	onlyWithAllCases(t, "waits for real pings")
	m := newMasters(t, false)
	m.behind = m.addresses
	m.addresses = nil
	var firewalls []*firewall
	for _, address := range m.behind {
		f := startFirewall(t, address)
		firewalls = append(firewalls, f)
		m.addresses = append(m.addresses, f.Addr().String())
	}
	for i := range m.programs {
		m.start(t, i)
	}
	w := startWork(t, m)

	sick := m.leader(t, 0)
	firewalls[sick].drops.Store(true)
	w.requireProgress(t, sick)
}

// onlyWithAllCases skips a test below the level long.
func onlyWithAllCases(t *testing.T, why string) {
	t.Helper()
	long.Only(t, why)
	if !long.AllCases() {
		t.Skipf("PROFFER_TESTS=long runs this test, which %s", why)
	}
}

// work is an agent, and a command that runs on it from before the fault.
type work struct {
	*masters
	files string // the directory where the commands write
	old   string // the id of that command's run
}

func startWork(t *testing.T, m *masters) *work {
	w := &work{masters: m, files: t.TempDir()}
	for i := range m.programs {
		m.leader(t, i)
	}

	agent, err := daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: m.addresses, NoLimits: true,
		Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: "cpus:4;mem:1024;disk:100"}})
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		_ = agent.Stop(ctx) // an error: no master has answered
	})

	w.old = w.submit(t, `echo started >>"$DIR/old"; until [ -e "$DIR/new" ]; do sleep 0.1; done`)
	require.Eventually(t, func() bool { return w.read("old") != "" }, time.Minute, 10*time.Millisecond, "the old command does not start")
	return w
}

// requireProgress waits for another leader. Then a new command must run, and the old one must end well without a second start.
func (w *work) requireProgress(t *testing.T, sick int) {
	t.Helper()
	began := time.Now()
	for w.leader(t, (sick+1)%3) == sick {
		require.Less(t, time.Since(began), time.Minute, "the sick master still leads:\n%s", w.programs[sick].log)
		time.Sleep(100 * time.Millisecond)
	}

	w.command(t, "wait", w.submit(t, `echo started >>"$DIR/new"`))
	w.command(t, "wait", w.old)
	require.Equal(t, "started\n", w.read("new"))
	require.Equal(t, "started\n", w.read("old"))
}

// submit submits a shell script, and returns the id of its run.
func (w *work) submit(t *testing.T, script string) string {
	t.Helper()
	return w.command(t, "submit", "--env", "DIR="+w.files, "--", "sh", "-c", script)
}

// command runs a client command with the addresses of all masters. It must succeed within two minutes.
func (w *work) command(t *testing.T, verb string, args ...string) (output string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()

	var stderr strings.Builder
	c := exec.CommandContext(ctx, os.Args[0], append([]string{verb, "--master", strings.Join(w.addresses, ",")}, args...)...)
	c.Env = append(os.Environ(), asProgram+"=1")
	c.Stderr = &stderr

	stdout, err := c.Output()
	require.NoError(t, err, "proffer %s: %s", verb, &stderr)
	return strings.TrimSpace(string(stdout))
}

// read returns what a command has written to a file.
func (w *work) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(w.files, name)) // an error: nothing yet
	return string(text)
}

// moveEtcdLead makes sure that the member of master i does not lead etcd.
func (m *masters) moveEtcdLead(t *testing.T, i int, to *clientv3.Client) {
	from := m.client(t, i)
	defer from.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	target, err := to.Status(ctx, to.Endpoints()[0])
	require.NoError(t, err)

	for {
		own, err := from.Status(ctx, from.Endpoints()[0])
		require.NoError(t, err)
		if own.Leader != 0 && own.Leader != own.Header.MemberId {
			return
		}

		_, _ = from.MoveLeader(ctx, target.Header.MemberId) // the next status shows the outcome
		time.Sleep(10 * time.Millisecond)
	}
}

// pipeLog is a named pipe in the place of a log file.
type pipeLog struct {
	reader  *os.File
	drained chan struct{} // closed when nobody reads any more
}

func newPipeLog(t *testing.T, path string) *pipeLog {
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	reader, err := os.OpenFile(path, os.O_RDWR, 0) // so it never sees the end of the file
	require.NoError(t, err)
	t.Cleanup(func() { reader.Close() })

	l := &pipeLog{reader: reader, drained: make(chan struct{})}
	go func() {
		defer close(l.drained)
		_, _ = io.Copy(io.Discard, reader) // an error: hang or the clean-up has ended it
	}()
	return l
}

// hang fills the pipe, so that each further write blocks.
func (l *pipeLog) hang(t *testing.T) {
	require.NoError(t, l.reader.SetReadDeadline(time.Unix(1, 0)))
	<-l.drained

	fd, err := syscall.Open(l.reader.Name(), syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	require.NoError(t, err)
	defer syscall.Close(fd)

	for err == nil {
		_, err = syscall.Write(fd, []byte{'\n'})
	}
	require.ErrorIs(t, err, syscall.EAGAIN)
}

// firewall is a TCP proxy that can drop all data.
type firewall struct {
	net.Listener
	drops atomic.Bool
}

func startFirewall(t *testing.T, to string) *firewall {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })

	f := &firewall{Listener: listener}
	go f.forward(to)
	return f
}

func (f *firewall) forward(to string) {
	for {
		near, err := f.Accept()
		if err != nil {
			return
		}

		far, err := net.Dial("tcp", to)
		if err != nil {
			near.Close()
			continue
		}
		go f.pass(near, far)
		go f.pass(far, near)
	}
}

// pass copies one direction of a connection. While the firewall drops data, it does not pass on the end, either.
func (f *firewall) pass(to, from net.Conn) {
	defer from.Close()

	for buffer := make([]byte, 32<<10); ; {
		n, err := from.Read(buffer)
		if !f.drops.Load() {
			_, _ = to.Write(buffer[:n]) // an error shows in the other direction
			if err != nil {
				to.Close()
			}
		}
		if err != nil {
			return
		}
	}
}
