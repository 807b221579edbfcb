package conformance_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
)

// A transcript has the callbacks for each subject, such as "task a". Production has no fixed order between subjects.
type transcript map[string][]string

func (t transcript) String() string {
	var text strings.Builder
	for _, subject := range slices.Sorted(maps.Keys(t)) {
		fmt.Fprintf(&text, "%s: %s\n", subject, strings.Join(t[subject], ", "))
	}
	return text.String()
}

func (t transcript) with(replacements transcript) transcript {
	t = maps.Clone(t)
	maps.Copy(t, replacements)
	return t
}

// hasReached reports whether it is no use to wait for want: t has all of it, or has taken another course.
func (t transcript) hasReached(want transcript) bool {
	isComplete := true
	for subject, lines := range want {
		n := min(len(lines), len(t[subject]))
		if !slices.Equal(lines[:n], t[subject][:n]) {
			return true
		}
		isComplete = isComplete && n == len(lines)
	}
	return isComplete
}

// An answer uses an offer, or returns false if the offer does not fit.
type answer func(framework.Driver, msg.Offer) bool

// recorder is the scheduler of all scenes. It records its callbacks, apart from offers and repeated deliveries.
type recorder struct {
	now           func() time.Time
	omitsMessages bool

	mu        sync.Mutex
	heard     transcript
	delivered map[msg.UUID]bool
	waiting   []answer
	lateFrom  time.Time // later callbacks are marked; zero: none
	session   session
}

type session struct {
	driver    framework.HostDriver
	framework offer.FrameworkID
	agent     offer.AgentID // of the last offer that was used
}

func (r *recorder) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *recorder) transcript() (t transcript) {
	r.locked(func() { t = maps.Clone(r.heard) })
	return t
}

func (r *recorder) current() (s session) {
	r.locked(func() { s = r.session })
	return s
}

func (r *recorder) note(subject, format string, args ...any) {
	r.locked(func() {
		line := fmt.Sprintf(format, args...)
		if !r.lateFrom.IsZero() && r.now().After(r.lateFrom) {
			line += " (late)"
		}
		r.heard[subject] = append(r.heard[subject], line)
	})
}

func (r *recorder) isRepeated(id msg.UUID) (is bool) {
	r.locked(func() {
		is = r.delivered[id]
		r.delivered[id] = !id.IsZero()
	})
	return is
}

func (r *recorder) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	r.locked(func() { r.session.driver, r.session.framework = d.(framework.HostDriver), id })
	r.note("session", "registered")
}

func (r *recorder) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var waiting []answer
		r.locked(func() { waiting = r.waiting })

		if len(waiting) == 0 || !waiting[0](d, o) {
			_ = framework.Answer(d, framework.Reply{}, o)
			continue
		}

		if before := r.current().agent; before != "" && before != o.Agent {
			r.note("agent", "has a new id")
		}
		r.locked(func() { r.waiting, r.session.agent = r.waiting[1:], o.Agent })
	}
}

func (r *recorder) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	if r.isRepeated(s.UUID) {
		return
	}

	source := strings.ToLower(strings.TrimPrefix(s.Source.String(), "SOURCE_"))
	line := strings.TrimSpace(fmt.Sprint(s.State, " ", s.Reason)) + " by the " + source
	if s.Healthy != nil {
		line += fmt.Sprint(" healthy=", *s.Healthy)
	}
	if s.Check != nil {
		line += " with a check"
	}
	if s.Check != nil && s.Check.ExitCode != nil {
		line += fmt.Sprint(" that exits with ", *s.Check.ExitCode)
	}

	if s.Reason == msg.ReasonContainerLaunchFailed && !r.omitsMessages {
		reason, _, _ := strings.Cut(s.Message, " with agent ") // the rest has the agent's name and functions
		line += ": " + reason
	}
	r.note("task "+string(s.Task), "%s", line)
}

func (r *recorder) OperationUpdate(_ framework.Driver, s msg.OperationStatus) {
	if !r.isRepeated(s.UUID) {
		r.note("operation "+string(s.Operation), "%s", s.State)
	}
}

func (r *recorder) FrameworkMessage(_ framework.Driver, from msg.ExecutorRef, data []byte) {
	r.note("executor "+string(from.Executor), "says %s", data)
}

func (r *recorder) ExecutorLost(_ framework.Driver, e msg.ExecutorRef, status int) {
	r.note("executor "+string(e.Executor), "lost with status %d", status)
}

func (r *recorder) Reregistered(framework.Driver, msg.MasterInfo) { r.note("session", "reregistered") }
func (r *recorder) Disconnected(framework.Driver)                 { r.note("session", "disconnected") }
func (r *recorder) AgentLost(framework.Driver, offer.AgentID)     { r.note("agent", "lost") }
func (r *recorder) Error(_ framework.Driver, err error)           { r.note("error", "%v", err) }
func (r *recorder) OfferRescinded(framework.Driver, msg.OfferID)  {}
