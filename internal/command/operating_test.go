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

// filesOfManual returns the files in /etc/proffer that the manual shows, by their names.
func filesOfManual(t *testing.T) map[string]string {
	files := map[string]string{}
	for _, name := range []string{"operating", "security"} {
		page, err := os.ReadFile("../../docs/" + name + ".md")
		require.NoError(t, err)
		for _, f := range regexp.MustCompile("(?s)`/etc/proffer/([a-z.]+)`[^\n]*\n\n```\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
			files[f[1]] = f[2]
		}
	}
	return files
}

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
	files := filesOfManual(t)
	require.Len(t, files, 3)
	for name, text := range files {
		write(name, here(text))
	}
	write("credentials", regexp.MustCompile(`(?m)(^\w+ SECRET\n)+`).FindString(string(page))+"ops SECRET\n")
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
			r.SetBasicAuth("ops", "SECRET")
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
