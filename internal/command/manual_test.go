//go:build unix

package command

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	curl         = regexp.MustCompile(`(?s)(?:-d|call) '(\{.*?\})'\n`)
	operatorLine = regexp.MustCompile(`(?m)^proffer (.+)$`)
	fromEnv      = regexp.MustCompile(`'\$([A-Z]+)'`)
)

// fill puts ids in the place of shell variables.
func fill(text string, ids map[string]string) string {
	return fromEnv.ReplaceAllStringFunc(text, func(name string) string { return ids[strings.Trim(name, "'$")] })
}

// The calls of operators that the manual shows do what they say.
func TestManualOperatorCalls(t *testing.T) {
	s := startLocal(t, "--resources", "cpus:64;mem:1024;disk:100")
	count := 0
	for _, page := range []string{"roles.md", "reservations.md", "reserve.sh"} {
		text, err := os.ReadFile("../../docs/" + page)
		require.NoError(t, err)
		for _, line := range operatorLine.FindAllStringSubmatch(string(text), -1) {
			count++
			var errors strings.Builder
			require.Zero(t, run(append(strings.Fields(line[1]), "--master", s.master), nil, io.Discard, &errors), "%s\n%s", line[0], &errors)
		}
		for _, body := range curl.FindAllStringSubmatch(string(text), -1) {
			count++
			call := fill(body[1], map[string]string{"AGENT": s.agents[0][0]})
			answer, err := http.Post(s.master+"/api/v1", "application/json", strings.NewReader(call))
			require.NoError(t, err)
			why, err := io.ReadAll(answer.Body)
			require.NoError(t, err)
			require.NoError(t, answer.Body.Close())
			require.Contains(t, []int{200, 202}, answer.StatusCode, "%s\n%s", call, why)
		}
	}
	require.Equal(t, 6, count)
	s.end(t, syscall.SIGTERM)
}

// A misspelt field of a weight gives 200, too, so this test looks at the result.
func TestManualSetsWeightsAndQuota(t *testing.T) {
	page, err := os.ReadFile("../../docs/http.md")
	require.NoError(t, err)

	_, section, _ := strings.Cut(string(page), "## Set weights and quota")
	calls := regexp.MustCompile(`curl (?:-X (\w+) )?localhost:5050(\S+) .*-d '([^']+)'`).FindAllStringSubmatch(section, -1)
	require.Len(t, calls, 2)

	s := startLocal(t)
	for _, call := range calls {
		req, err := http.NewRequestWithContext(t.Context(), cmp.Or(call[1], http.MethodPost), s.master+call[2], strings.NewReader(call[3]))
		require.NoError(t, err)

		req.Header.Set("Content-Type", "application/x-www-form-urlencoded") // the default of curl
		if strings.Contains(call[0], "application/json") {
			req.Header.Set("Content-Type", "application/json")
		}

		answer, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		require.Equal(t, http.StatusOK, answer.StatusCode, call[0])
	}

	var roles strings.Builder
	require.Zero(t, run([]string{"roles", "--master", s.master}, nil, &roles, io.Discard))
	require.Regexp(t, `dev +2 .*cpus:3`, roles.String())
	s.end(t, syscall.SIGTERM)
}

// TestManualSession plays the session with curl of docs/http.md: the bodies are those that stand there.
func TestManualSession(t *testing.T) {
	page, err := os.ReadFile("../../docs/http.md")
	require.NoError(t, err)
	bodies := curl.FindAllStringSubmatch(string(page), -1)
	require.Len(t, bodies, 5, "subscribe, accept, read, end, and a quota")

	s := startLocal(t)
	ids := map[string]string{}
	post := func(url string, body int) *http.Response {
		text := fill(bodies[body][1], ids)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(text))
		require.NoError(t, err)
		req.Header.Set("Content-Type", "application/json")
		if ids["STREAM"] != "" {
			req.Header.Set("Mesos-Stream-Id", ids["STREAM"])
		}
		answer, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		t.Cleanup(func() { _ = answer.Body.Close() })
		return answer
	}

	stream := post(s.master+"/api/v1/scheduler", 0)
	require.Equal(t, http.StatusOK, stream.StatusCode)
	ids["STREAM"] = stream.Header.Get("Mesos-Stream-Id")
	events := bufio.NewReader(stream.Body)
	until := func(pattern string) []string {
		for {
			var size int
			_, err := fmt.Fscanf(events, "%d\n", &size)
			require.NoError(t, err, "waiting for %s", pattern)
			event := make([]byte, size)
			_, err = io.ReadFull(events, event)
			require.NoError(t, err)
			if m := regexp.MustCompile(pattern).FindStringSubmatch(string(event)); m != nil {
				return m
			}
		}
	}
	m := until(`"id":\{"value":"([^"]+-O\d+)"\},"framework_id":\{"value":"([^"]+)"\},"agent_id":\{"value":"([^"]+)"`)
	ids["OFFER"], ids["FRAMEWORK"], ids["AGENT"] = m[1], m[2], m[3]
	accepted := post(s.master+"/api/v1/scheduler", 1)
	require.Equal(t, http.StatusAccepted, accepted.StatusCode)
	until("TASK_STARTING")
	require.Eventually(t, func() bool {
		text, err := io.ReadAll(post(s.agents[0][1]+"/api/v1", 2).Body)
		return err == nil && strings.Contains(string(text), `"aGVsbG8K"`) // hello
	}, 20*time.Second, 20*time.Millisecond)
	require.Equal(t, http.StatusAccepted, post(s.master+"/api/v1/scheduler", 3).StatusCode)
	s.end(t, syscall.SIGTERM)
}
