package offertest

import (
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
)

// Property is one of the properties that a policy should have ([docs/policies.md §1]).
//
// [docs/policies.md §1]: https://github.com/proffer-go/proffer/blob/main/docs/policies.md#1-what-is-checked
type Property string

// The properties. The allocator itself ensures P1 to P6 and P13 for every policy. The other properties depend on the
// policy.
const (
	Conservation  Property = "P1 conservation"      // offered, used and free resources add up to the total, for agents and roles
	Limits        Property = "P2 limit"             // no role gets more than its limit, or the limit of a role above it
	Reservations  Property = "P3 reservation"       // reserved resources go to their role, or to roles below it
	Shape         Property = "P4 offer shape"       // an offer is free, whole, large enough, wanted and not refused, and its client is active
	Headroom      Property = "P5 headroom"          // resources that a guarantee still needs go to no other role
	Hierarchy     Property = "P6 hierarchy"         // a role keeps enough of its limit for unmet guarantees below it
	Guarantees    Property = "P7 guarantees"        // a guarantee is met in one cycle if there are enough resources
	Conserving    Property = "P8 work conservation" // no resource stays free if a client can get it
	Turns         Property = "P10 turn"             // under the turn rule a client waits for at most N-1 refusals by others
	Deterministic Property = "P12 determinism"      // equal seeds and calls give equal offers
	Inverse       Property = "P13 inverse"          // after a withdrawn offer the books are the same as before it
	Fair          Property = "bounded unfairness"   // no client starves: each gets at least a quarter of its part
	Settled       Property = "rest"                 // the allocator does not run for ever at the same moment
)

// Properties returns the properties of [CheckPolicy], in the order of the manual.
func Properties() []Property {
	return []Property{
		Conservation, Limits, Reservations, Shape, Headroom, Hierarchy, Guarantees, Conserving, Turns, Deterministic, Inverse,
		Fair, Settled,
	}
}

// violation is an error that names the broken property and the place.
type violation struct {
	property Property
	text     string
}

func (v *violation) Error() string { return string(v.property) + ": " + v.text }

func breaks(p Property, format string, args ...any) error {
	return &violation{p, fmt.Sprintf(format, args...)}
}

// run is one allocator that executes a script, with its books.
type run struct {
	suite *suite
	a     *offer.Allocator
	b     *books
	batch offer.Batch
	calls int // that have begun
	trace []traced
	scene *scene     // nil until a call of a scene
	tick  offer.Time // time of the next run of the timer
}

// traced is an offer or a rescind, with the number of the call that caused it.
type traced struct {
	call int
	text string
}

// atCall is an error with the number of the call that caused it, counted from 1.
type atCall struct {
	call int
	error
}

func (e *atCall) Unwrap() error { return e.error }

// callOf returns the number of the call that caused err, and 0 if no call did.
func callOf(err error) int {
	if at := (*atCall)(nil); errors.As(err, &at) {
		return at.call
	}
	return 0
}

func (s *suite) start() (*run, error) {
	cfg := s.newConfig()
	cfg.Rules = s.rules(cfg)
	a, err := offer.New(cfg)
	if err != nil {
		return nil, err
	}
	return &run{suite: s, a: a, b: newBooks(cfg.Rules), tick: offer.Time(cfg.Rules.Interval)}, nil
}

// play runs a script. It returns the first violation, or an error if the configuration gives no allocator.
func (s *suite) play(script Script) (trace []traced, err error) {
	r, err := s.start()
	if err != nil {
		return nil, err
	}
	defer func() {
		if p := recover(); p != nil {
			err = &atCall{r.calls, fmt.Errorf("call %d: panic: %v\n%s", r.calls, p, debug.Stack())}
		}
	}()
	for _, c := range script {
		r.calls++
		if act := sceneCalls[c.Do]; act != nil {
			err = s.except(act(r.enterScene(), c))
		} else if err = r.do(c); err != nil {
			err = fmt.Errorf("call %d, %s: %w", r.calls, c, err)
		}
		if err != nil {
			return r.trace, &atCall{r.calls, err}
		}
	}
	return r.trace, nil
}

// do executes one call and the runs that follow, and checks the properties.
func (r *run) do(c Call) error {
	if !slices.Contains(calls, c.Do) {
		return fmt.Errorf("unknown verb %q: %w", c.Do, ErrScript)
	}
	if r.scene != nil {
		return fmt.Errorf("it must come before work, compete and the checks: %w", ErrScript)
	}
	if c.Do == "advance" {
		if err := r.advance(c.For); err != nil {
			return err
		}
	} else {
		_ = r.call(c) // a refused call changes nothing
	}
	if err := r.settle(); err != nil {
		return err
	}
	if r.b.rules.Triggers == offer.OnChange {
		return r.conserving()
	}
	return nil
}

// call executes the commands of c and records them. It stops at the first refused command.
func (r *run) call(c Call) error {
	for _, command := range r.b.commands(c) {
		if err := r.a.Do(r.b.now, command); err != nil {
			return err
		}
		r.b.enter(command)
	}
	return nil
}

// advance lets d pass, one deadline after the other.
func (r *run) advance(d time.Duration) error {
	end := r.b.now.Add(max(d, 0))
	for {
		next, ok := r.a.NextDeadline()
		if !ok || next > end || next <= r.b.now {
			break
		}
		r.b.now = next
		ticked := next >= r.tick
		if err := r.settle(); err != nil {
			return err
		}
		if ticked && r.b.rules.Triggers == offer.OnRequest && r.tick > end {
			if err := r.conserving(); err != nil {
				return err
			}
		}
	}
	r.b.now = end
	return nil
}

// settle polls until nothing is due.
func (r *run) settle() error {
	for range 50 {
		if err := r.poll(); err != nil {
			return err
		}
		if next, ok := r.a.NextDeadline(); !ok || next > r.b.now {
			return nil
		}
	}
	if r.b.paused {
		return nil
	}
	return breaks(Settled, "after 50 runs, another one is due at the same moment")
}

// poll runs the allocator once and checks its offers.
func (r *run) poll() error {
	before := r.a.Fork()
	r.batch.Reset()
	r.a.Poll(r.b.now, &r.batch)
	if r.b.now >= r.tick {
		r.tick = r.b.now.Add(r.b.rules.Interval)
	}
	for _, x := range r.batch.Rescinded {
		r.b.take(x.Offer)
		r.trace = append(r.trace, traced{r.calls, fmt.Sprintf("rescinded %d", x.Offer)})
	}
	for _, o := range r.batch.Offers {
		r.trace = append(r.trace, traced{r.calls, show(o)})
	}
	if err := r.suite.except(r.judge(r.batch.Offers)); err != nil {
		return err
	}
	if err := r.suite.except(r.conserved()); err != nil {
		return err
	}
	if len(r.batch.Offers) > 0 && len(r.batch.Rescinded) == 0 {
		return r.suite.except(r.inverse(before))
	}
	return nil
}

func show(o offer.Offer) string {
	return fmt.Sprintf("offer %d of %s to %s/%s: %s", o.ID, o.Agent, o.Framework, o.Role, o.Resources)
}

// except returns err, or nil if err is about an excluded property.
func (s *suite) except(err error) error {
	var v *violation
	if errors.As(err, &v) && s.excepted[v.property] {
		return nil
	}
	return err
}
