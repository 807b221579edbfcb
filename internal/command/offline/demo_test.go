package offline

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
)

func runDemo(t *testing.T, args ...string) (status int, out, errs string) {
	t.Helper()
	var o, e bytes.Buffer
	status = run(append([]string{"demo"}, args...), strings.NewReader(""), &o, &e)
	return status, o.String(), e.String()
}

// docs/design.md §3: the demo goes through all of it, and ends well only if the books balance.
func TestTheDemoPlaysAllScenes(t *testing.T) {
	status, out, errs := runDemo(t, "--no-detect")
	require.Equal(t, cli.ExitOK, status, errs)
	require.Empty(t, errs)

	scenes := strings.Split(out, "\n\n")
	require.Len(t, scenes, 4)
	require.Regexp(t, `(?s)web .* 8 cpus.*sales .* 11 cpus.*research .* 21 cpus`, scenes[1])
}

var demoBar = regexp.MustCompile(`(?m)\| +(\d+) cpus(?: \+ (\d+) borrowed)?$`)

// requireStory checks the bars of a demo against its sentences. task is the size of a task.
func requireStory(t *testing.T, task float64, args ...string) string {
	status, out, errs := runDemo(t, args...)
	told := fmt.Sprint(args, "\n", out, errs)
	require.Equal(t, cli.ExitOK, status, told)
	require.LessOrEqual(t, strings.Count(out, "\n"), 45, told)
	require.NotRegexp(t, `.{101}`, out)
	var steps [5]struct{ web, sales, borrowed, research float64 }
	bars := demoBar.FindAllStringSubmatch(out, -1)
	require.Len(t, bars, 3*len(steps), told)
	number := func(text string) float64 { n, _ := strconv.ParseFloat(text, 64); return n }
	for i := range steps {
		s, b := &steps[i], bars[3*i:]
		s.web, s.sales, s.borrowed, s.research = number(b[0][1]), number(b[1][1]), number(b[1][2]), number(b[2][1])
		require.Equal(t, 8.0, s.web, told)
	}
	shared, lent, back := steps[1], steps[2], steps[3]
	guarantee := number(regexp.MustCompile(`guaranteed (\d+)`).FindStringSubmatch(out)[1])
	require.InDelta(t, (shared.sales+shared.research)/3, shared.sales, task, told)
	require.Equal(t, []float64{guarantee, 0, 0, guarantee}, []float64{lent.borrowed, lent.research, back.borrowed, back.research}, told)
	require.Equal(t, back, steps[4], told)
	return out
}

// docs/design.md §4: equal state and equal input give equal output, byte for byte.
func TestDemoOfOneSeedPrintsTheSameBytes(t *testing.T) {
	_, first, _ := runDemo(t, "--seed", "7", "--no-detect", "--events")
	_, second, _ := runDemo(t, "--seed", "7", "--no-detect", "--events")
	_, other, _ := runDemo(t, "--seed", "8", "--no-detect", "--events")
	require.Equal(t, first, second)
	require.NotEqual(t, first, other)
	for _, event := range []string{"shop (web) is offered reserved-host", "reports-1 is RUNNING", "forecasts-1 is KILLED", "shop-1 is FINISHED"} {
		require.Contains(t, first, event)
	}
}

func TestTheStoryHoldsOnAnyMachine(t *testing.T) {
	machines := []string{"cpus:0.5;mem:16", "cpus:13;mem:512;gpus:1", "mem:64", "cpus:1", "cpus:2;mem:1024;cpus(db):3", "cpus:64;mem:64", "cpus:384;mem:4000000"}
	for seed := range long.Seeds(t, long.Or(t, 28, 2)) {
		requireStory(t, 1, "--no-detect", "--seed", strconv.FormatUint(seed, 10), "--resources", machines[seed%uint64(len(machines))])
	}
	for range long.Or(t, 1, 0) {
		requireStory(t, 2, "--no-detect", "--resources", "cpus:1152;mem:4000000")
	}
}

// docs/resources.md §6: without --no-detect the first agent is this host, as far as it is not stated.
func TestDemoDetectsThisHost(t *testing.T) {
	status, out, errs := runDemo(t)
	require.Equal(t, cli.ExitOK, status, "%s%s", out, errs)
	require.Contains(t, out, "ports:[31000-32000]")

	out = requireStory(t, 1, "--resources", "cpus:8;mem:4096;disk:4096;ports:[1-9]", "--attributes", "rack:r7")
	require.Contains(t, out, "this-host      cpus:8; disk:4096; mem:4096; ports:[1-9]")
	require.Contains(t, out, "rack=r7")
}

// docs/resources.md §1: a bad text ends the command with status 2 and one line: which item, where, why.
func TestDemoRefusesBadTexts(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"cpus:-1", "item 0, byte 5"},
		{"mem:64;ports:[5-1]", "item 1, byte 14"},
		{"cpus(a//b):1", "item 0, byte 5"},
		{"x", "item 0, byte 1"},
	} {
		for _, mode := range [][]string{{"--resources", c.text}, {"--no-detect", "--resources", c.text}} {
			status, out, errs := runDemo(t, mode...)
			require.Equal(t, cli.ExitUsage, status)
			require.Empty(t, out)
			require.Contains(t, errs, c.want)
			require.Equal(t, 1, strings.Count(errs, "\n"), errs)
		}
	}
	for _, args := range [][]string{{"--attributes", "k"}, {"--nonsense"}, {"--seed", "x"}, {"more"}} {
		status, _, errs := runDemo(t, args...)
		require.Equal(t, cli.ExitUsage, status, args)
		require.Equal(t, 1, strings.Count(errs, "\n"), errs)
	}
}

func TestArticleAgents(t *testing.T) {
	require.Equal(t, articleAgent, gpuHost)
	require.Equal(t, articleReserved, reservedHost)
	require.Equal(t, 6, resource.MustParse(gpuHost).Len())
	require.Equal(t, 4, resource.MustParse(reservedHost).Len())
}

// The article's two flag texts (docs/resources.md §1), with the name of a team as the role.
const (
	articleAgent    = "cpus:24;gpus:2;mem:24576;disk:409600;ports:[21000-24000,30000-34000];bugs(debug_role):{a,b,c}"
	articleReserved = "cpus:4;mem:2048;cpus(web):8;mem(web):4096"
)
