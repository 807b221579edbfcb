//go:build unix

package command

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// A command's output and status come back, from a cluster that ends with it.
func TestRunOnItsOwnCluster(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	programs := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(programs, "own-program"), []byte("#!/bin/sh\necho found\n"), 0o700))
	t.Setenv("PATH", programs+string(os.PathListSeparator)+os.Getenv("PATH"))
	for _, c := range []struct {
		args        []string
		status      int
		out, errors string
	}{
		{[]string{"--", "sh", "-c", "echo hello; echo oops >&2; exit 3"}, 3, "hello\n", "oops\n"},
		{[]string{"--cpus", "0.1", "--mem", "32", "--role", "dev", "--name", "a name", "printf", "%s.", "a b", "$HOME", ""}, 0, "a b.$HOME..", "TASK_FINISHED"},
		{[]string{"--", "sh", "-c", "kill -9 $$"}, 137, "", "signal Killed"},
		{[]string{"--", "no-such-program"}, cli.ExitFail, "", "not found"},
		{[]string{"--", "own-program"}, 0, "found\n", ""}, // in the PATH of whoever runs it
		{[]string{"--", "head", "-c", "3000000", "/dev/zero"}, 0, strings.Repeat("\x00", 3_000_000), ""},
	} {
		var out, told bytes.Buffer
		start := time.Now()
		require.Equal(t, c.status, run(append([]string{"run"}, c.args...), nil, &out, &told), told.String())
		t.Logf("%v took %v", c.args[:2], time.Since(start))
		require.Equal(t, c.out, out.String())
		require.Contains(t, told.String(), c.errors)
		left, err := os.ReadDir(temp)
		require.NoError(t, err)
		require.Empty(t, left)
	}
}

// The same on a cluster elsewhere, with its credentials and without. Of several masters one that answers will do.
func TestRunOnAMaster(t *testing.T) {
	file := filepath.Join(t.TempDir(), "credentials")
	require.NoError(t, os.WriteFile(file, []byte("ops s3cret\n"), 0o600))
	s := startLocal(t, "--credentials", file)
	var out, told bytes.Buffer
	require.Equal(t, 5, run([]string{"run", "--master", "127.0.0.1:1," + strings.TrimPrefix(s.master, "http://"), "--credentials", file, "--", "sh", "-c", "echo hello; exit 5"}, nil, &out, &told), told.String())
	require.Equal(t, "hello\n", out.String())
	told.Reset()
	require.Equal(t, cli.ExitFail, run([]string{"run", "--master", s.master, "--", "true"}, nil, io.Discard, &told))
	require.Contains(t, told.String(), "401 Unauthorized")
	s.end(t, syscall.SIGTERM)
	told.Reset()
	require.Equal(t, cli.ExitFail, run([]string{"run", "--master", s.master, "--", "true"}, nil, io.Discard, &told))
	require.Contains(t, told.String(), "connection refused")
}

// Agents bound what they keep of a command's output. Two files of it are there at any time.
func TestRunReadsRotatedOutput(t *testing.T) {
	s := startLocal(t, "--max-output", "1")
	var out, told bytes.Buffer
	require.Equal(t, 0, run([]string{"run", "--master", s.master, "--", "seq", "1000001", "1200000"}, nil, &out, &told), told.String())
	all := strings.Fields(out.String())
	require.Len(t, all, 200_000)
	require.True(t, slices.IsSorted(all))
	s.end(t, syscall.SIGTERM)
}

// What a command writes after it has emptied its output is new.
func TestFollowEmptiedFile(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "frameworks/F/executors/E/runs/C/stdout")
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, []byte("a long line\n"), 0o600))
	s := httptest.NewServer(mesosv1.AgentAPI{Files: mesosv1.Sandboxes{WorkDir: dir}})
	defer s.Close()
	f := &follower{ended: make(chan struct{}), stopped: make(chan struct{})}
	out := &lines{want: "line", seen: make(chan struct{})}
	copied := make(chan error)
	go func() {
		copied <- f.copy(t.Context(), &mesosv1.AgentClient{URL: s.URL}, "/frameworks/F/executors/E/runs/latest/stdout", out)
	}()
	<-out.seen
	require.NoError(t, os.WriteFile(file, []byte("short\n"), 0o600))
	close(f.ended)
	require.NoError(t, <-copied)
	require.Equal(t, "a long line\nshort\n", out.all.String())
}

// breakable forwards connections to a server until they are broken.
type breakable struct {
	net.Listener
	mu   sync.Mutex
	open []net.Conn
}

func forward(t *testing.T, to string) *breakable {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	b := &breakable{Listener: l}
	t.Cleanup(func() { _ = l.Close(); b.cut() })
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", to)
			if err != nil {
				_ = from.Close()
				return
			}
			b.mu.Lock()
			b.open = append(b.open, from, server)
			b.mu.Unlock()
			go func() { _, _ = io.Copy(server, from); _ = server.Close() }()
			go func() { _, _ = io.Copy(from, server); _ = from.Close() }()
		}
	}()
	return b
}

func (b *breakable) cut() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range b.open {
		_ = c.Close()
	}
	b.open = nil
}

// A command outlives a short loss of contact to the master.
func TestRunComesBack(t *testing.T) {
	s := startLocal(t)
	between := forward(t, strings.TrimPrefix(s.master, "http://"))
	gate := filepath.Join(t.TempDir(), "gate")
	out, told := &lines{want: "ready", seen: make(chan struct{})}, &bytes.Buffer{}
	status := make(chan int)
	go func() {
		status <- run([]string{"run", "--master", between.Addr().String(), "--", "sh", "-c", "echo ready; until [ -e " + gate + " ]; do sleep 0.01; done; echo done; exit 6"}, nil, out, told)
	}()
	select {
	case <-out.seen:
	case s := <-status:
		t.Fatalf("ended with status %d: %s", s, told)
	}
	between.cut()
	require.NoError(t, os.WriteFile(gate, nil, 0o600))
	require.Equal(t, 6, <-status, told.String())
	require.Equal(t, "ready\ndone\n", out.all.String())
	s.end(t, syscall.SIGTERM)
}

// After a loss of contact the master may tell the last state before the agent tells it again. Only the agent knows the status.
func TestRunWaitsForStatus(t *testing.T) {
	j := job{task: "1", output: &follower{}}
	last := msg.TaskStatus{Task: "1", State: msg.TaskFailed, Source: msg.SourceMaster, Reason: msg.ReasonReconciliation}
	require.Nil(t, j.update(t.Context(), last))
	require.NotNil(t, j.waited)
	own := msg.TaskStatus{Task: "1", State: msg.TaskFailed, Source: msg.SourceExecutor, Message: "command exited with status 6"}
	require.Equal(t, &own, j.update(t.Context(), own))
	require.Equal(t, 6, commandStatus(own))
}

// An interrupt while the master is away cannot kill the task yet, and says how to leave.
func TestRunInterruptedWithoutMaster(t *testing.T) {
	s := startLocal(t)
	between := forward(t, strings.TrimPrefix(s.master, "http://"))
	out := &lines{want: "ready", seen: make(chan struct{})}
	told := &lines{want: "another interrupt leaves at once", seen: make(chan struct{})}
	first, interrupt := context.WithCancel(t.Context())
	second, leave := context.WithCancel(t.Context())
	defer leave()
	status := make(chan int)
	go func() {
		status <- runUntil(first, second, []string{"--master", between.Addr().String(), "--", "sh", "-c", "echo ready; exec sleep 300"}, out, told)
	}()
	<-out.seen
	require.NoError(t, between.Close())
	between.cut()
	interrupt()
	<-told.seen
	leave()
	require.Equal(t, cli.ExitInterrupted, <-status)
	s.end(t, syscall.SIGTERM)
}

// lines passes on when a text was written.
type lines struct {
	mu   sync.Mutex
	all  bytes.Buffer
	want string
	seen chan struct{}
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := strings.Contains(l.all.String(), l.want)
	l.all.Write(p)
	if !before && strings.Contains(l.all.String(), l.want) {
		close(l.seen)
	}
	return len(p), nil
}

// An interrupt kills the task, gently; a second one leaves at once.
func TestRunInterrupted(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for _, c := range []struct {
		line   string
		twice  bool
		status int
	}{
		{"echo ready; exec sleep 300", false, 128 + int(syscall.SIGTERM)},
		{"trap 'echo bye; exit 4' TERM; echo ready; while :; do sleep 0.01; done", false, 4},
		{"trap '' TERM; echo ready; sleep 300", true, cli.ExitInterrupted},
	} {
		out, told := &lines{want: "ready", seen: make(chan struct{})}, &bytes.Buffer{}
		first, interrupt := context.WithCancel(t.Context())
		second, leave := context.WithCancel(t.Context())
		status := make(chan int)
		go func() { status <- runUntil(first, second, []string{"--", "sh", "-c", c.line}, out, told) }()
		select {
		case <-out.seen:
		case s := <-status:
			t.Fatalf("ended with status %d: %s", s, told)
		}
		start := time.Now()
		interrupt()
		if c.twice {
			leave()
		}
		require.Equal(t, c.status, <-status, told.String())
		require.Less(t, time.Since(start), 3*time.Second)
		require.Equal(t, c.status == 4, strings.Contains(out.all.String(), "bye"))
		leave()
	}
}

// A reader that has read enough ends the command, and that is no error.
func TestRunIntoAClosedPipe(t *testing.T) {
	c := exec.CommandContext(t.Context(), "sh", "-c", `"$0" run -- sh -c 'while :; do echo y; done' | head -n 1`, os.Args[0])
	var told bytes.Buffer
	c.Env, c.Stderr = append(os.Environ(), asProffer+"=1", "TMPDIR="+t.TempDir()), &told
	out, err := c.Output()
	require.NoError(t, err)
	require.Equal(t, "y\n", string(out))
	require.NotContains(t, told.String(), "broken pipe")
}

func TestRunRefuses(t *testing.T) {
	for args, want := range map[string]string{
		"":                          "name a command",
		"--cpus 0 true":             `--cpus "0": want a number of processors above 0`,
		"--mem 1GB true":            `--mem "1GB": want a number of MiB`,
		"--role a//b true":          "--role: ",
		"--master ftp://x true":     "want http://HOST:PORT",
		"--credentials /x true":     "--credentials needs --master",
		"--master h:1 --name x":     "name a command",
		"--master http://u:p@h tru": "want http://HOST:PORT",
		"cat a\xff":                 `"a\xff" is not UTF-8`,
	} {
		var told bytes.Buffer
		require.Equal(t, cli.ExitUsage, run(append([]string{"run"}, strings.Fields(args)...), nil, io.Discard, &told), args)
		require.Contains(t, told.String(), want)
		require.Equal(t, 1, strings.Count(told.String(), "\n"), told.String())
	}
}

func TestWhyWaiting(t *testing.T) {
	j := &job{runOptions: runOptions{needs: resource.MustParse("cpus:4;mem:64"), role: "dev"}}
	require.Contains(t, j.whyWaiting(), `the master has sent no offer yet. Either no agent has registered, or others use all resources, or role "dev" has reached its limit`)
	j.most = &msg.Offer{Hostname: "h1", Resources: resource.MustParse("cpus:2;mem:512")}
	require.Contains(t, j.whyWaiting(), "no offer was large enough. The largest, of h1, has cpus:2, and the command needs cpus:4")
}

// docs/failures.md §2: the ends of commands, in words of their messages.
func TestCommandStatus(t *testing.T) {
	for _, c := range []struct {
		state   msg.TaskState
		message string
		status  int
	}{
		{msg.TaskFinished, "Command exited with status 0", 0},
		{msg.TaskFinished, "", 0},
		{msg.TaskFailed, "Command exited with status 255", 255},
		{msg.TaskFailed, "Command exited with status 0; its health check failed", 1},
		{msg.TaskKilled, "Command terminated with signal Terminated", 143},
		{msg.TaskKilled, "Command exited with status 0", 0},
		{msg.TaskFailed, "Command terminated with signal Segmentation fault", 139},
		{msg.TaskFailed, "Command terminated with signal Killed; it ran longer than its maximum of 1m0s", 137},
		{msg.TaskKilled, "killed before its command was started", cli.ExitInterrupted},
		{msg.TaskLost, "the agent is gone", 1},
	} {
		require.Equal(t, c.status, commandStatus(msg.TaskStatus{State: c.state, Message: c.message}), c.message)
	}
}
