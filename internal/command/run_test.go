//go:build unix

package command

import (
	"bytes"
	"context"
	"io"
	"net"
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

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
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
	require.Contains(t, told.String(), "--credentials")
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
	long.Only(t, "waits for real retries")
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
		go func() {
			status <- runUntil(first, second, []string{"--grace", "5m", "--", "sh", "-c", c.line}, out, told)
		}()
		select {
		case <-out.seen:
		case s := <-status:
			t.Fatalf("ended with status %d: %s", s, told)
		}
		interrupt()
		if c.twice {
			leave()
		}
		select {
		case s := <-status:
			require.Equal(t, c.status, s, told.String())
		case <-time.After(2 * time.Minute):
			t.Fatal("it waits for the grace period, or for the end of the command")
		}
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
		"":                                 "name a command",
		"--cpus 0 true":                    `--cpus "0": want a number of processors above 0`,
		"--mem 1X true":                    `--mem "1X": want a number of MiB`,
		"--role a//b true":                 "--role: ",
		"--master ftp://x true":            "want http://HOST:PORT",
		"--credentials /x true":            "--credentials needs --master",
		"--master h:1 --name x":            "name a command",
		"--master http://u:p@h tru":        "want http://HOST:PORT",
		"--gpus 0.5 true":                  `--gpus "0.5": want a whole number`,
		"--ports -1 true":                  `--ports "-1": want a whole number`,
		"--resources cpu:1 true":           "cpus",
		"--resources ports:[80-80] true":   "Use --ports",
		"--resources disk(a):1 true":       "not a plain amount",
		"--resources cpus:2 --cpus 1 true": "--cpus and --resources both",
		"--on rack:a true":                 "want one NAME=VALUE",
		"--volume v true":                  "name it with --role",
		"--volume ../v --role r true":      `--volume "../v"`,
		"--env NO_SUCH_VARIABLE true":      "no such variable",
		"--env =x true":                    "--env: want NAME=VALUE",
		"--time 10 true":                   "such as 90s",
		"--time 0s true":                   "above 0",
		"--array 5-1 true":                 "must not be above",
		"--array 1-9:2 true":               "such as 1-100",
		"--array 0-1000000 true":           "split the range",
		"--array 1-2 --each x true":        "exclude each other",
		"--each /dev/null true":            "the list is empty",
		"--each /no/such/list true":        "no such file",
		"cat a\xff":                        `"a\xff" is not UTF-8`,
	} {
		var told bytes.Buffer
		require.Equal(t, cli.ExitUsage, run(append([]string{"run"}, strings.Fields(args)...), nil, io.Discard, &told), args)
		require.Contains(t, told.String(), want)
		require.Equal(t, 1, strings.Count(told.String(), "\n"), told.String())
	}
}
