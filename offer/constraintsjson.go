package offer

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Constraints are the constraints of a framework by role, as [FrameworkSpec] takes them, with the JSON form of the v1 API:
//
//	{"role_constraints": {"web": {"groups": [{"attribute_constraints": [
//	  {"selector": {"attribute_name": "rack"}, "predicate": {"text_matches": {"regex": "r1|r2"}}},
//	  {"selector": {"pseudoattribute_type": "HOSTNAME"}, "predicate": {"exists": {}}}
//	]}]}}}
//
// A pseudo-attribute is HOSTNAME, REGION or ZONE; a predicate is exists, not_exists, text_equals or text_not_equals with a
// value, text_matches or text_not_matches with a regex. A group may have three more fields, which Mesos does not have:
// at_least, a map of names to amounts, reserved_only and no_revocable.
//
// Other fields and spellings are errors; a field that is null counts as absent. The constraints themselves are checked
// when the framework is added.
type Constraints map[role.Name][]ConstraintGroup

// Words of the JSON form, by value.
var (
	pseudoAttributes = [...]string{ByHostname: "HOSTNAME", ByRegion: "REGION", ByZone: "ZONE"}
	predicates       = [...]string{
		Exists: "exists", NotExists: "not_exists", Equals: "text_equals", NotEquals: "text_not_equals",
		Matches: "text_matches", NotMatches: "text_not_matches",
	}
)

type wireConstraints struct {
	Roles map[role.Name]wireGroups `json:"role_constraints"`
}

type wireGroups struct {
	Groups []ConstraintGroup `json:"groups"`
}

type wireGroup struct {
	Attributes   []Constraint        `json:"attribute_constraints,omitempty"`
	AtLeast      resource.Quantities `json:"at_least,omitzero"`
	ReservedOnly bool                `json:"reserved_only,omitempty"`
	NoRevocable  bool                `json:"no_revocable,omitempty"`
}

// MarshalJSON writes the form above, roles sorted. It returns ErrConstraint if a constraint has no JSON form.
func (cs Constraints) MarshalJSON() ([]byte, error) {
	w := wireConstraints{Roles: make(map[role.Name]wireGroups, len(cs))}
	for _, n := range slices.Sorted(maps.Keys(cs)) {
		w.Roles[n] = wireGroups{Groups: append([]ConstraintGroup{}, cs[n]...)}
	}
	return json.Marshal(w)
}

// UnmarshalJSON reads the form above; null gives no constraints. After an error cs is unchanged. ErrConstraint names the place and the
// cause.
func (cs *Constraints) UnmarshalJSON(b []byte) error {
	var w *wireConstraints
	if err := readConstraint(b, &w); err != nil {
		return err
	}
	if w == nil {
		*cs = nil
		return nil
	}
	*cs = make(Constraints)
	for _, n := range slices.Sorted(maps.Keys(w.Roles)) {
		(*cs)[n] = append([]ConstraintGroup{}, w.Roles[n].Groups...)
	}
	return nil
}

// MarshalJSON writes g in the JSON form that [Constraints] describes.
func (g ConstraintGroup) MarshalJSON() ([]byte, error) { return json.Marshal(wireGroup(g)) }

// UnmarshalJSON reads one group in the JSON form that [Constraints] describes.
func (g *ConstraintGroup) UnmarshalJSON(b []byte) error {
	var w wireGroup
	if err := readConstraint(b, &w); err != nil {
		return err
	}
	*g = ConstraintGroup(w)
	return nil
}

// MarshalJSON writes c in the JSON form that [Constraints] describes. It returns [ErrConstraint] if the selector or predicate is not known,
// or a text is not valid UTF-8.
func (c Constraint) MarshalJSON() ([]byte, error) {
	if int(c.By) >= len(pseudoAttributes) || c.Is < Exists || int(c.Is) >= len(predicates) {
		return nil, fmt.Errorf("selector %d, predicate %d: %w", c.By, c.Is, ErrConstraint)
	}
	if !utf8.ValidString(c.Name) || !utf8.ValidString(c.Value) {
		return nil, fmt.Errorf("name %.80q, value %.80q: no JSON form: %w", c.Name, c.Value, ErrConstraint)
	}
	selector := map[string]string{"attribute_name": c.Name}
	if c.By != ByAttribute {
		selector = map[string]string{"pseudoattribute_type": pseudoAttributes[c.By]}
	}
	value := map[string]string{}
	if key := c.Is.valueKey(); key != "" {
		value[key] = c.Value
	}
	return json.Marshal(struct {
		Selector  map[string]string            `json:"selector"`
		Predicate map[string]map[string]string `json:"predicate"`
	}{selector, map[string]map[string]string{predicates[c.Is]: value}})
}

// valueKey returns the JSON name for the value of a predicate, and "" if the predicate has no value.
func (p Predicate) valueKey() string {
	switch p {
	case Equals, NotEquals:
		return "value"
	case Matches, NotMatches:
		return "regex"
	}
	return ""
}

// wireConstraint is the JSON form for reading constraints. Each of the two objects must have one field.
type wireConstraint struct {
	Selector struct {
		Pseudo *string `json:"pseudoattribute_type"`
		Name   *string `json:"attribute_name"`
	} `json:"selector"`
	Predicate map[string]map[string]*string `json:"predicate"`
}

// UnmarshalJSON reads one constraint in the JSON form that [Constraints] describes.
func (c *Constraint) UnmarshalJSON(b []byte) error {
	var w wireConstraint
	if err := readConstraint(b, &w); err != nil {
		return err
	}
	var read Constraint
	if err := read.readSelector(&w); err != nil {
		return strictjson.Within("selector", err)
	}
	if err := read.readPredicate(&w); err != nil {
		return strictjson.Within("predicate", err)
	}
	*c = read
	return nil
}

func (c *Constraint) readSelector(w *wireConstraint) error {
	pseudo, name := w.Selector.Pseudo, w.Selector.Name
	if (pseudo == nil) == (name == nil) {
		return fmt.Errorf("name either a pseudoattribute_type or an attribute_name: %w", ErrConstraint)
	}
	if name != nil {
		c.Name = *name
		return nil
	}
	i := slices.Index(pseudoAttributes[:], *pseudo)
	if i < int(ByHostname) {
		return fmt.Errorf("%.80q is not known, write HOSTNAME, REGION or ZONE: %w", *pseudo, ErrConstraint)
	}
	c.By = Selector(i)
	return nil
}

func (c *Constraint) readPredicate(w *wireConstraint) error {
	maps.DeleteFunc(w.Predicate, func(_ string, fields map[string]*string) bool { return fields == nil })
	names := slices.Collect(maps.Keys(w.Predicate))
	if len(names) != 1 {
		return fmt.Errorf("there must be one, not %d: %w", len(names), ErrConstraint)
	}
	c.Is = Predicate(max(slices.Index(predicates[:], names[0]), 0))
	key, fields := c.Is.valueKey(), w.Predicate[names[0]]
	text := fields[key]
	switch {
	case c.Is == 0:
		return fmt.Errorf("%.80q is not known, write one of %s: %w", names[0], strings.Join(predicates[Exists:], ", "), ErrConstraint)
	case key == "" && len(fields) > 0:
		return fmt.Errorf("%s takes no field: %w", names[0], ErrConstraint)
	case key != "" && (text == nil || len(fields) > 1):
		return fmt.Errorf("%s takes just the field %q: %w", names[0], key, ErrConstraint)
	case key != "":
		c.Value = *text
	}
	return nil
}

// readConstraint reads a part of constraints. Fields must be spelled as above, as in Mesos.
func readConstraint(b []byte, v any) error {
	d := strictjson.New(b)
	d.Exact = true
	d.Unmarshal = unmarshalWithoutText
	err := d.Decode(v)
	if e, ok := err.(*strictjson.Error); ok && !errors.Is(err, ErrConstraint) {
		e.Err = fmt.Errorf("%w: %w", e.Err, ErrConstraint)
	}
	return err
}

// unmarshalWithoutText is v.UnmarshalJSON, but rejects the text form of amounts, which the HTTP API does not have.
func unmarshalWithoutText(v json.Unmarshaler, b []byte) error {
	if _, isAmounts := v.(*resource.Quantities); isAmounts && b[0] == '"' {
		return fmt.Errorf(`write a map like {"cpus":4}, not %.40s`, b)
	}
	return v.UnmarshalJSON(b)
}
