package guard_test

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// number captures a number of the prose, and skips those in names such as V2.
const number = `\b(\d+(?:[.,]\d+)*)`

// repeatedFigures pairs a pattern for the README with one for BENCHMARKS.md. Both must capture the same numbers, where they have a #.
var repeatedFigures = map[string]string{
	`# s without fair shares`:                   `all calls under one tenant | # s |`,
	`# s with them`:                             `each tenant has a role | # s |`,
	`takes # s on # agents, and # s on #`:       `The longest takes # s on # agents, and # s on #`,
	`on # agents with # teams`:                  `| # | # | fill |`,
	`| filling the empty cluster | # | # | # |`: `| 1,000 | 20 | fill | # | # | # |`,
	`| ten-minute tasks | # | # | # |`:          `| 1,000 | 20 | long | # | # | # |`,
	`| one-minute tasks | # | # | # |`:          `| 1,000 | 20 | short | # | # | # |`,
}

func TestReadmeFiguresMatchTheBenchmarks(t *testing.T) {
	t.Chdir(projectRoot)
	readme, err := os.ReadFile("README.md")
	require.NoError(t, err)
	benchmarks, err := os.ReadFile("BENCHMARKS.md")
	require.NoError(t, err)

	find := func(text, pattern string) []string {
		found := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(pattern), "#", number)).FindStringSubmatch(text)
		require.NotNil(t, found, "no match for %q", pattern)
		return found
	}

	_, unchecked, _ := strings.Cut(string(readme), "\n## Limits\n")
	unchecked, _, _ = strings.Cut(unchecked, "\n## Contributing\n")
	measured := strings.ReplaceAll(string(benchmarks), "**", "")
	for inReadme, inBenchmarks := range repeatedFigures {
		repeated := find(unchecked, inReadme)
		require.Equal(t, find(measured, inBenchmarks)[1:], repeated[1:], inReadme)
		unchecked = strings.Replace(unchecked, repeated[0], "", 1)
	}

	others := regexp.MustCompile(number).FindAllString(link.ReplaceAllString(unchecked, ""), -1)
	require.Empty(t, others, "add these numbers of the README to repeatedFigures")
}

// The README says what importing package offer does not pull in.
func TestOfferPullsInOnlyTheCore(t *testing.T) {
	t.Chdir(projectRoot)
	listed, err := exec.Command("go", "list", "-deps", "./offer").Output()
	require.NoError(t, err)

	core := []string{"offer", "resource", "drf", "role", "role/quota", "reservation"}
	var foreign []string
	for path := range strings.FieldsSeq(string(listed)) {
		own, isOwn := strings.CutPrefix(path, "github.com/proffer-go/proffer/")
		domain, _, _ := strings.Cut(path, "/")

		switch {
		case isOwn:
			isHelper := underAny(own, []string{"offer/internal", "internal/base"})
			require.True(t, isHelper || slices.Contains(core, own), "offer depends on %s", own)
		case strings.Contains(domain, "."):
			foreign = append(foreign, path)
		default:
			require.NotContains(t, []string{"net", "os/exec"}, path)
		}
	}
	require.Equal(t, []string{"github.com/google/btree"}, foreign)
}
