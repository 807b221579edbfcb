package offertest

import (
	"errors"
	"fmt"
	"strings"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
)

// CheckPolicy tests a policy against every [Property] that is not listed in except. It runs random and
// fixed scripts, first with [offer.DefaultRules] without delay, then with [offer.StrictDRF]. In both, quota applies to the tree of roles,
// because policies need that. It reports every broken property once, with the shortest script that it found. The script ends at the failing
// call.
//
// Under the default rules it also lets frameworks with different habits compete for some minutes. If one of them starves,
// it reports [Fair].
//
// newPolicy is called for every allocator, and must return policies with the same behaviour. If it returns nil,
// CheckPolicy tests the allocator's own policy, and then StrictDRF is used without changes.
//
// The flags of rapid work: -rapid.checks sets the number of scripts, -rapid.seed and -rapid.failfile repeat a run.
func CheckPolicy(t TB, newPolicy func() offer.Policy, except ...Property) {
	t.Helper()
	CheckConfig(t, func() offer.Config { return offer.Config{Policy: newPolicy()} }, except...)
}

// CheckConfig is like [CheckPolicy] for a whole configuration. So it can also test your own order
// ([offer.Config.NewOrderer]). It ignores the Rules of the configuration. [ReplayConfig] runs its scripts.
func CheckConfig(t TB, newConfig func() offer.Config, except ...Property) {
	t.Helper()
	for _, s := range suites(newConfig, except) {
		s.checkAll(t)
	}
}

// ReplayPolicy runs a script that [CheckPolicy] has printed. It fails in the same way.
func ReplayPolicy(t TB, newPolicy func() offer.Policy, script string, except ...Property) {
	t.Helper()
	ReplayConfig(t, func() offer.Config { return offer.Config{Policy: newPolicy()} }, script, except...)
}

// ReplayConfig runs a script that [CheckConfig] has printed. It fails in the same way.
func ReplayConfig(t TB, newConfig func() offer.Config, script string, except ...Property) {
	t.Helper()
	parsed, err := ParseScript(script)
	if err != nil {
		t.Fatalf("%v", err)
		return
	}
	for _, s := range suites(newConfig, except) {
		if err := s.run(parsed); err != nil {
			s.report(t, err, parsed, "")
		}
	}
}

// suite is one set of rules, with the configuration to test.
type suite struct {
	name      string
	newConfig func() offer.Config
	rules     func(offer.Config) offer.Rules
	excepted  map[Property]bool
}

func suites(newConfig func() offer.Config, except []Property) []*suite {
	v1 := func(offer.Config) offer.Rules {
		r := offer.DefaultRules(offer.V1)
		r.Coalesce = 0
		return r
	}
	strict := func(cfg offer.Config) offer.Rules {
		r := offer.StrictDRF()
		if cfg.Policy != nil {
			r.Quota = offer.QuotaTree
		}
		return r
	}
	list := []*suite{{name: "DefaultRules(V1)", rules: v1}, {name: "StrictDRF", rules: strict}}
	for _, s := range list {
		s.newConfig, s.excepted = newConfig, make(map[Property]bool)
		for _, p := range except {
			s.excepted[p] = true
		}
	}
	return list
}

// checkAll reports each broken property.
func (s *suite) checkAll(t TB) {
	t.Helper()
	for range Properties() {
		f := s.find(t.Name())
		if f == nil {
			break
		}
		if !s.goesOn(t, f.err, f.script, f.repeat) {
			return
		}
	}
	for _, script := range scenes() {
		if _, err := s.play(script); !s.goesOn(t, err, script, "") {
			return
		}
	}
	s.goesOn(t, s.run(crowd()), crowd(), "")
}

// goesOn reports the error of a script, if there is one. The check goes on without a broken property, but not after other errors.
func (s *suite) goesOn(t TB, err error, script Script, repeat string) bool {
	t.Helper()
	if err == nil {
		return true
	}
	s.report(t, err, script, repeat)
	var v *violation
	if !errors.As(err, &v) {
		return false
	}
	s.excepted[v.property] = true
	return true
}

// finding is the shortest script that breaks a property.
type finding struct {
	err    error
	script Script
	repeat string // the flags of rapid that repeat the run
}

// find looks for a script that breaks a property. While rapid shortens the script, only the same property counts.
func (s *suite) find(name string) *finding {
	var found *finding
	var first *violation
	said, ok := listen(name, func(t *rapid.T) {
		script := Calls().Draw(t, "script")
		err := s.run(script)
		var v *violation
		if err == nil || first != nil && (!errors.As(err, &v) || v.property != first.property) {
			return
		}
		if first == nil && errors.As(err, &v) {
			first = v
		}
		found = &finding{err: err, script: script}
		t.Fatalf("%v", err)
	})
	switch {
	case ok:
		return nil
	case found == nil:
		return &finding{err: errors.New(strings.TrimSpace(said))}
	}
	if _, flags, ok := strings.Cut(said, "To reproduce, specify "); ok {
		found.repeat, _, _ = strings.Cut(flags, "\n")
	}
	return found
}

// run plays a script on two allocators and checks P12: both must give the same offers.
func (s *suite) run(script Script) error {
	once, err := s.play(script)
	if err != nil {
		return err
	}
	again, err := s.play(script)
	if err != nil {
		again = append(again, traced{callOf(err), err.Error()})
	}
	for i := range max(len(once), len(again)) {
		if x, y := line(once, i, script), line(again, i, script); x.text != y.text {
			return s.except(&atCall{min(x.call, y.call), breaks(Deterministic, "the same calls gave first %q and then %q", x.text, y.text)})
		}
	}
	return nil
}

func line(trace []traced, i int, script Script) traced {
	if i < len(trace) {
		return trace[i]
	}
	return traced{len(script), "nothing"}
}

// report fails the test with a finding.
func (s *suite) report(t TB, err error, script Script, repeat string) {
	t.Helper()
	var b strings.Builder
	fmt.Fprintf(&b, "under %s: %v", s.name, err)
	if script = script[:callOf(err)]; len(script) > 0 {
		fmt.Fprintf(&b, "\nThe calls, for ReplayPolicy:\n%s", script)
	}
	if repeat != "" {
		fmt.Fprintf(&b, "Or specify %s", repeat)
	}
	t.Errorf("%s", strings.TrimSpace(b.String()))
}
