package isolate

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// inChild runs the test again in a process with these attributes. It returns true in that process.
func inChild(t *testing.T, attributes *syscall.SysProcAttr) bool {
	const marker = "PROFFER_TEST_CHILD"
	if os.Getenv(marker) == t.Name() {
		return true
	}

	child := exec.Command("/proc/self/exe", "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), marker+"="+t.Name(), "TMPDIR=/tmp", "GOTMPDIR=")
	child.Dir = "/"
	child.SysProcAttr = attributes

	output, err := child.CombinedOutput()
	if child.Process == nil {
		t.Skip("this system does not allow the process: ", err)
	}
	require.NoError(t, err, "%s", output)
	return false
}

// WithoutRoot reports whether file modes apply to this process. If they do not, it runs the test as another user.
func WithoutRoot(t *testing.T) bool {
	const nobody = 65534
	return os.Geteuid() != 0 || inChild(t, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}})
}

// WithOwnMounts reports whether this process has its own mount namespace. If it has not, it runs the test in one.
func WithOwnMounts(t *testing.T) bool {
	return inChild(t, &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS})
}

// BindMount mounts a directory until the test ends. It makes the mount point.
func BindMount(t *testing.T, from, to string) (unmount func()) {
	require.NoError(t, os.MkdirAll(to, 0o755))
	if err := syscall.Mount(from, to, "", syscall.MS_BIND, ""); err != nil {
		t.Skip("needs the right to mount: ", err)
	}

	unmount = func() { _ = syscall.Unmount(to, syscall.MNT_DETACH) }
	t.Cleanup(unmount)
	return unmount
}
