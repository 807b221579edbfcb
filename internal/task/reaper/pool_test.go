//go:build unix

package reaper_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/test/long"
)

// running is a command that was started in one of the ways.
type running struct {
	signal func(kill bool)
	wait   func() (reaper.Exit, error)
}

// ways has the functions that start a command of shell.
var ways = map[string]func(c reaper.Command, out *os.File) (running, error){
	"plain": func(c reaper.Command, out *os.File) (running, error) {
		c.MaxOutput = 1 << 20
		p, err := reaper.Start(c, out, nil)
		return running{p.Signal, func() (reaper.Exit, error) { return p.Wait(), nil }}, err
	},
	"lasting": func(c reaper.Command, out *os.File) (running, error) {
		p, err := reaper.StartLasting(c, lasting(c.Dir), out, nil)
		return running{p.Signal, p.Wait}, err
	},
}

// numberIn waits for a file with a number.
func numberIn(t *testing.T, dir, file string) (n int) {
	t.Helper()
	require.Eventually(t, func() bool {
		text, err := os.ReadFile(filepath.Join(dir, file))
		n, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return err == nil && n > 0
	}, time.Minute, time.Millisecond, "no %s", file)
	return n
}

// Whatever a command does, and however it ends, the next one starts afresh, and all processes of the last one have ended.
func TestCommandsDoNotAffectLaterOnes(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux finds daemons")
	}
	const daemon = "setsid sh -c 'echo $$ > daemon; exec sleep 60' >/dev/null 2>&1 & until test -s daemon; do sleep 0.01; done; "
	for name, start := range ways {
		t.Run(name, func(t *testing.T) {
			defer reaper.EndIdle()
			random, helpers, reuses := long.Rand(t), map[int]bool{}, 0
			late := func(bool) {}
			for i := 0; i < long.Or(t, 60, 8) || reuses == 0; i++ {
				require.Less(t, i, 200, "no process is ever reused")
				dir, err := filepath.EvalSymlinks(t.TempDir())
				require.NoError(t, err)
				out, err := os.Create(filepath.Join(dir, "stdout"))
				require.NoError(t, err)
				script := `pwd -P; env | grep ^ONLY; echo $PPID > parent; ` +
					`for fd in 3 4 5 6 7 8 9; do test ! -e /proc/$$/fd/$fd || echo open $fd; done; `
				event := random.IntN(10)
				script += map[int]string{0: "exit 3", 1: daemon, 2: daemon + "wait", 3: daemon + "wait"}[event]
				c := shell(dir, script)
				c.Env = append(c.Env, fmt.Sprintf("ONLY%d=1", i))
				p, err := start(c, out)
				require.NoError(t, err)
				require.NoError(t, out.Close())
				late(true) // to the last command
				if event == 2 || event == 3 {
					numberIn(t, dir, "daemon")
					p.signal(event == 2)
				}
				exit, err := p.wait()
				require.NoError(t, err)
				late = p.signal

				require.Equal(t, event == 1 || event > 3, exit == reaper.Exit{}, "command %d, event %d: %+v", i, event, exit)
				text, _ := os.ReadFile(out.Name())
				require.Equal(t, fmt.Sprintf("%s\nONLY%d=1\n", dir, i), string(text))
				if event >= 1 && event <= 3 {
					require.ErrorIs(t, syscall.Kill(numberIn(t, dir, "daemon"), 0), syscall.ESRCH, "command %d, event %d", i, event)
				}
				parent := numberIn(t, dir, "parent")
				if helpers[parent] {
					reuses++
				}
				helpers[parent] = true
				if event == 4 && syscall.Kill(parent, syscall.SIGKILL) == nil { // it is idle
					gone(t, parent)
					// Its last thread closes its files. The list in /proc/PID/task may skip threads while others end, but this count is exact.
					require.Eventually(t, func() bool {
						status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", parent))
						return err != nil || strings.Contains(string(status), "\nThreads:\t1\n")
					}, time.Minute, time.Millisecond)
				}
			}
			reaper.EndIdle()
			for pid := range helpers {
				gone(t, pid)
			}
		})
	}
}
