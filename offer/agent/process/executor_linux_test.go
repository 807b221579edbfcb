package process

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// If a parent process dies during the start, nobody knows whether its command has run. So the status must not allow another launch.
func TestParentThatDiesDuringTheStart(t *testing.T) {
	reaper.EndIdle() // an earlier test's parent may have changed its user; then only CAP_SYS_PTRACE shows its directory
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	s, x := &session{}, newExecutor(&Launcher{}, agent.Start{Command: true}, dir)
	x.group = filepath.Join(dir, "group")
	require.NoError(t, syscall.Mkfifo(x.group, 0o600)) // the parent blocks when it opens this
	x.Registered(s, msg.ExecutorInfo{}, msg.FrameworkInfo{}, msg.AgentInfo{})
	x.LaunchTask(s, msg.TaskInfo{ID: "t", Command: &msg.CommandInfo{Value: "true"}})
	require.Eventually(t, func() bool { // only the parent is in the sandbox
		links, _ := filepath.Glob("/proc/[0-9]*/cwd")
		for _, link := range links {
			if cwd, _ := os.Readlink(link); cwd == dir {
				pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(link)))
				return syscall.Kill(pid, syscall.SIGKILL) == nil
			}
		}
		return false
	}, time.Minute, time.Millisecond)
	<-x.over
	x.working.Wait()
	require.Equal(t, msg.TaskFailed, s.last.State)
	require.Contains(t, s.last.Message, "its parent process ended during the start")
	require.False(t, taskmeta.FailedToStart(s.last))
}
