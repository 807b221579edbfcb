package command

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/proffer-go/proffer/internal/usertext"
	"github.com/proffer-go/proffer/role"
)

// flags holds the flags of one command. They are written --flag; -flag works as well.
type flags struct{ *flag.FlagSet }

func newFlags(command string) flags {
	f := flag.NewFlagSet("proffer "+command, flag.ContinueOnError)
	f.SetOutput(io.Discard) // the caller prints errors, in one line
	f.Usage = func() {}
	return flags{f}
}

var (
	singleDash = regexp.MustCompile(`(?m)^  -([^-])`)
	namedFlag  = regexp.MustCompile(`(defined: |argument: |flag |for )-([^-\s:]+)`)
)

// parse reads flags up to the first argument. For -h it prints usage with all flags to help, and returns flag.ErrHelp.
func (f flags) parse(args []string, usage string, help io.Writer) error {
	err := f.Parse(args)
	if err == nil {
		return nil
	}
	if errors.Is(err, flag.ErrHelp) {
		var text bytes.Buffer
		f.SetOutput(&text)
		f.PrintDefaults()
		fmt.Fprint(help, usage, singleDash.ReplaceAllString(text.String(), "  --$1"))
		return err
	}
	text := namedFlag.ReplaceAllString(err.Error(), "$1--$2")
	if name, unknown := strings.CutPrefix(text, "flag provided but not defined: --"); unknown {
		var names []string
		f.VisitAll(func(g *flag.Flag) { names = append(names, g.Name) })
		if near := nearest(name, names); near != "" {
			text += fmt.Sprintf("; did you mean --%s?", near)
		}
	}
	return errors.New(text)
}

// parseAll is like parse, but also accepts flags between and after the arguments. It returns the arguments. Everything after -- is an
// argument.
func (f flags) parseAll(args []string, usage string, help io.Writer) (rest []string, err error) {
	for {
		if err := f.parse(args, usage, help); err != nil {
			return nil, err
		}
		if ended := len(args) - f.NArg() - 1; f.NArg() == 0 || ended >= 0 && args[ended] == "--" {
			return append(rest, f.Args()...), nil
		}
		rest, args = append(rest, f.Arg(0)), f.Args()[1:]
	}
}

// typedRole reads the role of a flag. It refuses quotes, # and =, although roles may have them: in a typed role they are mistakes of a
// script.
func typedRole(flag, text string) (role.Name, error) {
	n, err := role.Parse(text)
	if at, length := usertext.Pasted(text); err == nil && at >= 0 {
		err = fmt.Errorf("%q: remove the %s: a role in a flag cannot have quotes, # or =", text, text[at:at+length])
	}
	if err != nil {
		return "", fmt.Errorf("--%s: %w", flag, err)
	}
	return n, nil
}

// nearest returns the word that the user probably meant by name, or "" if no word is similar.
func nearest(name string, words []string) (found string) {
	best := min(2, len(name)/2) + 1
	for _, w := range words {
		if d := edits(strings.ToLower(name), w); d < best {
			best, found = d, w
		}
	}
	return found
}

// edits counts the typing errors between a and b: missing, extra, wrong and swapped letters.
func edits(a, b string) int {
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
		for j := 1; j <= len(b); j++ {
			if i == 0 {
				rows[i][j] = j
				continue
			}
			wrong := 1
			if a[i-1] == b[j-1] {
				wrong = 0
			}
			rows[i][j] = min(rows[i-1][j]+1, rows[i][j-1]+1, rows[i-1][j-1]+wrong)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				rows[i][j] = min(rows[i][j], rows[i-2][j-2]+1)
			}
		}
	}
	return rows[len(a)][len(b)]
}
