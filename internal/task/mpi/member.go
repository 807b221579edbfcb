//go:build unix

package mpi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/proffer-go/proffer/internal/task/taskenv"
)

// Exit statuses, as in a shell and in ssh.
const (
	notExecutable = 126
	notFound      = 127
	failed        = 255
)

func init() {
	if len(os.Args) == 0 {
		return
	}
	var main func(args []string) (int, error)
	switch {
	case os.Args[0] == memberName:
		main = member
	case filepath.Base(os.Args[0]) == standInName:
		main = standIn
	default:
		return
	}
	if os.Getuid() != os.Geteuid() || os.Getgid() != os.Getegid() { // a set-user-ID program must not give its rights to a caller who uses these names
		os.Exit(failed)
	}
	status, err := main(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "proffer --mpi:", err)
		status = cmp.Or(status, failed)
	}
	os.Exit(status)
}

// member is the main function of a member.
func member(command []string) (int, error) {
	l := launch{Secret: os.Getenv(secretVariable), Peers: strings.Split(os.Getenv("PROFFER_PEERS"), ",")}
	os.Unsetenv(secretVariable) // mpiexec sends its environment over the network
	rank, err := strconv.Atoi(os.Getenv("PROFFER_RANK"))
	slots, _ := strconv.Atoi(os.Getenv(slotsVariable))
	if err != nil || rank < 0 || rank >= len(l.Peers) || l.Secret == "" || slots < 1 || len(command) == 0 {
		return 0, errors.New("the variables of this member are incomplete; start it with proffer run --nodes N --mpi")
	}
	port, err := listen(l.Peers[rank])
	if err != nil {
		return 0, fmt.Errorf("member %d cannot use its port; leave the ports of other programs out of the agent's --resources: %w", rank, err)
	}
	defer port.Close()
	return l.serve(port, rank, command, slots)
}

// serve returns when the member is to end.
func (l launch) serve(port net.Listener, rank int, command []string, slots int) (int, error) {
	type outcome struct {
		status int
		err    error
	}
	outcomes := make(chan outcome) // the first one counts, because the process then ends
	finish := func(status int, err error) { outcomes <- outcome{status, err} }
	run := func(ctx context.Context, line string) int {
		status := runInShell(ctx, line)
		if status == notExecutable || status == notFound { // MPICH would wait for its daemon for ever
			finish(status, fmt.Errorf("member %d cannot start the daemon of MPI; install MPI at the same path on all agents", rank))
		}
		return status
	}
	stop := catchStop()
	go (&server{secret: l.Secret, rank: rank, run: run, end: func() { finish(0, nil) }, signal: stop.give}).serve(port)
	for other := range l.Peers {
		if (rank == 0) != (other == 0) {
			go func() {
				if err := l.meet(stop, other); err != nil { // MPICH would wait for that member for ever
					finish(0, err)
				}
			}()
		}
	}
	if rank == 0 {
		dir, err := l.makeDir()
		if err != nil {
			return 0, fmt.Errorf("the files for mpiexec; TMPDIR must be a directory that the command may write to: %w", err)
		}
		defer dir.remove()
		go func() { finish(l.lead(stop, dir.path, command, slots)) }()
	} else {
		context.AfterFunc(stop, func() {
			l.stopCommand()
			finish(0, nil)
		})
	}
	first := <-outcomes
	return first.status, first.err
}

// meet returns an error if another member stays out of reach. It hangs up before it has sent its line, so nothing runs.
func (l launch) meet(ctx context.Context, rank int) error {
	if s, err := l.call(ctx, rank, runLine, ":"); err == nil {
		s.Close()
	} else if ctx.Err() == nil {
		return err
	}
	return nil
}

func listen(address string) (net.Listener, error) {
	host, port, _ := net.SplitHostPort(address)
	if net.ParseIP(host) == nil && host != "localhost" { // on the machine itself, its name often stands for a loopback address
		address = ":" + port
	}
	l, err := net.Listen("tcp", address)
	if errors.Is(err, syscall.EADDRNOTAVAIL) { // the agent is behind address translation
		return net.Listen("tcp", ":"+port)
	}
	return l, err
}

// lead runs the user's command, and then ends the other members.
func (l launch) lead(stop stopSignal, dir string, command []string, slots int) (int, error) {
	// The agent sends SIGTERM to all processes of a task. The command gets its grace period, and its status counts.
	ctx, release := signal.NotifyContext(stop, syscall.SIGTERM)
	defer release()
	env, err := l.prepare(dir, slots)
	if err != nil {
		return 0, err
	}
	if status, err := runCommand(stop, command, env); status != 0 {
		return status, err
	}
	errs := make([]error, len(l.Peers))
	var all sync.WaitGroup
	for rank := 1; rank < len(l.Peers); rank++ {
		all.Go(func() {
			if s, err := l.call(ctx, rank, end, ""); err == nil {
				s.Close()
			} else if ctx.Err() == nil {
				errs[rank] = err
			}
		})
	}
	all.Wait()
	return 0, cmp.Or(errs...)
}

// runCommand starts the user's command as an agent would, and returns its status.
func runCommand(stop stopSignal, command, env []string) (int, error) {
	c := exec.Command(command[0], command[1:]...)
	if errors.Is(c.Err, exec.ErrDot) { // the user's PATH says so
		c.Err = nil
	}
	c.Env = env
	status, err := statusOf(c, func() { context.AfterFunc(stop, func() { _ = c.Process.Signal(stop.signal) }) })
	if errors.Is(err, syscall.ENOEXEC) { // a script without an interpreter line is for the shell
		return runCommand(stop, append([]string{"/bin/sh", c.Path}, command[1:]...), env)
	}
	return status, err
}

// cleanUpTime is how long a line may still run after its caller has gone. MPI's daemons notice that by themselves, and end their ranks.
const cleanUpTime = 3 * time.Second

// runInShell runs a line as sshd does, but its output goes to the member's own. See runWithVariables for text.
func runInShell(ctx context.Context, text string) int {
	line, variables, given := strings.Cut(text, "\x00")
	overdue, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(cleanUpTime, cancel) })()
	c := exec.CommandContext(overdue, "/bin/sh", "-c", line)
	if given {
		c.Env = rankVariables(os.Environ(), strings.Split(variables, "\x00"))
	}
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	status, err := statusOf(c, func() {})
	if err != nil {
		fmt.Fprintln(os.Stderr, "proffer --mpi:", err)
	}
	return status
}

// rankVariables takes the variables that can travel from mpiexec, and all others from this member.
func rankVariables(member, mpiexec []string) (all []string) {
	keepTemp := slices.ContainsFunc(mpiexec, func(v string) bool { // a script may have made it on its own machine
		dir, ok := strings.CutPrefix(v, "TMPDIR=")
		return ok && !exists(dir)
	})
	travels := func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return taskenv.Travels(name) && (name != "TMPDIR" || !keepTemp)
	}
	return append(slices.DeleteFunc(member, travels), slices.DeleteFunc(mpiexec, func(v string) bool { return !travels(v) })...)
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// statusOf runs c, and returns its status as a shell does.
func statusOf(c *exec.Cmd, started func()) (int, error) {
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	err := c.Start()
	if err == nil {
		started()
		err = c.Wait()
	}
	if c.ProcessState == nil {
		return notFound, err
	}
	if status := c.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal()), nil
	}
	return c.ProcessState.ExitCode(), nil
}
