//go:build unix

package mesosv1_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// A framework that knows nothing but HTTP and JSON runs real commands.
func TestPythonFramework(t *testing.T) {
	long.Only(t, "starts Python")
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("there is no python3 here")
	}
	c := newClusterWith(t, "cpus:1;mem:512", mesosv1.Options{}, func(n *inproc.Network) []host.Option {
		return []host.Option{host.WithLauncher(process.New(n, process.Options{}))}
	})
	file := filepath.Join(t.TempDir(), "greeting")
	out, err := exec.CommandContext(t.Context(), python, "testdata/scheduler.py", strings.TrimPrefix(c.URL, "http://"), file).CombinedOutput()
	require.NoError(t, err, "%s", out)
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	slices.Sort(lines)
	require.Equal(t, []string{"hello TASK_FINISHED hello 127.0.0.1", "seven TASK_FAILED seven 127.0.0.1", "stubborn TASK_KILLED stubborn 127.0.0.1"}, lines)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, "hello\n", string(text))
}
