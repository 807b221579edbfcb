package runs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/internal/strictjson"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const (
	maxSpecBytes = 256 << 10 // of a command with its variables
	maxListBytes = 32 << 20
	maxNameBytes = 200
)

// spec is a [runner.Spec] as it is sent and stored. Its list may be large, so that is a text of its own: see listOf.
type spec struct{ runner.Spec }

// UnmarshalJSON also accepts needs that no agent could have, such as ports:2.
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
		if positions = append(positions, position); l.Items != nil {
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
	switch size := len(encode(s)); {
	case len(list) > maxListBytes:
		return errListSize
	case !utf8.ValidString(list) || strings.ContainsRune(list, 0):
		return errors.New("the list must be UTF-8, without a zero byte")
	case size > maxSpecBytes:
		return fmt.Errorf("the command and its variables have %d bytes, and %d are allowed; put them into a script", size, maxSpecBytes)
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
	return s.Check()
}

var errListSize = fmt.Errorf("the list of a submitted run can have %d MiB; split it", maxListBytes>>20)

// encode returns the JSON of a value of this package. All have one.
func encode(v any) []byte {
	text, _ := json.Marshal(v)
	return text
}
