package runspec

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// This file reads the flags in lines such as "#PROFFER --gpus 1" of a script.

// scriptFlags lists the flags that a script may have: those that describe the work. The script may be somebody else's, so no flag here
// chooses a master, or reads your files, variables or input.
var scriptFlags = strings.Fields(`after after-end array at-once cpus env gpus grace image max-fails mem name nodes on port ports priority
	resources retries role signal time volume`)

// scriptSwitches is like scriptFlags, for flags without a value.
var scriptSwitches = []string{"here", "in-order", "mpi", "preemptible", "restart"}

// scriptFlag is one use of a flag in a script.
type scriptFlag struct {
	name, value string
	line        int
}

// setScriptFlags sets the flags of a script, except those that the command line has. It returns those that it has set.
func setScriptFlags(c *cli.Call, f *cli.Flags, script string) (used []scriptFlag, err error) {
	all, warnings, err := readScriptFlags(f, script)
	if err != nil {
		return nil, err
	}
	for _, one := range all {
		if f.Lookup(one.name) == nil {
			warnings = append(warnings,
				fmt.Sprintf("--%s in line %d of the script is ignored, because only proffer submit has it", one.name, one.line))
		} else if !f.Has(one.name) {
			used = append(used, one)
		}
	}
	for _, one := range used {
		if f.WouldReplace(one.name) {
			warnings = append(warnings,
				fmt.Sprintf("--%s is repeated in line %d of the script, and only its last value counts", one.name, one.line))
		}
		if err := f.Set(one.name, one.value); err != nil {
			return nil, fmt.Errorf("line %d: invalid value %.80q for --%s: %w", one.line, one.value, one.name, err)
		}
	}
	const most = 10
	warn(c, warnings[:min(len(warnings), most)]...)
	warn(c, otherSystems(script, len(all) == 0, f.Has("nodes") && !f.Has("mpi"))...)
	return used, nil
}

var flagInError = regexp.MustCompile(`--([a-z-]+)`)

// withScriptLine says where to look if an error is about a flag of the script.
func withScriptLine(err error, used []scriptFlag) error {
	if err == nil {
		return nil
	}
	for _, m := range flagInError.FindAllStringSubmatch(err.Error(), 2) {
		if at := slices.IndexFunc(used, func(one scriptFlag) bool { return one.name == m[1] }); at >= 0 {
			return cli.PrintableError{Err: fmt.Errorf("%w (the script has --%s in line %d)", err, m[1], used[at].line)}
		}
	}
	return err
}

var (
	flagLine     = regexp.MustCompile(`^#PROFFER[ \t]`)
	nearFlagLine = regexp.MustCompile(`(?i)^\s*#[ \t]?PROFFER:?\s*--[a-z]`)
)

// readScriptFlags returns the flags before the first command of a script, and warns of lines that only look like flags.
func readScriptFlags(f *cli.Flags, script string) (all []scriptFlag, warnings []string, err error) {
	number, inHead := 0, true
	for line := range strings.SplitSeq(script, "\n") {
		number++
		inHead = inHead && !isCommand(line)
		plain := withPlainSpaces(line)
		if plain != line && nearFlagLine.MatchString(plain) {
			odd, _ := utf8.DecodeRuneInString(line[strings.IndexFunc(line, isOddSpace):])
			warnings = append(warnings, fmt.Sprintf("line %d of the script has the character %U, a no-break or invisible space "+
				"that does not separate words; type the line again", number, odd))
		}
		switch {
		case inHead && flagLine.MatchString(line):
			some, err := readFlagLine(f, line[len("#PROFFER "):], number)
			if err != nil {
				return nil, nil, fmt.Errorf("line %d: %w", number, err)
			}
			all = append(all, some...)
		case inHead && nearFlagLine.MatchString(plain):
			warnings = append(warnings,
				fmt.Sprintf("line %d of the script is ignored; a line with flags begins with #PROFFER and a space", number))
		case flagLine.MatchString(line) && nearFlagLine.MatchString(line):
			warnings = append(warnings, fmt.Sprintf("line %d of the script is ignored, because it comes after the first command", number))
		}
	}
	return all, warnings, nil
}

// isOddSpace reports whether r looks like a space or like nothing. Text from web pages often has such characters.
func isOddSpace(r rune) bool { return r != ' ' && unicode.In(r, unicode.Zs, unicode.Cf) }

func withPlainSpaces(text string) string {
	return strings.Map(func(r rune) rune {
		if isOddSpace(r) {
			return ' '
		}
		return r
	}, text)
}

func isCommand(line string) bool {
	line = strings.TrimSpace(withPlainSpaces(line))
	return line != "" && line[0] != '#'
}

func readFlagLine(f *cli.Flags, text string, line int) (all []scriptFlag, err error) {
	words, err := splitWords(text)
	for ; len(words) > 0; words = words[1:] {
		name, value, hasValue := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(words[0], "-"), "-"), "=")
		isSwitch := slices.Contains(scriptSwitches, name)
		switch {
		case !strings.HasPrefix(words[0], "-") || name == "":
			return nil, fmt.Errorf("%.80q is not a flag; put a value with spaces into quotes", words[0])
		case !isSwitch && !slices.Contains(scriptFlags, name):
			if f.Lookup(name) == nil {
				return nil, fmt.Errorf("there is no flag %.80q; a script can have --%s", "--"+name,
					strings.Join(slices.Concat(scriptFlags, scriptSwitches), ", --"))
			}
			return nil, fmt.Errorf("a script cannot have the flag %.80q, but only flags that describe the work; "+
				"give it on the command line", "--"+name)
		case hasValue:
		case isSwitch && len(words) > 1 && !strings.HasPrefix(words[1], "-"):
			return nil, fmt.Errorf("%.80q is not a flag, and --%s takes no separate value; write it alone, or --%[2]s=false", words[1], name)
		case isSwitch:
			value = "true"
		case len(words) == 1 || strings.HasPrefix(words[1], "--"):
			return nil, fmt.Errorf("--%s needs a value", name)
		default:
			value, words = words[1], words[1:]
		}
		if name == "env" && !strings.Contains(value, "=") {
			return nil, fmt.Errorf("--env %.80q: a script cannot pass on your variables; write NAME=VALUE, or use the command line", value)
		}
		all = append(all, scriptFlag{name, value, line})
	}
	return all, err
}

// splitWords splits a line at spaces outside of quotes. A word that begins with # starts a comment. Nothing else is special.
func splitWords(line string) (words []string, err error) {
	for {
		if line = strings.TrimLeft(line, " \t"); line == "" || line[0] == '#' {
			return words, nil
		}
		var word strings.Builder
		for line != "" && line[0] != ' ' && line[0] != '\t' {
			part, rest, closed := line[:1], line[1:], true
			if part == `"` || part == "'" {
				part, rest, closed = strings.Cut(rest, part)
			}
			if !closed {
				return nil, errors.New("a quote is not closed")
			}
			word.WriteString(part)
			line = rest
		}
		words = append(words, word.String())
	}
}

// quoteWord returns a text that splitWords reads as one word.
func quoteWord(word string) string {
	if word != "" && !strings.ContainsAny(word, " \t'\"#") {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'"'"'`) + "'"
}
