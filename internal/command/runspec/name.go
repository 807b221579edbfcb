package runspec

import (
	"cmp"
	"os"
	"path"
	"regexp"
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// afterPath matches the beginning of an option, of an argument such as KEY=VALUE or a URL, or of a query.
var afterPath = regexp.MustCompile(`\s-\S|\s[^\s/]*[=:]|\?`)

// defaultName returns the name of a run without --name. Every user sees it. A program that is no file here may be a mistyped shell line
// with a password, so the name then has only one word of it.
func defaultName(program string, isScript bool) string {
	if _, err := os.Stat(program); isScript || err == nil {
		return path.Base(program)
	}

	name := usertext.FirstWord(program)
	if isPath := strings.Contains(name, "/"); isPath { // its directories may have spaces
		file := afterPath.Split(program, 2)[0]
		name = usertext.FirstWord(path.Base(file))
	}
	return cmp.Or(name, "command")
}
