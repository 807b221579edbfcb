//go:build unix

package awake_test

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/awake"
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
	for seconds := 1; seconds <= 16; seconds *= 2 { // on a busy machine the pause may begin too late, so try a longer timeout
		timeout := time.Duration(seconds) * time.Second
		pause := exec.Command("sh", "-c", fmt.Sprintf("read go; kill -STOP %d; sleep %d; kill -CONT %[1]d", os.Getpid(), seconds))
		signal, err := pause.StdinPipe()
		require.NoError(t, err)
		require.NoError(t, pause.Start())
		start, ended := time.Now(), make(chan time.Duration, 1)
		awake.AfterFunc(timeout, func() { ended <- time.Since(start) })
		require.NoError(t, signal.Close())
		require.NoError(t, pause.Wait())
		if time.Since(start) <= timeout*15/10 {
			require.Greater(t, <-ended, timeout*16/10)
			return
		}
	}
	t.Fatal("no pause began in time")
}
