package quota

import (
	"fmt"
	"maps"
	"slices"
)

// IsZero reports whether no role has a quota. YAML libraries call it for omitempty.
func (t Tree) IsZero() bool { return t.n == 0 }

// MarshalYAML writes a list, sorted by role: [{role: eng, guarantees: "cpus:1", limits: "cpus:4"}].
func (t Tree) MarshalYAML() (any, error) { return slices.AppendSeq([]Config{}, t.All()), nil }

// UnmarshalYAML reads the list of MarshalYAML; amounts may also be maps, such as {cpus: 4}. It checks like a forced Update, and rejects
// unknown fields and names with invisible characters. {} is an empty tree. After an error t is unchanged.
//
// TOML libraries, viper and koanf cannot read a Tree. Give them a []Config, and pass that to [Tree.Update].
func (t *Tree) UnmarshalYAML(decode func(any) error) error {
	list, err := yamlConfigs(decode)
	if err != nil {
		return fmt.Errorf("%w: %w; write a list like [{role: eng, guarantees: {cpus: 1}, limits: {cpus: 4}}]", ErrMalformed, err)
	}

	for _, c := range list {
		if err := c.Validate(); err != nil {
			return err
		}
	}

	fresh, err := Tree{}.Update(list, Facts{Force: true})
	if err == nil {
		*t = fresh
	}
	return err
}

func yamlConfigs(decode func(any) error) ([]Config, error) {
	var entries map[string]any
	if decode(&entries) == nil && len(entries) == 0 { // earlier releases wrote every tree as {}
		return nil, nil
	}

	var items []map[string]any
	if err := decode(&items); err != nil {
		return nil, err
	}

	// A library ignores a misspelt or misplaced field, and the role would lose its quota.
	for i, item := range items {
		for _, field := range slices.Sorted(maps.Keys(item)) {
			if !slices.Contains([]string{"role", "guarantees", "limits"}, field) {
				return nil, fmt.Errorf("quota %d of the list has the unknown field %.80q", i, field)
			}
		}
	}

	var list []Config
	err := decode(&list)
	return list, err
}
