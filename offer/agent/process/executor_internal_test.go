//go:build unix

package process

import (
	"fmt"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// session records what an executor says.
type session struct {
	framework.ExecutorDriver
	mu      sync.Mutex
	states  []msg.TaskState
	last    msg.TaskStatus
	stopped bool
}

func (s *session) SendStatus(u msg.TaskStatus) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.states, s.last = append(s.states, u.State), u
	return nil
}

func (s *session) Stop() msg.DriverStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	return msg.DriverStopped
}

// docs/frameworks.md §4: an executor ends after its last task.
func TestEndsAfterTheLastTask(t *testing.T) {
	s := &session{}
	x := newExecutor(&Launcher{}, agent.Start{Command: true}, t.TempDir())
	x.Registered(s, msg.ExecutorInfo{}, msg.FrameworkInfo{}, msg.AgentInfo{})
	x.LaunchTask(s, msg.TaskInfo{ID: "t", Command: &msg.CommandInfo{Value: "true"}})
	<-x.over
	x.working.Wait()
	require.Equal(t, []msg.TaskState{msg.TaskStarting, msg.TaskRunning, msg.TaskFinished}, s.states)
	require.True(t, s.stopped)
}

// An executor that is stopped before it has heard of its agent, or of a task, ends, and begins nothing any more.
func TestStoppedEarly(t *testing.T) {
	x := newExecutor(&Launcher{}, agent.Start{Command: true}, t.TempDir())
	x.kill()
	<-x.over
	s := &session{}
	x.Registered(s, msg.ExecutorInfo{}, msg.FrameworkInfo{}, msg.AgentInfo{})
	x.LaunchTask(s, msg.TaskInfo{ID: "t", Command: &msg.CommandInfo{Value: "true"}})
	x.working.Wait()
	require.True(t, s.stopped)
	require.Empty(t, s.states)
}

// disk is a persistent volume.
func disk(t *testing.T, path string) resource.Resources {
	r, err := resource.New(resource.Resource{Name: "disk", Kind: resource.KindScalar, Scalar: 1000, Reservations: []resource.Reservation{{Type: resource.Dynamic, Role: "dev"}},
		Disk: &resource.Disk{Persistence: &resource.Persistence{ID: filepath.Base(path)}, Volume: &resource.Volume{ContainerPath: path, Mode: resource.ReadWrite}}})
	require.NoError(t, err)
	return r
}

// docs/failures.md §8: the tasks of a group share the volumes that the agent has put into their executor's sandbox.
func TestVolumesOfGroups(t *testing.T) {
	dir := t.TempDir()
	for _, volume := range []string{"shared", "own/deep"} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, volume), 0o755))
	}
	s := &session{}
	x := newExecutor(&Launcher{}, agent.Start{Executor: msg.ExecutorInfo{Resources: disk(t, "shared")}}, dir)
	x.Registered(s, msg.ExecutorInfo{}, msg.FrameworkInfo{}, msg.AgentInfo{})
	x.LaunchTask(s, msg.TaskInfo{ID: "t", Resources: disk(t, "own/deep"), Command: &msg.CommandInfo{Value: "echo a > shared/a; echo b > own/deep/b", Shell: true}})
	<-x.over
	x.working.Wait()
	require.FileExists(t, filepath.Join(dir, "shared/a"))
	require.FileExists(t, filepath.Join(dir, "own/deep/b"))
}

// A task's sandbox is its user's, and a later task can have the same id. Links that the first one left, and volumes in the place of
// sandboxes, lead nobody out of the executor's sandbox.
func TestSandboxesOfGroupsStayInTheExecutors(t *testing.T) {
	for _, at := range []string{"tasks", "tasks/t", "tasks/t/own"} {
		dir, other := t.TempDir(), t.TempDir()
		require.NoError(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(at)), 0o755))
		require.NoError(t, os.Symlink(other, filepath.Join(dir, at)))
		s := &session{}
		x := newExecutor(&Launcher{}, agent.Start{}, dir)
		x.Registered(s, msg.ExecutorInfo{}, msg.FrameworkInfo{}, msg.AgentInfo{})
		x.LaunchTask(s, msg.TaskInfo{ID: "t", Resources: disk(t, "own/deep/data"), Command: &msg.CommandInfo{Value: "true"}})
		<-x.over
		x.working.Wait()
		require.Equal(t, msg.TaskFailed, s.states[len(s.states)-1], at)
		entries, err := os.ReadDir(other)
		require.NoError(t, err)
		require.Empty(t, entries, at)
	}
}

// A task's user can write to its volumes. Where users can lead a path elsewhere, nothing changes its owner.
func TestVolumesBelongToTheUser(t *testing.T) {
	nobody, err := user.Lookup("nobody")
	if os.Geteuid() != 0 || err != nil {
		t.Skip("only root can run commands as nobody")
	}
	for _, command := range []bool{true, false} {
		dir, volume, other := t.TempDir(), t.TempDir(), t.TempDir()
		require.NoError(t, os.Chmod(filepath.Dir(dir), 0o711))
		require.NoError(t, os.Mkdir(filepath.Join(other, "dir"), 0o755))
		require.NoError(t, os.Symlink(volume, filepath.Join(dir, "data")))
		require.NoError(t, os.Symlink(other, filepath.Join(dir, "link")))
		s := &session{}
		x := newExecutor(&Launcher{opts: Options{SwitchUser: true}}, agent.Start{Command: command, Framework: msg.FrameworkInfo{User: "nobody"}}, dir)
		x.Registered(s, msg.ExecutorInfo{}, msg.FrameworkInfo{}, msg.AgentInfo{})
		x.LaunchTask(s, msg.TaskInfo{ID: "t", Resources: disk(t, "data").Add(disk(t, "link/dir")), Command: &msg.CommandInfo{Value: "echo a > data/a", Shell: true}})
		<-x.over
		x.working.Wait()
		require.Equal(t, msg.TaskFinished, s.states[len(s.states)-1])
		for at, want := range map[string]string{volume: nobody.Uid, filepath.Join(volume, "a"): nobody.Uid, filepath.Join(other, "dir"): "0"} {
			info, err := os.Stat(at)
			require.NoError(t, err)
			require.Equal(t, want, fmt.Sprint(info.Sys().(*syscall.Stat_t).Uid), at)
		}
	}
}

// A task that redirects a check to another machine does not make the agent call it.
func TestChecksStayOnThisMachine(t *testing.T) {
	for to, follows := range map[string]bool{
		"http://127.0.0.1:8080/ready": true, "https://127.0.0.1/": true,
		"http://example.com/": false, "http://127.0.0.1@example.com/": false, "http://127.0.0.1.example.com/": false,
	} {
		r, err := http.NewRequest(http.MethodGet, to, nil)
		require.NoError(t, err)
		require.Equal(t, follows, stayHere(r, nil) == nil, to)
	}
}
