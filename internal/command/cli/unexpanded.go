package cli

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// shellPrefix matches the beginning of a path that a shell would have expanded: ~, ~ann/, $HOME or ${HOME}/.
var shellPrefix = regexp.MustCompile(`^(?:(~|\$HOME|\$\{HOME\})$|(~[\w.-]*|\$\w+|\$\{\w+\})/)`)

// unexpandedPath is a path that has not passed through a shell, as in a file of settings or in --work-dir=~/state.
// It is used as it is, because expanding it would abandon the state in an existing directory with such a name.
type unexpandedPath struct{ source, path string }

// NoteUnexpanded makes the command warn if a path begins with ~ or a variable. source says where the user wrote it.
// Flags and arguments are noted already.
func (f *Flags) NoteUnexpanded(source, path string) {
	path = strings.TrimPrefix(path, "file://")
	isNoted := slices.ContainsFunc(f.unexpanded, func(u unexpandedPath) bool { return u.path == path }) // a synonym sets two flags
	if !isNoted && shellPrefix.MatchString(path) {
		f.unexpanded = append(f.unexpanded, unexpandedPath{source, path})
	}
}

// takesName reports whether the value of a flag is a name. That may look like a path, as the role ~ann/dev does.
func takesName(g *flag.Flag) bool {
	wants, _ := flag.UnquoteUsage(g)
	return wants == "ROLE" || wants == "NAME" || wants == "USER"
}

// warning shows only the prefix, because no message may show a value of the environment.
func (u unexpandedPath) warning() string {
	match := shellPrefix.FindStringSubmatch(u.path)
	prefix := match[1] + match[2]

	return fmt.Sprintf("warning: %s begins with %s, which only a shell expands, so it is taken as the name of a directory; "+
		"write the absolute path, or ./%[2]s if you mean that directory", u.source, prefix)
}
