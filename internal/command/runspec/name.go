package runspec

import (
	"cmp"
	"path"
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// defaultName returns the name of a run without --name. Every user sees it, so it has only one word of a program, which may be a
// mistyped shell line with a password. A script has been read, so its name is a real file name.
func defaultName(program string, isScript bool) string {
	if isScript {
		return path.Base(program)
	}

	name := usertext.FirstWord(program)
	if isPath := strings.Contains(name, "/"); isPath { // its directories may have spaces
		name = usertext.FirstWord(path.Base(program))
	}
	return cmp.Or(name, "command")
}
