//go:build unix

package command

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/internal/testcert"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Master, agent and run speak HTTPS with each other. The certificate of the agent has only its host's name, by which nobody dials it.
func TestDaemonsSpeakHTTPS(t *testing.T) {
	dir, ca := t.TempDir(), testcert.New(t)
	hostname, err := os.Hostname()
	require.NoError(t, err)
	credentials := filepath.Join(dir, "credentials")
	require.NoError(t, os.WriteFile(credentials, []byte("ann a\n"), 0o600))
	master, words := startDaemon(t, "master", "--registry", filepath.Join(dir, "registry"), "--credentials", credentials, "--tls-cert", ca.Server(t, "127.0.0.1"))
	url := words[1]
	require.Regexp(t, `^https://127\.0\.0\.1:\d+$`, url)
	agent, words := startDaemon(t, "agent", "--master", url, "--tls-ca", ca.CA(), "--work-dir", filepath.Join(dir, "agent"), "--credentials", credentials,
		"--resources", "cpus:1;mem:256;disk:100", "--tls-cert", ca.Server(t, hostname))
	require.True(t, strings.HasPrefix(words[2], "https://"+hostname+":"), words[2])

	var out, told bytes.Buffer
	require.Equal(t, 5, run([]string{"run", "--master", url, "--tls-ca", ca.CA(), "--credentials", credentials, "--", "sh", "-c", "echo hello; exit 5"}, nil, &out, &told), told.String())
	require.Equal(t, "hello\n", out.String())

	told.Reset()
	require.Equal(t, cli.ExitFail, run([]string{"run", "--master", url, "--credentials", credentials, "--", "true"}, nil, io.Discard, &told))
	require.Contains(t, told.String(), "certificate signed by unknown authority")
	for _, at := range []string{url, "https://127.0.0.1:" + words[2][strings.LastIndex(words[2], ":")+1:]} {
		answer, err := http.Get(strings.Replace(at, "https", "http", 1) + "/health")
		require.NoError(t, err)
		answer.Body.Close()
		require.Equal(t, http.StatusBadRequest, answer.StatusCode, "plain HTTP is refused")
	}
	agent.finish(t)
	master.finish(t)
}

// Executors know HOST:PORT of their agent, and speak HTTP.
func TestExecutorsOfAnAgentWithHTTPS(t *testing.T) {
	ca := testcert.New(t)
	s := startLocal(t, "--tls-cert", ca.Server(t, "127.0.0.1"))
	l := subscribeAs(t, mesosv1.Client{URL: s.master, HTTP: ca.Client()})
	l.runOn(t, executorOfTest(t))
	s.end(t, syscall.SIGTERM)
}

// Flags that do not fit are refused at the start.
func TestFlagsOfTLS(t *testing.T) {
	ca, dir := testcert.New(t), t.TempDir()
	no := filepath.Join(dir, "no.pem")
	require.NoError(t, os.WriteFile(no, []byte("x"), 0o600))
	for args, want := range map[string]string{
		"local --tls-key " + ca.CA():                                    "--tls-key needs --tls-cert",
		"local --tls-cert /no/file":                                     "--tls-cert, --tls-key: /no/file with /no/file: open /no/file: no such file",
		"local --tls-key -----BEGIN-a-key --tls-cert x":                 "--tls-key: want names of files, not their content\n",
		"local --tls-cert " + no:                                        "failed to find any PEM data",
		"run --tls-ca " + no + " true":                                  "--tls-ca is for a --master that begins with https://",
		"run --tls-ca " + no + " --master https://127.0.0.1:1 true":     "has no certificate in PEM",
		"agent --work-dir x --master http://127.0.0.1:1 --tls-ca " + no: "--tls-ca is for a --master that begins with https://",
	} {
		var told bytes.Buffer
		require.Equal(t, cli.ExitUsage, run(strings.Fields(args), nil, io.Discard, &told), args)
		require.Contains(t, told.String(), want)
	}
}
