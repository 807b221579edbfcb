package offertest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// story has the events that a dump shows. Routine events that follow each other are folded into one entry.
type story struct {
	total   int
	list    []event
	routine int                  // number of routine events at the end of list
	fold    *folded              // the last entry of list, if it is a fold
	actions []event              // of the test: faults
	changes []event              // of tasks on their way to success, as schedulers heard them
	trouble []event              // their other changes, which many healthy tasks must not displace
	calls   []event              // launches and first kills
	joins   []event              // subscriptions over HTTP, and their ends
	denials []event              // refused HTTP calls, without their repetitions
	denied  map[refusedCall]bool // since the latest of the actions and joins
	killed  map[heardBy]bool
	heard   map[heardBy]msg.TaskState
	refused map[[2]msg.Node]bool // the latest dial between these nodes failed
}

type heardBy struct {
	scheduler msg.Node
	task      msg.TaskID
}

// unfolded is the largest number of routine events in a row that are shown one by one.
const unfolded = 3

// folded counts routine events.
type folded struct {
	first, last            offer.Time
	offers, dials, repeats int
	starts, kills, denials int
	events                 int
}

func (f *folded) add(x event) {
	f.last = x.at
	f.events++
	switch w := x.what.(type) {
	case host.MasterEvent:
		if _, made := w.Event.(master.OfferMade); made {
			f.offers++
		}
	case host.AgentEvent:
		if w.Event.Kind == agent.EventExecutorStarted {
			f.starts++
		}
	case killCall:
		f.kills++
	case refusedCall:
		f.denials++
	case host.LinkDown:
		f.dials++
	case callback:
		if _, is := w.call.(framework.OnStatus); is {
			f.repeats++
		}
	}
}

func (f *folded) String() string {
	text := fmt.Sprintf("%d events in %v", f.events, f.last.Sub(f.first).Round(time.Millisecond))
	for _, part := range []struct {
		what string
		n    int
	}{
		{"offers", f.offers}, {"failed dials", f.dials}, {"unchanged states of tasks", f.repeats},
		{"started executors", f.starts}, {"repeated calls of Kill", f.kills}, {"repeated refusals of HTTP calls", f.denials},
	} {
		if part.n > 0 {
			text += fmt.Sprintf("; %s: %d", part.what, part.n)
		}
	}
	return text
}

func (s *story) add(x event) {
	s.total++
	x.number = s.total
	switch {
	case !s.isRoutine(x):
		s.list, s.routine, s.fold = keep(s.list, x), 0, nil
	case s.fold != nil:
		s.fold.add(x)
	case s.routine < unfolded:
		s.list = keep(s.list, x)
		s.routine++
	default:
		from := len(s.list) - s.routine
		s.fold = &folded{first: s.list[from].at}
		for _, earlier := range s.list[from:] {
			s.fold.add(earlier)
		}
		s.fold.add(x)
		s.list = append(s.list[:from], event{at: s.fold.first, node: "routine", what: s.fold})
	}
}

// isRoutine reports whether an event is no news. It also records faults, calls and changes of tasks.
func (s *story) isRoutine(x event) bool {
	if s.heard == nil || len(s.heard)+len(s.refused)+len(s.killed)+len(s.denied) > 10*keptEvents {
		s.heard, s.refused = map[heardBy]msg.TaskState{}, map[[2]msg.Node]bool{}
		s.killed = map[heardBy]bool{}
		s.denied = map[refusedCall]bool{}
	}
	switch w := x.what.(type) {
	case plain:
		s.actions = keep(s.actions, x)
		clear(s.denied)
	case subscriptionEvent:
		s.joins = keep(s.joins, x)
		clear(s.denied)
	case refusedCall:
		if s.denied[w] {
			return true
		}
		s.denied[w] = true
		s.denials = keep(s.denials, x)
	case launchCall:
		s.calls = keep(s.calls, x)
		delete(s.killed, heardBy{x.node, w.task})
	case killCall:
		key := heardBy{x.node, w.task}
		if s.killed[key] {
			return true
		}
		s.killed[key] = true
		s.calls = keep(s.calls, x)
	case host.AgentEvent:
		return slices.Contains(normalStart, w.Event.Kind)
	case executorCallback:
		switch w.call.(type) {
		case framework.OnExecutorRegistered, framework.OnLaunch:
			return true
		}
	case host.LinkUp:
		delete(s.refused, [2]msg.Node{x.node, w.Peer})
		return isExecutor(x.node) || isExecutor(w.Peer)
	case host.LinkDown:
		if w.Link == 0 {
			pair := [2]msg.Node{x.node, w.Peer}
			again := s.refused[pair]
			s.refused[pair] = true
			return again
		}
	case host.MasterEvent:
		ended, is := w.Event.(master.OfferEnded)
		_, made := w.Event.(master.OfferMade)
		return made || is && (ended.How == master.OfferDeclined || ended.How == master.OfferRescinded && ended.Why == offer.RescindTimeout)
	case callback:
		switch call := w.call.(type) {
		case framework.OnOffers, framework.OnRescinded:
			return true
		case framework.OnStatus:
			key := heardBy{x.node, call.Status.Task}
			if was, ok := s.heard[key]; ok && was == call.Status.State {
				return call.Status.Reason == msg.ReasonReconciliation
			}
			s.heard[key] = call.Status.State
			s.noteChange(x, call.Status.State)
		}
	}
	return false
}

func (s *story) noteChange(x event, to msg.TaskState) {
	switch to {
	case msg.TaskStaging, msg.TaskStarting, msg.TaskRunning, msg.TaskFinished:
		s.changes = keep(s.changes, x)
	default:
		s.trouble = keep(s.trouble, x)
	}
}

var normalStart = []agent.EventKind{agent.EventExecutorStarted, agent.EventExecutorSubscribed, agent.EventTaskDelivered}

// isExecutor reports whether a node is named <agent>/<container>.
func isExecutor(n msg.Node) bool { return strings.Contains(string(n), "/") }

type launchCall struct {
	task  msg.TaskID
	agent offer.AgentID
}

func (c launchCall) String() string { return fmt.Sprintf("launches %s on %s", c.task, c.agent) }

type killCall struct{ task msg.TaskID }

func (c killCall) String() string { return "calls Kill for " + string(c.task) }

// noteCall adds a scheduler's launches and kills to the story, whether or not a master gets them. Cluster.Events does not have them,
// because tests compare it with stored text.
func (e *events) noteCall(at offer.Time, scheduler msg.Node, call msg.Message) {
	e.mu.Lock()
	defer e.mu.Unlock()

	switch call := call.(type) {
	case msg.Kill:
		e.story.add(event{at: at, node: scheduler, what: killCall{call.Task}})
	case msg.Accept:
		for _, op := range call.Operations {
			for _, t := range op.Tasks() {
				e.story.add(event{at: at, node: scheduler, what: launchCall{t.ID, t.Agent}})
			}
		}
	}
}

// tell returns the last n entries of the story. Before them come older faults, subscriptions, calls, refusals, changes and
// trouble: the last n of each.
func (e *events) tell(n int) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := &e.story
	last := s.list[max(len(s.list)-n, 0):]
	shown := 0
	for _, x := range last {
		if f, ok := x.what.(*folded); ok {
			shown += f.events - 1
		}
		shown++
	}
	var earlier []event
	for _, list := range [][]event{s.actions, s.joins, s.calls, s.denials, s.changes, s.trouble} {
		end, _ := slices.BinarySearchFunc(list, s.total-shown+1, func(x event, number int) int { return x.number - number })
		earlier = append(earlier, list[max(end-n, 0):end]...)
	}
	slices.SortFunc(earlier, func(a, b event) int { return a.number - b.number })
	var lines []string
	if len(earlier) > 0 {
		lines = append([]string{"earlier actions of the test and changes of tasks:"}, e.lines(earlier)...)
	}
	lines = append(lines, fmt.Sprintf("the last %d of %d events:", shown, s.total))
	return strings.Join(append(lines, e.lines(last)...), "\n") + "\n"
}
