package guard_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	block     = regexp.MustCompile("(?s)```go\n(.*?)```\n(?:\n```\n(.*?)```\n)?")
	output    = regexp.MustCompile(`(?s)// Output:[^\n]*\n(?:// [^\n]*\n)*`)
	clause    = regexp.MustCompile(`^package \w+$`)
	mainOf    = regexp.MustCompile(`^func (?:main|Example\w*)\(\) \{$`)
	noComment = regexp.MustCompile(`(?m)^// ?`)
)

// TestExamplesRun holds that the Go code of the README and the manual stands, word for word, in a file of tests, which compiles
// and runs it. So to change an example, change it in both places. Of a program only the package and the name of main may differ. Output
// that follows the code in the page is that of the Example.
func TestExamplesRun(t *testing.T) {
	t.Chdir(projectRoot)
	pages := manual(t)
	readme, err := os.ReadFile("README.md")
	require.NoError(t, err)
	pages["../README.md"] = string(readme)
	type source struct{ code, output string }
	var sources []source
	for _, text := range testFiles(t) {
		text = flat(text)
		sources = append(sources, source{output.ReplaceAllString(text, ""), noComment.ReplaceAllString(strings.Join(output.FindAllString(text, -1), ""), "")})
	}
	count := 0
	for name, text := range pages {
		for _, b := range block.FindAllStringSubmatch(text, -1) {
			count++
			code, found := flat(b[1]), false
			for _, s := range sources {
				found = found || strings.Contains(s.code, code) && strings.Contains(s.output, b[2])
			}
			if !found {
				t.Errorf("docs/%s: no file of tests has this code, with this output:\n%s\n%s", name, b[1], b[2])
			}
		}
	}
	require.Greater(t, count, 10)
}

// flat is code without its indentation, and with one name for every package and main function.
func flat(code string) string {
	lines := strings.Split(code, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimLeft(line, "\t ")
		switch {
		case clause.MatchString(line):
			lines[i] = "package x"
		case mainOf.MatchString(line):
			lines[i] = "func x() {"
		}
	}
	return strings.Join(lines, "\n")
}

// TestReadme holds that the README begins with the commands that run a job and the tests, and that its programs are short.
func TestReadme(t *testing.T) {
	t.Chdir(projectRoot)
	readme, err := os.ReadFile("README.md")
	require.NoError(t, err)
	commands := regexp.MustCompile(`(?m)^go (?:run|test) .*$`).FindAllString(string(readme), -1)
	require.Equal(t, []string{"go run ./cmd/proffer demo", "go test ./..."}, commands)
	programs := block.FindAllStringSubmatch(string(readme), -1)
	require.Len(t, programs, 4)
	require.Contains(t, programs[0][1], "package main", "the first one is a whole program")
	for i, lines := range []int{68, 12, 12, 18} { // the first has 16 lines of imports
		require.LessOrEqual(t, strings.Count(programs[i][1], "\n"), lines)
	}
}
