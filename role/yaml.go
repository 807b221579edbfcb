package role

import (
	"fmt"
	"maps"
	"slices"
)

// IsZero reports whether every role has weight 1. YAML libraries call it for omitempty.
func (w Weights) IsZero() bool { return w.n == 0 }

// MarshalYAML writes a list, as in JSON: [{role: eng, weight: 2}].
func (w Weights) MarshalYAML() (any, error) { return append([]Weight{}, w.list()...), nil }

// UnmarshalYAML reads the list of MarshalYAML, or a map such as {eng: 2}. It rejects unknown fields, and roles with invisible
// characters. After an error w is unchanged.
//
// TOML libraries, viper and koanf cannot read Weights. Give them a []Weight, and pass that to [Weights.Update].
func (w *Weights) UnmarshalYAML(decode func(any) error) error {
	list, err := yamlWeights(decode)
	if err != nil {
		return fmt.Errorf("%w: %w; write a map like {eng: 2}, or a list like [{role: eng, weight: 2}]", ErrWeight, err)
	}

	for _, weight := range list {
		if err := weight.Validate(); err != nil {
			return err
		}
	}

	fresh, err := Weights{}.Update(list)
	if err == nil {
		*w = fresh
	}
	return err
}

func yamlWeights(decode func(any) error) ([]Weight, error) {
	if isList := decode(new([]any)) == nil; isList {
		return yamlWeightList(decode)
	}

	var entries map[string]*float64
	if err := decode(&entries); err != nil {
		return nil, err
	}

	var list []Weight
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		if entries[name] == nil { // YAML makes a null of a slip such as {eng:2}
			return nil, fmt.Errorf("none given for role %s", quote(name))
		}
		list = append(list, Weight{Role: Name(name), Weight: *entries[name]})
	}
	return list, nil
}

func yamlWeightList(decode func(any) error) ([]Weight, error) {
	var items []map[string]any
	if err := decode(&items); err != nil {
		return nil, err
	}

	for i, item := range items {
		fields := slices.Sorted(maps.Keys(item))
		if !slices.Equal(fields, []string{"role", "weight"}) {
			return nil, fmt.Errorf("weight %d of the list has the fields %.80q", i, fields)
		}
	}

	var list []Weight
	err := decode(&list)
	return list, err
}
