package guard_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	block     = regexp.MustCompile("(?s)```go\n(.*?)```\n(?:\n```\n(.*?)```\n)?")
	output    = regexp.MustCompile(`(?s)// Output:[^\n]*\n(?:// [^\n]*\n)*`)
	mainOf    = regexp.MustCompile(`^func (?:main|Example\w*)\(\) \{$`)
	noComment = regexp.MustCompile(`(?m)^// ?`)
)

// TestExamplesRun holds that the Go code of the README and the manual stands, word for word, in a file of tests, which compiles
// and runs it. So to change an example, change it in both places. Of a whole program, each function may stand in another file, and main
// may have another name. Output that follows the code in the page is that of the Example.
func TestExamplesRun(t *testing.T) {
	t.Chdir(projectRoot)
	pages := manual(t)
	readme, err := os.ReadFile("README.md")
	require.NoError(t, err)
	pages["../README.md"] = string(readme)
	var sources []source
	for _, text := range testFiles(t) {
		text = flat(text)
		sources = append(sources, source{output.ReplaceAllString(text, ""), noComment.ReplaceAllString(strings.Join(output.FindAllString(text, -1), ""), "")})
	}
	count := 0
	for name, text := range pages {
		for _, b := range block.FindAllStringSubmatch(text, -1) {
			count++
			for _, p := range piecesOf(source{b[1], b[2]}) {
				has := func(s source) bool { return strings.Contains(s.code, p.code) && strings.Contains(s.output, p.output) }
				if !slices.ContainsFunc(sources, has) {
					t.Errorf("docs/%s: no file of tests has this code, with this output:\n%s\n%s", name, p.code, p.output)
				}
			}
		}
	}
	require.Greater(t, count, 10)
}

type source struct{ code, output string }

// piecesOf cuts a whole program into its declarations; other code is one piece. TestFirstProgramsRunAsPrinted checks the imports.
func piecesOf(s source) (pieces []source) {
	if !strings.HasPrefix(s.code, "package ") {
		return []source{{flat(s.code), s.output}}
	}

	_, afterImports, _ := strings.Cut(s.code, "\n)\n")
	for code := range strings.SplitAfterSeq(afterImports, "\n}\n") {
		p := source{code: flat(strings.TrimSpace(code))}
		if strings.Contains(code, "func main() {") {
			p.output = s.output
		}
		pieces = append(pieces, p)
	}
	return pieces
}

// flat is code without its indentation, and with one name for every main function.
func flat(code string) string {
	lines := strings.Split(code, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimLeft(line, "\t ")
		if mainOf.MatchString(line) {
			lines[i] = "func x() {"
		}
	}
	return strings.Join(lines, "\n")
}
