package runs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const (
	maxCommandSize = 256 << 10          // see spec.sizes
	maxSpecBytes   = 7 * maxCommandSize // as JSON, which has up to six bytes for one
	maxListBytes   = 32 << 20           // of the items
	maxIndexBytes  = 10 << 20           // a million indexes of nine digits
	maxCommandLine = 4 << 10
	maxNameBytes   = 200
)

// spec is a [runner.Spec] as it is sent and stored. Its list may be large, so that is a text of its own: see listOf.
type spec struct{ runner.Spec }

// UnmarshalJSON also accepts needs that no agent could have, such as ports:2, and stored names with invisible characters.
func (s *spec) UnmarshalJSON(text []byte) (err error) {
	var fields struct {
		runner.Spec
		Needs json.RawMessage `json:"needs"`
	}
	if err = strictjson.Unmarshal(text, &fields); err == nil {
		s.Spec = fields.Spec
		s.Needs, err = resource.DecodeJSON(fields.Needs, resource.ForeignNames(), resource.Stored())
	}
	return err
}

// listOf returns the text of the commands at the chosen positions: a line with their indexes, and a line for each item. It is "" for a
// run of one command.
func listOf(l *runner.List, chosen func(position int) bool) string {
	if l == nil {
		return ""
	}
	positions, lines := make([]int, 0, l.Count), make([]string, 1, 1+len(l.Items))
	for position := range l.Count {
		if !chosen(position) {
			continue
		}
		positions = append(positions, position)
		if l.Items != nil {
			lines = append(lines, l.Items[position])
		}
	}
	lines[0] = l.Format(positions)
	return strings.Join(lines, "\n")
}

// complete adds the text of listOf to a spec that was decoded.
func (s *spec) complete(list string) (err error) {
	if len(s.Command) == 0 || s.Command[0] == "" {
		return errors.New("it has no command")
	}
	if list == "" {
		return nil
	}
	indexes, items, hasItems := strings.Cut(list, "\n")
	if s.Many, err = runner.ParseArray(indexes); err != nil || !hasItems {
		return err
	}
	if strings.Count(items, "\n")+1 != s.Many.Count {
		return errors.New("its list needs one item for each index")
	}
	s.Many.Items = strings.Split(items, "\n")
	return nil
}

// check is like complete, for a run that a client sends.
func (s *spec) check(list string) error {
	switch {
	case isTooLong(list):
		return errListSize
	case !utf8.ValidString(list) || strings.ContainsRune(list, 0):
		return errors.New("the list must be UTF-8, without a zero byte")
	case s.Name == "" || len(s.Name) > maxNameBytes:
		return fmt.Errorf("the name must have 1 to %d bytes; set it with --name", maxNameBytes)
	case s.Umask != "" && !runner.IsUmask(s.Umask):
		return errors.New("the umask must be in octal digits")
	case s.Time < 0 || s.AtOnce < 0 || s.MaxFails < 0:
		return errors.New("its limits must not be negative")
	case slices.ContainsFunc(s.Env, func(p runner.Pair) bool { return p.Name == "" || strings.Contains(p.Name, "=") }):
		return errors.New("each variable needs a name without =")
	}
	_, err := role.Parse(string(s.Role))
	if err = cmp.Or(err, s.complete(list)); err != nil {
		return err
	}
	return cmp.Or(s.checkNeeds(), s.checkSize(), s.Check())
}

// checkNeeds refuses needs that the next master could not read. Equal entries of a request are added, so their sum may be too large.
func (s *spec) checkNeeds() error {
	for need := range s.Needs.All() {
		if err := need.Validate(resource.ForeignNames(), resource.Stored()); err != nil {
			return err
		}
	}
	return nil
}

// sizes returns a function for the size of the command at a position, with its script and variables, after its item has replaced each {}.
func (s *spec) sizes() func(position int) int64 {
	const overhead = 3 // of each text
	var size, braces int64
	for _, arg := range s.Command {
		size, braces = size+int64(len(arg)+overhead), braces+int64(strings.Count(arg, "{}"))
	}
	for _, p := range slices.Concat(s.Env, s.On) {
		size += int64(len(p.Name) + len(p.Value) + 2*overhead)
	}
	size += int64(len(s.Dir) + len(s.Script) + len(s.Image))
	return func(position int) int64 {
		if s.Many == nil || s.Many.Items == nil {
			return size
		}
		item := int64(len(s.Many.Items[position]))
		return size + item + braces*(item-2)
	}
}

func (s *spec) checkSize() error {
	sizeOf := s.sizes()
	for position := range s.Count() {
		switch size := sizeOf(position); {
		case size <= maxCommandSize:
		case s.Many != nil && s.Many.Items != nil:
			return fmt.Errorf("command %d has %d bytes with its variables and its line of the list, and %d are allowed; use fewer {} or shorter lines",
				s.Many.Index(position), size, maxCommandSize)
		default:
			return fmt.Errorf("the command, its script and its variables have %d bytes, and %d are allowed; "+
				"keep large texts in files that the agents can read", size, maxCommandSize)
		}
	}
	if size := len(encode(s)); size > maxSpecBytes {
		return fmt.Errorf("the description of the run has %d bytes, and %d are allowed; use fewer flags", size, maxSpecBytes)
	}
	return nil
}

// isTooLong reports whether a text of listOf exceeds the limits.
func isTooLong(list string) bool {
	indexes, items, _ := strings.Cut(list, "\n")
	return len(indexes) > maxIndexBytes || len(items) > maxListBytes
}

// commandLine returns the beginning of the command, quoted for the shell that runs tasks.
func (s *spec) commandLine() string {
	var line strings.Builder
	for _, word := range s.Command {
		if word = msg.CutText(word, maxCommandLine); word == "" || strings.ContainsAny(word, " \t\r\n'\"\\$`&|;<>()*?[]#~!") {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		line.WriteString(" " + word)
		if line.Len() > maxCommandLine {
			break
		}
	}
	return msg.CutText(line.String()[1:], maxCommandLine)
}

var errListSize = fmt.Errorf("the list of a submitted run can have %d MiB; split it", maxListBytes>>20)

// encode returns the JSON of a value of this package. All have one.
func encode(v any) []byte {
	text, _ := json.Marshal(v)
	return text
}
