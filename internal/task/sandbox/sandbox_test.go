//go:build linux

package sandbox_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/sandbox"
)

const ann, bob, eve = 61001, 61002, 61003

// workDir returns a directory that other users can reach.
func workDir(t *testing.T) string {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as other users")
	}
	dir := t.TempDir()
	require.NoError(t, os.Chmod(filepath.Dir(dir), 0o711))
	require.NoError(t, os.Chmod(dir, 0o711))
	return dir
}

// readers returns the users who can read a file.
func readers(file string) (users []int) {
	for _, uid := range []int{ann, bob, eve} {
		c := exec.Command("cat", file)
		c.Dir, c.SysProcAttr = "/", &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: 61000}}
		if c.Run() == nil {
			users = append(users, uid)
		}
	}
	return users
}

func put(t *testing.T, dir, name string) string {
	file := filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(file, nil, 0o644))
	require.NoError(t, os.Chmod(file, 0o644))
	return file
}

// A volume is open to the user of its latest task only, or to all users who have shared it. The umask makes no difference.
func TestVolumesArePrivate(t *testing.T) {
	work := workDir(t)
	defer syscall.Umask(syscall.Umask(0))
	for name, mask := range map[string]int{"loose": 0, "strict": 0o077} {
		syscall.Umask(mask)
		dir := filepath.Join(work, name, "volumes/roles/r/v")
		require.NoError(t, sandbox.MakeVolume(dir))
		file := put(t, dir, "data")
		require.Empty(t, readers(file))
		require.NoError(t, sandbox.GiveVolume(dir, ann, 61000, false))
		require.Equal(t, []int{ann}, readers(file))
		require.NoError(t, sandbox.GiveVolume(dir, bob, 61000, true))
		require.NoError(t, sandbox.MakeVolume(dir), "the agent restarts")
		if _, err := syscall.Getxattr(dir, "system.posix_acl_access", nil); err != syscall.EOPNOTSUPP {
			require.Equal(t, []int{ann, bob}, readers(file))
		}
		require.NoError(t, sandbox.GiveVolume(dir, eve, 61000, false))
		require.Equal(t, []int{eve}, readers(file))
		require.NoError(t, os.Chmod(dir, 0o755), "as an older release left it")
		require.NoError(t, sandbox.MakeVolume(dir))
		require.Equal(t, []int{eve}, readers(file))
	}
}

// Open sandboxes of an older release are closed, and their tasks can still use them.
func TestCloseOlderSandboxes(t *testing.T) {
	work := workDir(t)
	defer syscall.Umask(syscall.Umask(0o022))
	owners := map[string]int{"command": ann, "group/tasks/a": ann, "group/tasks/b": bob, "root": 0}
	for dir, uid := range owners {
		require.NoError(t, os.MkdirAll(filepath.Join(work, dir, "tasks"), 0o755))
		require.NoError(t, os.Chown(filepath.Join(work, dir), uid, 0))
		put(t, work, dir+"/stdout")
	}
	for _, run := range []string{"command", "group", "root"} {
		info, err := os.Stat(filepath.Join(work, run))
		require.NoError(t, err)
		sandbox.Close(filepath.Join(work, run), info)
	}
	for dir, uid := range owners {
		require.Equal(t, map[int][]int{ann: {ann}, bob: {bob}}[uid], readers(filepath.Join(work, dir, "stdout")), dir)
	}
}

// A running task keeps a volume that an older release had also given to a later user.
func TestKeepVolume(t *testing.T) {
	work := workDir(t)
	volume, run := filepath.Join(work, "volume"), filepath.Join(work, "run")
	for dir, uid := range map[string]int{volume: bob, run: ann} {
		require.NoError(t, os.Mkdir(dir, 0o755))
		require.NoError(t, os.Chown(dir, uid, 0))
	}
	if _, err := syscall.Getxattr(volume, "system.posix_acl_access", nil); err == syscall.EOPNOTSUPP {
		t.Skip("this file system has no access control lists")
	}
	sandbox.KeepVolume(volume, run)
	require.NoError(t, sandbox.MakeVolume(volume))
	require.Equal(t, []int{ann, bob}, readers(put(t, volume, "data")))
}
