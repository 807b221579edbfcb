//go:build unix

package command

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// systemd hears when a service is ready: an agent is before it has found its master, and a standby before it leads. Else systemd would end
// them after a while.
func TestServicesAreReady(t *testing.T) {
	dir := t.TempDir()
	socket, err := net.ListenPacket("unixgram", filepath.Join(dir, "notify"))
	require.NoError(t, err)
	defer socket.Close()
	t.Setenv("NOTIFY_SOCKET", socket.LocalAddr().String())
	hears := func(want string) {
		t.Helper()
		text := make([]byte, 1000)
		n, _, err := socket.ReadFrom(text)
		require.NoError(t, err)
		require.Regexp(t, "^READY=1\nSTATUS=.*"+want, string(text[:n]))
	}
	registry := filepath.Join(dir, "registry")
	master, _ := startLogging(t, "master", "--registry", registry, "--listen", "127.0.0.1:0")
	hears("leading")
	standby, _ := startLogging(t, "master", "--registry", registry, "--listen", "127.0.0.1:0")
	hears("standby")
	agent, _ := startLogging(t, "agent", "--master", "http://127.0.0.1:1", "--work-dir", filepath.Join(dir, "agent"), "--listen", "127.0.0.1:0",
		"--resources", "cpus:1;mem:256;disk:100")
	hears("the master") // that it looks for it, or does not reach it
	for _, c := range []*exec.Cmd{agent, standby, master} {
		require.NoError(t, c.Process.Signal(syscall.SIGTERM))
		require.NoError(t, c.Wait())
	}
}

// A service without a terminal goes on after SIGHUP, which people send to have files read again.
func TestServicesOutliveHangups(t *testing.T) {
	if terminal, err := os.Open("/dev/tty"); err == nil {
		terminal.Close()
		t.Skip("services would end with this terminal")
	}
	master, words := startDaemon(t, "master", "--registry", filepath.Join(t.TempDir(), "registry"))
	for range 3 {
		require.NoError(t, master.Process.Signal(syscall.SIGHUP))
	}
	subscribe(t, words[1])
	master.finish(t)
}

// SIGHUP reads credentials and access lists again. If one of the files is bad, the old ones of both stay, and the log says so.
func TestHangupReadsFilesAgain(t *testing.T) {
	dir, write := fileIn(t)
	files := []string{"--listen", "127.0.0.1:0", "--credentials", write("credentials", "ann a\n"), "--acls", write("acls", "{}")}
	require.NoError(t, os.Chmod(files[3], 0o644))
	for _, args := range [][]string{
		{"master", "--registry", dir + "/registry"}, {"local"}, {"agent", "--master", "127.0.0.1:1", "--work-dir", dir + "/agent", "--limits=false"},
	} {
		write("credentials", "ann a\n")
		write("acls", "{}")
		s, lines := startProffer(t, append(args, files...)...)
		logs := func(text string, times int) {
			require.Eventually(t, func() bool { return strings.Count(s.errs.String(), text) == times }, time.Minute, time.Millisecond, text)
		}
		logs("other users can read this file", 1)
		url := ""
		if args[0] == "agent" {
			logs("started", 1)
			text, err := os.ReadFile(dir + "/agent/endpoint")
			require.NoError(t, err)
			url = "http://127.0.0.1:" + regexp.MustCompile(`\d+`).FindString(string(text))
		} else {
			require.True(t, lines.Scan())
			url = strings.Fields(lines.Text())[1]
		}
		as := func(who string) int {
			status, _ := postJSON(t, url+"/api/v1", `{"type":"GET_FLAGS"}`, func(r *http.Request) { r.SetBasicAuth(who, who[:1]) })
			return status
		}
		for i, bad := range [][2]string{{"bob b\n", "{"}, {"# nobody\n", `{"permissive": false}`}} {
			write("credentials", bad[0])
			write("acls", bad[1])
			require.NoError(t, s.Process.Signal(syscall.SIGHUP))
			logs("the old ones stay in use", i+1)
			require.Equal(t, []int{http.StatusOK, http.StatusUnauthorized}, []int{as("ann"), as("bob")}, args[0])
		}
		write("credentials", "# ann a\nbob b\n")
		require.NoError(t, s.Process.Signal(syscall.SIGHUP))
		logs("principals=1", 1)
		require.Equal(t, []int{http.StatusUnauthorized, http.StatusForbidden}, []int{as("ann"), as("bob")}, args[0])
		s.finish(t)
	}
}

// systemd restarts a daemon that has crashed, but not one with wrong flags.
func TestCrashesAreRestarted(t *testing.T) {
	dir := t.TempDir()
	for _, args := range [][]string{{"master", "--registry", dir + "/registry"}, {"agent", "--master", "127.0.0.1:1", "--work-dir", dir + "/agent", "--limits=false"}} {
		c, log := startLogging(t, append(args, "--listen", "127.0.0.1:0")...)
		lineWith(t, log, "started")
		require.NoError(t, c.Process.Signal(syscall.SIGABRT)) // the runtime ends as after a panic
		for log.Scan() {
		}
		require.Error(t, c.Wait())
		require.NotEqual(t, cli.ExitUsage, c.ProcessState.ExitCode())
	}
}

// systemd finds no fault with the units.
func TestUnits(t *testing.T) {
	verify, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("systemd is not installed")
	}
	self, err := os.Executable()
	require.NoError(t, err)
	for _, name := range []string{"proffer-master.service", "proffer-agent.service"} {
		unit, err := os.ReadFile(filepath.Join("../../cmd/proffer/systemd", name))
		require.NoError(t, err)
		file := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(unit), "/usr/local/bin/proffer", self)), 0o644))
		told, _ := exec.Command(verify, "verify", "--man=no", file).CombinedOutput() // an error may be about other units of this machine
		require.NotContains(t, string(told), name)
	}
}
