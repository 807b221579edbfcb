//go:build unix

package command

import (
	"encoding/csv"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
)

// putApptainerInPath installs a stand-in that prints its arguments and some variables, each on a line.
func putApptainerInPath(t *testing.T) {
	dir := t.TempDir()
	const script = "#!/bin/sh\nprintf '%s\\n' \"$@\" \"$MESOS_SANDBOX\" \"color=$APPTAINERENV_COLOR path=$APPTAINERENV_PATH\"\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "apptainer"), []byte(script), 0o755))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// mountsIn reads the mounts from the output of the stand-in, as Apptainer does. Each is a source and a destination.
func mountsIn(t *testing.T, lines []string) (mounts [][2]string) {
	for i, line := range lines {
		if line == "--mount" {
			fields, err := csv.NewReader(strings.NewReader(lines[i+1])).Read()
			require.NoError(t, err)
			require.Len(t, fields, 3)
			mounts = append(mounts, [2]string{strings.TrimPrefix(fields[1], "source="), strings.TrimPrefix(fields[2], "destination=")})
		}
	}
	return mounts
}

func TestRunInAnImage(t *testing.T) {
	long.OrRace(t)
	putApptainerInPath(t)
	l, top := startArrayLab(t), t.TempDir()
	here := filepath.Join(top, `a,b:c "d`)
	require.NoError(t, os.Mkdir(here, 0o700))
	agent := func(dir string, flags ...string) *lastingCluster {
		a := &lastingCluster{args: append([]string{"agent", "--master", l.url, "--work-dir", dir, "--limits=false", "--resources", "cpus:4;mem:4096;disk:100;gpus:1"}, flags...)}
		a.start(t)
		return a
	}
	agent(t.TempDir(), "--apptainer=", "--resources", "cpus:8;mem:4096")
	require.NotContains(t, l.must("agents"), "images")
	id := l.must("submit", "--image", "docker://tiny", "--array", "1-8", "true")
	require.Contains(t, l.must("why", id), "no agent runs images")

	work := filepath.Join(top, "work")
	a := agent(work)
	require.Equal(t, 1, strings.Count(l.must("agents"), "proffer/images"))
	require.Contains(t, l.must("why", l.must("submit", "--image", "docker://tiny", "--cpus", "5", "true")), "no agent that suits it runs images")
	l.must("wait", id)
	require.Equal(t, 8, strings.Count(l.must("logs", id), "\ndocker://tiny\ntrue\n"))

	require.NoError(t, a.agent.Process.Signal(syscall.SIGUSR2))
	require.NoError(t, a.agent.Wait())
	a = agent(work, "--apptainer", "apptainer --unsquash")
	require.Zero(t, run([]string{"volume", "create", "--master", l.url, a.id, "dev", "data", "1"}, nil, io.Discard, os.Stderr))
	t.Chdir(here)
	require.NoError(t, os.WriteFile("-x.sif", nil, 0o600))
	lines := strings.Split(l.must("run", "--image=-x.sif", "--here", "--role", "dev", "--volume", "data", "--env", "COLOR=red", "--", "tool", "--nv"), "\n")
	n := len(lines)
	box, volume := lines[n-2], filepath.Join(work, "volumes/roles/dev/data")
	require.Equal(t, []string{"exec", "--unsquash", "--contain"}, lines[:3])
	require.Equal(t, []string{filepath.Join(here, "-x.sif"), "tool", "--nv", box, "color=red path="}, lines[n-5:])
	require.NotContains(t, lines[:n-5], "--nv")
	require.Equal(t, here, lines[slices.Index(lines, "--pwd")+1])
	require.Equal(t, [][2]string{{here, here}, {box, box}, {volume, volume}}, mountsIn(t, lines))

	t.Chdir(top) // it contains the agent's directory
	_, out, _ := l.proffer("#!/in/image -e\n", "run", "--image", "/a.sif", "--here", "--gpus", "1", "--env", "PATH=/own", "--script", "-", "--", "arg")
	lines = strings.Split(strings.TrimSpace(out), "\n")
	n = len(lines)
	box = lines[n-2]
	require.Contains(t, lines, "--nv")
	require.Equal(t, []string{"/a.sif", "/in/image", "-e", box + "/.proffer-script/script", "arg", box, "color= path=/own"}, lines[n-7:])
	require.Equal(t, [][2]string{{top, top}, {box + "/.proffer-image/cover", work}, {box, box}}, mountsIn(t, lines))

	for image, want := range map[string]string{"python:3.13": "write docker://python:3.13", "": "want a file", "instance://a": "want a file"} {
		status, _, told := l.proffer("", "run", "--image", image, "true")
		require.Equal(t, cli.ExitUsage, status)
		require.Contains(t, told, want)
	}
}

func TestImageOnATemporaryCluster(t *testing.T) {
	putApptainerInPath(t)
	var out, told strings.Builder
	require.Zero(t, run([]string{"run", "--image", "/a.sif", "true"}, nil, &out, &told), told.String())
	require.Contains(t, out.String(), "\n/a.sif\ntrue\n")
	require.NotZero(t, run([]string{"agent", "--master", "127.0.0.1:1", "--listen", "127.0.0.1:0", "--limits=false", "--work-dir", t.TempDir(), "--apptainer", "/no/such"}, nil, &out, &told))
	require.Contains(t, told.String(), "--apptainer: ")
}
