//go:build unix

package command

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A cluster starts with the files of the manual as they stand there, and the calls that take a machine out work on it.
func TestManualOfOperators(t *testing.T) {
	page, err := os.ReadFile("../../docs/operating.md")
	require.NoError(t, err)
	ca, dir := newAuthority(t), t.TempDir()
	here := strings.NewReplacer("/etc/proffer", dir, "/var/lib/proffer", dir, "master.example.com:5050", "127.0.0.1:0", "agent-1.example.com:5051", "127.0.0.1:0").Replace
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	files := regexp.MustCompile("(?s)`/etc/proffer/([a-z.]+)`[^\n]*\n\n```\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	require.Len(t, files, 3)
	for _, f := range files {
		write(f[1], here(f[2]))
	}
	write("credentials", regexp.MustCompile(`\{"credentials".*`).FindString(string(page)))
	for _, name := range []string{"cert.pem", "key.pem"} {
		require.NoError(t, os.Symlink(ca.server(t, "127.0.0.1"), filepath.Join(dir, name)))
	}
	require.NoError(t, os.Symlink(ca.ca(), filepath.Join(dir, "ca.pem")))

	master, lines := startProffer(t, "master", "--config", filepath.Join(dir, "master.conf"))
	require.True(t, lines.Scan())
	url := strings.Fields(lines.Text())[1]
	t.Setenv("PROFFER_MASTER", url)
	agent, lines := startProffer(t, "agent", "--config", filepath.Join(dir, "agent.conf"))
	require.True(t, lines.Scan())
	id := strings.Fields(lines.Text())[1]

	calls := curl.FindAllStringSubmatch(string(page), -1)
	require.Len(t, calls, 2)
	for _, call := range calls {
		require.Eventually(t, func() bool { // 503: the change before is being written
			r, err := http.NewRequest(http.MethodPost, url+"/api/v1", strings.NewReader(fill(call[1], map[string]string{"AGENT": id})))
			require.NoError(t, err)
			r.Header.Set("Content-Type", "application/json")
			r.SetBasicAuth("ann", "…")
			answer, err := ca.client().Do(r)
			require.NoError(t, err)
			defer answer.Body.Close()
			require.Contains(t, []int{http.StatusOK, http.StatusServiceUnavailable}, answer.StatusCode, call[1])
			return answer.StatusCode == http.StatusOK
		}, time.Minute, 10*time.Millisecond)
	}
	require.Eventually(t, func() bool { return strings.Contains(agent.errs.String(), "draining") }, time.Minute, 10*time.Millisecond)
	agent.finish(t)
	master.finish(t)
}
