//go:build unix

package command

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// filesOfManual returns the files in /etc/proffer that the manual shows, by their names.
func filesOfManual(t *testing.T) map[string]string {
	acls, err := os.ReadFile("../../docs/cluster/acls.json")
	require.NoError(t, err)
	files := map[string]string{"acls": string(acls)}
	page, err := os.ReadFile("../../docs/cluster/operating.md")
	require.NoError(t, err)
	for _, f := range regexp.MustCompile("(?s)`/etc/proffer/([a-z.]+)`[^\n]*\n\n```\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		files[f[1]] = f[2]
	}
	return files
}

// A cluster starts with the files of the manual as they stand there, and its job and the steps that take a machine out work on it.
func TestManualOfOperators(t *testing.T) {
	long.Only(t, "starts real daemons")
	page, err := os.ReadFile("../../docs/cluster/operating.md")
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
	me, err := user.Current()
	require.NoError(t, err)
	for name, text := range files {
		write(name, strings.ReplaceAll(here(text), `"users":{"values":["ann"]}`, fmt.Sprintf(`"users":{"values":[%q]}`, me.Username)))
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

	typed := regexp.MustCompile(`(?m)^proffer ((?:run|drain|undrain) .*)`).FindAllStringSubmatch(string(page), -1)
	require.Len(t, typed, 3)
	t.Setenv("PROFFER_TLS_CA", ca.ca())
	var out, told bytes.Buffer
	for i, who := range []string{"ops", "ops", "ann"} {
		t.Setenv("PROFFER_CREDENTIALS", write("own", who+" SECRET"))
		require.Zero(t, run(strings.Fields(strings.ReplaceAll(typed[i][1], "agent-1.example.com", id)), nil, &out, &told), told.String())
	}
	require.True(t, strings.HasSuffix(out.String(), "hello\n"), out.String())

	calls := curl.FindAllStringSubmatch(string(page), -1)
	require.Len(t, calls, 1)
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
