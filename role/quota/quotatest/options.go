package quotatest

import (
	"fmt"
	"slices"
)

// An Option is an argument of [Check]. The zero value changes nothing.
type Option struct {
	apply func(*settings) error
}

// settings are the sum of all options.
type settings struct {
	skipped   map[string]bool // features and properties
	tolerance float64
}

func newSettings(options []Option) (settings, error) {
	s := settings{skipped: map[string]bool{}}
	for _, o := range options {
		if o.apply == nil {
			continue
		}
		if err := o.apply(&s); err != nil {
			return settings{}, err
		}
	}
	return s, nil
}

// Skip leaves features out of the clusters of [Check], or properties out of its verdict. An unknown name fails the test.
//
// Prefer to skip a feature that your function lacks, because all properties are then still checked in the other clusters. The features are:
//
//	demands             some queues want less than the whole cluster
//	weights             some weights are not 1
//	zero weights        some weights are 0
//	guarantees          some queues have a guarantee
//	overbooked          the cluster is smaller than the sum of the guarantees
//	limits              some queues have a limit
//	zero limits         some limits are 0; skip this if 0 means unlimited to you
//	tree                some queues have children
//	several resources   there are "memory" and "gpu", too; skip this if you share by dominant resources
//	large               there are more than 1,000 units, up to 2^50; skip this if you grant one unit at a time, or count in 32 bits
//
// The properties are "capacity", "limits", "guarantees", "no waste", "fairness" and "repeatable". Two of them have the name of their
// feature, so that name skips both. A function that gives each queue at least one unit must skip "capacity".
func Skip(names ...string) Option {
	names = slices.Clone(names)
	return Option{func(s *settings) error {
		known := skippable()
		for _, name := range names {
			if !slices.Contains(known, name) {
				return fmt.Errorf("cannot skip %q; the names are %s", name, quoted(known))
			}
			s.skipped[name] = true
		}
		return nil
	}}
}

// skippable returns the names of all features and properties.
func skippable() []string {
	var names []string
	for _, f := range features {
		names = append(names, f.name)
	}
	for _, p := range properties {
		names = appendNew(names, p.name)
	}
	return names
}

func appendNew(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

// Tolerance is for a function that is inexact on purpose, such as one that stops when less than 1 % of the cluster is left. It loosens
// "fairness" and "no waste" by a part of the cluster, and no other property.
//
// With Tolerance(0.01) and 1,000 CPUs, 10 more CPUs may be wasted, and each queue may be 10 more CPUs above or below its fair amount.
// If a tolerance of up to 0.05 would avoid a report in all clusters, the report names it. Understand the counterexample first, because a
// rare bug can look small in these clusters, and be large in yours.
//
// The default is 0. A part that is negative, or not below 1, fails the test. Of several tolerances, the last one counts.
func Tolerance(part float64) Option {
	return Option{func(s *settings) error {
		isPart := part >= 0 && part < 1 // false for NaN
		if !isPart {
			return fmt.Errorf("a tolerance of %v is no part of the cluster; pass at least 0 and less than 1, such as 0.01 for 1 %%", part)
		}

		s.tolerance = part
		return nil
	}}
}
