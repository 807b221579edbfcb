//go:build unix

package awake_test

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/awake"
)

// A pause as long as the timeout leaves most of it. The test runs again in a child process, which a shell does not take for a stopped job.
func TestAPauseDoesNotUseUpTheTimeout(t *testing.T) {
	const asChild = "PROFFER_TEST_PAUSE"
	if os.Getenv(asChild) == "" {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), asChild+"=1")
		out, err := child.CombinedOutput()
		require.NoError(t, err, string(out))
		return
	}
	pause := exec.Command("sh", "-c", fmt.Sprintf("read go; kill -STOP %d; sleep 1; kill -CONT %[1]d", os.Getpid()))
	signal, err := pause.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, pause.Start())
	start, ended := time.Now(), make(chan time.Duration, 1)
	awake.AfterFunc(time.Second, func() { ended <- time.Since(start) })
	require.NoError(t, signal.Close())
	require.NoError(t, pause.Wait())
	if time.Since(start) > 1500*time.Millisecond {
		t.Skip("the pause may have begun too late")
	}
	require.Greater(t, <-ended, 1600*time.Millisecond)
}
