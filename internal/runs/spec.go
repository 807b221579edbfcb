package runs

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const (
	maxSpecBytes = 256 << 10 // of a command with its variables
	maxListBytes = 32 << 20
	maxNameBytes = 200
)

// spec is a [runner.Spec] without its list, as it is sent and stored.
type spec struct {
	Name     string          `json:"name"`
	Role     role.Name       `json:"role"`
	Command  []string        `json:"command"`
	Needs    json.RawMessage `json:"needs"`
	On       []pair          `json:"on,omitempty"`
	Env      []pair          `json:"env,omitempty"`
	Dir      string          `json:"dir,omitempty"`
	Umask    string          `json:"umask,omitempty"`
	Time     time.Duration   `json:"time_ns,omitempty"`
	AtOnce   int             `json:"at_once,omitempty"`
	MaxFails int             `json:"max_fails,omitempty"`
}

type pair struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

func specOf(s *runner.Spec) spec {
	out := spec{Name: s.Name, Role: s.Role, Command: s.Command, Needs: encode(s.Needs), Dir: s.Dir, Umask: s.Umask, Time: s.Time,
		AtOnce: s.AtOnce, MaxFails: s.MaxFails}
	for _, c := range s.On {
		out.On = append(out.On, pair{c.Name, c.Value})
	}
	for _, v := range s.Env {
		out.Env = append(out.Env, pair{v.Name, v.Value})
	}
	return out
}

// listOf returns the text of the commands at the chosen positions: a line with their indexes, and a line for each item. It is "" for a
// run of one command.
func listOf(l *runner.List, chosen func(position int) bool) string {
	if l == nil {
		return ""
	}
	indexes, lines := make([]int, 0, l.Count), make([]string, 1, 1+len(l.Items))
	for position := range l.Count {
		if !chosen(position) {
			continue
		}
		if indexes = append(indexes, l.Index(position)); l.Items != nil {
			lines = append(lines, l.Items[position])
		}
	}
	lines[0] = runner.FormatArray(indexes)
	return strings.Join(lines, "\n")
}

// read reverses specOf and listOf.
func (s spec) read(list string) (out *runner.Spec, err error) {
	out = &runner.Spec{Name: s.Name, Role: s.Role, Command: s.Command, Dir: s.Dir, Umask: s.Umask, Time: s.Time, AtOnce: s.AtOnce, MaxFails: s.MaxFails}
	if out.Needs, err = resource.DecodeJSON(s.Needs, resource.ForeignNames(), resource.Stored()); err != nil {
		return nil, err
	}
	for _, p := range s.On {
		out.On = append(out.On, offer.Constraint{By: offer.ByAttribute, Name: p.Name, Is: offer.Equals, Value: p.Value})
	}
	for _, p := range s.Env {
		out.Env = append(out.Env, msg.EnvVar{Name: p.Name, Value: p.Value})
	}
	if len(s.Command) == 0 || s.Command[0] == "" {
		return nil, errors.New("it has no command")
	}
	if list == "" {
		return out, nil
	}
	indexes, items, hasItems := strings.Cut(list, "\n")
	if out.Many, err = runner.ParseArray(indexes); err != nil || !hasItems {
		return out, err
	}
	if strings.Count(items, "\n")+1 != out.Many.Count {
		return nil, errors.New("its list needs one item for each index")
	}
	out.Many.Items = strings.Split(items, "\n")
	return out, nil
}

// check is like read, for a run that a client sends.
func (s spec) check(list string) (*runner.Spec, error) {
	switch size := len(encode(s)); {
	case len(list) > maxListBytes:
		return nil, errListSize
	case !utf8.ValidString(list) || strings.ContainsRune(list, 0):
		return nil, errors.New("the list must be UTF-8, without a zero byte")
	case size > maxSpecBytes:
		return nil, fmt.Errorf("the command and its variables have %d bytes, and %d are allowed; put them into a script", size, maxSpecBytes)
	case s.Name == "" || len(s.Name) > maxNameBytes:
		return nil, fmt.Errorf("the name must have 1 to %d bytes; set it with --name", maxNameBytes)
	case s.Umask != "" && !runner.IsUmask(s.Umask):
		return nil, errors.New("the umask must be in octal digits")
	case s.Time < 0 || s.AtOnce < 0 || s.MaxFails < 0:
		return nil, errors.New("its limits must not be negative")
	case slices.ContainsFunc(s.Env, func(p pair) bool { return p.Name == "" || strings.Contains(p.Name, "=") }):
		return nil, errors.New("each variable needs a name without =")
	}
	if _, err := role.Parse(string(s.Role)); err != nil {
		return nil, err
	}
	out, err := s.read(list)
	if err != nil {
		return nil, err
	}
	return out, out.Check()
}

var errListSize = fmt.Errorf("the list of a submitted run can have %d MiB; split it", maxListBytes>>20)

// encode returns the JSON of a value of this package. All have one.
func encode(v any) []byte {
	text, _ := json.Marshal(v)
	return text
}
