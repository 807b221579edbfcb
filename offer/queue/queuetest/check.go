package queuetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// Check plays random histories on a queue with these settings, and fails the test at the first one that breaks a property. It prints
// the simplest such history that it finds, the setting that probably causes the failure, and Go code that repeats it. It needs
// [Machines].
//
// Without [Jobs], it invents jobs for the teams that cfg.Weights and cfg.Quota name, and for one or two teams that they do not name.
// It ignores cfg.MaxJobs and cfg.MaxRoles. With cfg.Pull, all machines always ask for jobs.
//
// Two flags of package rapid work: -rapid.checks sets the number of histories, and -rapid.seed repeats a run.
func Check(t testing.TB, cfg queue.Config, options ...Option) {
	t.Helper()
	s, err := newSetup(cfg, options)
	if err != nil {
		t.Fatalf("queuetest: %v", err)
		return
	}
	var h history
	var found *failure
	returned := false
	defer func() {
		if !returned && h != nil {
			t.Logf("queuetest: a function of the test did not return in this history:\n%s", h)
		}
	}()
	if s.replay != nil {
		h = s.replay
		found = s.play(h)
	} else {
		// rapid only draws. Its own shrinking would play thousands of the longest histories.
		g := newGenerator(s)
		for _, h = range g.fixedHistories() {
			if found = s.play(h); found != nil {
				break
			}
		}
		rapid.Check(quietTest{t}, func(t *rapid.T) {
			if found == nil {
				h = g.draw(t)
				found = s.play(h)
			}
		})
		if found != nil {
			h, found = s.simplify(h, found)
		} else if !g.drewJobs && !t.Failed() {
			t.Errorf("queuetest: the quota lets none of the invented jobs start; pass your own kinds with Jobs")
		}
	}
	if found != nil {
		t.Errorf("%s", s.report(h, found))
	}
	returned = true
}

// quietTest hides rapid's log. It also hides earlier failures of the test, after which rapid would refuse to run.
type quietTest struct{ testing.TB }

func (quietTest) Logf(string, ...any) {}
func (quietTest) Failed() bool        { return false }

// Option is an argument of [Check]. Each kind may be given several times.
type Option struct{ apply func(*setup) error }

// Machines adds n equal machines, with resources such as "cpus:32;mem:262144;gpus:8" and attributes such as "rack:a". All machines are
// named m1, m2 and so on. A check takes longer with more machines, so model a large cluster by a few of each kind.
func Machines(n int, resources string, attributes ...string) Option {
	return Option{func(s *setup) error {
		if err := s.addMachines(n, resources, attributes); err != nil {
			return fmt.Errorf("Machines(%d, %q): %w", n, resources, err)
		}
		return nil
	}}
}

// Jobs gives your own kinds of jobs. [Check] then plays only these, in random mixes. A kind without a Role is for any team. Its ID is
// ignored, and Hold must not be set.
//
// The jobs of a kind run a little shorter than its Takes, or for a random time if that is 0. To keep a check quick, no kind of a
// history runs longer than two weeks, or shorter than a thirtieth of the longest one.
func Jobs(kinds ...queue.Job) Option {
	return Option{func(s *setup) error {
		if len(kinds) == 0 {
			return errors.New("the option Jobs has no kind of job; give one, or leave the option out")
		}
		s.kinds = append(s.kinds, kinds...)
		return nil
	}}
}

// Always adds your own invariant. It is called after every Poll, and an error fails the check. It must not change the queue.
func Always(invariant func(now offer.Time, q *queue.Queue) error) Option {
	return Option{func(s *setup) error {
		if invariant == nil {
			return errors.New("the invariant of Always is nil")
		}
		s.invariants = append(s.invariants, invariant)
		return nil
	}}
}

// Skip leaves out the properties with these names, such as "shares". The package comment lists them.
func Skip(properties ...string) Option {
	return Option{func(s *setup) error {
		for _, name := range properties {
			if !slices.Contains(allProperties, name) {
				return fmt.Errorf("there is no property %q to skip; the properties are: %s", name, strings.Join(allProperties, ", "))
			}
			s.skipped = append(s.skipped, name)
		}
		return nil
	}}
}

// Replay plays one history in place of random ones. A failure of [Check] prints this option, for a regression test.
func Replay(streams ...Stream) Option {
	return Option{func(s *setup) error {
		if len(streams) == 0 {
			return errors.New("the option Replay has no stream; give one, or leave the option out")
		}
		s.replay = append(s.replay, streams...)
		return nil
	}}
}
