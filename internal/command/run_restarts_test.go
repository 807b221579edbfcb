//go:build unix

package command

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

var restarts = flag.Int("restarts", 6, "how often the tests with random restarts end an agent, in each way")

// failedIn returns the indexes that the summary of a run names as failed.
func failedIn(t *testing.T, told string) map[int]bool {
	failed := map[int]bool{}
	list := regexp.MustCompile(`commands succeeded; \d+ failed: ([-\d,]+)\n$`).FindStringSubmatch(told)
	require.NotNil(t, list, told)
	for part := range strings.SplitSeq(list[1], ",") {
		var first, last int
		_, _ = fmt.Sscanf(part, "%d-%d", &first, &last) // an error: it is one index
		for i := first; i <= max(first, last); i++ {
			failed[i] = true
		}
	}
	return failed
}

// The agent is upgraded or killed at random moments, while it runs short commands. Each command runs once, and each one's result and output
// are its own.
func TestCommandsAcrossRandomRestarts(t *testing.T) {
	long.Only(t, "restarts an agent many times")
	for _, end := range []syscall.Signal{syscall.SIGUSR2, syscall.SIGKILL} {
		t.Run(end.String(), func(t *testing.T) {
			const slots, between = 8, 40 // commands at a time, and at most between two restarts
			dir, count := t.TempDir(), (*restarts+1)*(between+slots)
			_, words := startDaemon(t, "master", "--registry", filepath.Join(dir, "registry"))
			c := &lastingCluster{args: []string{"agent", "--master", words[1], "--work-dir", filepath.Join(dir, "agent"), "--limits=false",
				"--resources", fmt.Sprintf("cpus:%d;mem:4096", slots)}}
			c.start(t)
			began := func() []string {
				text, _ := os.ReadFile(filepath.Join(dir, "began"))
				return strings.Fields(string(text))
			}
			finish := runLab{t: t, url: words[1]}.start("ready", fmt.Sprintf("--array 1-%d", count), `i=$PROFFER_INDEX; echo $i >>`+dir+`/began; `+
				`case $i in 1) echo ready >&2;; *0) sleep 0.15;; esac; test $((i % 2)) = 0 || echo $i; exit $((i % 3 == 0))`)
			random := long.Rand(t)
			for range *restarts {
				next := min(len(began())+1+random.IntN(between), count)
				require.Eventually(t, func() bool { return len(began()) >= next }, time.Minute, time.Millisecond)
				time.Sleep(time.Duration(random.IntN(10_000)) * time.Microsecond) // any moment in the life of a command
				require.NoError(t, c.agent.Process.Signal(end))
				_ = c.agent.Wait()
				c.start(t)
			}
			_, out, told := finish(false)
			failed, runs, printed := failedIn(t, told), map[string]int{}, map[string]int{}
			for _, i := range began() {
				runs[i]++
			}
			for _, i := range strings.Fields(out) {
				printed[i]++
			}
			for i := 1; i <= count; i++ {
				name := strconv.Itoa(i)
				require.Equal(t, 1, runs[name], "runs of command %d\n%s", i, told)
				require.Equal(t, i%3 == 0, failed[i], "whether command %d failed\n%s", i, told)
				require.Equal(t, i%2, printed[name], "lines of command %d\n%s", i, told)
			}
		})
	}
}
