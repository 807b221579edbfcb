package offertest

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// keptEvents is how many of the latest events a cluster keeps.
const keptEvents = 10_000

// events has the latest events of a cluster. Live nodes add events from their own goroutines.
type events struct {
	begin offer.Time

	mu       sync.Mutex
	list     []event
	story    story // the events for dumps
	heard    lastHeard
	offers   offerHistory
	known    map[string]bool
	short    []string // pairs for strings.NewReplacer: a long id and its short form
	masters  int
	agentIDs map[msg.Node]offer.AgentID
	runs     int                      // of executors
	done     []master.OperationReport // the latest operations that left a master's books, or were refused
}

// event is one event. Its text is only made when it is read.
type event struct {
	at     offer.Time
	node   msg.Node
	what   fmt.Stringer
	number int // counts from 1; only set in the story
}

// plain is an event of the test itself.
type plain string

func (p plain) String() string { return string(p) }

func newEvents() *events {
	return &events{
		heard: newLastHeard(), offers: offerHistory{offered: map[offer.FrameworkID]bool{}},
		known: map[string]bool{}, agentIDs: map[msg.Node]offer.AgentID{},
	}
}

// add records an event of a node. It skips messages, because their effects are events, too.
func (e *events) add(o host.Observation) {
	switch w := o.What.(type) {
	case host.Sent:
		e.noteAgentID(w)
		e.noteLaunches(o.Node, w)
	case host.Delivered:
	case host.Callback:
		e.noteCallback(o.Node, w.Call)
		e.put(event{at: o.Time, node: o.Node, what: callback{w.Call}})
	case host.ExecutorCallback:
		e.put(event{at: o.Time, node: o.Node, what: executorCallback{w.Call}})
	case host.MasterEvent:
		e.operation(w.Event)
		e.noteOffer(w.Event)
		e.put(event{at: o.Time, node: o.Node, what: w})
	default:
		e.put(event{at: o.Time, node: o.Node, what: w})
	}
}

// operation records an operation with an id that left a master's books, or that was refused.
func (e *events) operation(x master.Event) {
	var o master.OperationReport
	switch x := x.(type) {
	case master.OperationRemoved:
		o = x.Operation
	case master.OperationRefused:
		o = master.OperationReport{Agent: x.Agent, Framework: x.Framework, Op: x.Op, ID: x.ID, State: msg.OperationError, Message: x.Why}
	}
	if o.ID == "" {
		return
	}
	o.Unacknowledged = false
	e.mu.Lock()
	defer e.mu.Unlock()
	e.done = keep(e.done, o)
}

// operations returns the latest recorded operations.
func (e *events) operations() []master.OperationReport {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.done[max(len(e.done)-keptEvents, 0):])
}

// doneOperation returns the last one of operations that has this id.
func (e *events) doneOperation(id msg.OperationID) (master.OperationReport, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return lastOperation(e.done[max(len(e.done)-keptEvents, 0):], id)
}

func (e *events) put(x event) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if _, run, ok := strings.Cut(string(x.node), "/"); ok { // an executor is named <agent>/<container>
		e.shorten(run, func() string { e.runs++; return fmt.Sprintf("X%d", e.runs) })
	}
	e.list = keep(e.list, x)
	e.story.add(x)
}

// keep appends x to a list, and drops old entries if the list has become too long.
func keep[T any](list []T, x T) []T {
	if len(list) >= 2*keptEvents {
		list = slices.Clone(list[len(list)-keptEvents:])
	}
	return append(list, x)
}

// touch locks and unlocks the mutex of put, for its memory ordering: see live.settle.
func (e *events) touch() {
	e.mu.Lock()
	defer e.mu.Unlock()
}

// shorten sets the short form of a long id. The caller has the lock.
func (e *events) shorten(id string, name func() string) {
	if id != "" && !e.known[id] {
		e.known[id] = true
		e.short = append(e.short, id, name())
	}
}

// lines returns one line for each event. The caller has the lock.
func (e *events) lines(list []event) (lines []string) {
	r := strings.NewReplacer(e.short...)
	for _, x := range list {
		lines = append(lines, r.Replace(fmt.Sprintf("%9.3fs %s: %s", x.at.Sub(e.begin).Seconds(), x.node, x.what)))
	}
	return lines
}

// brief replaces the long ids in text by their short forms.
func (e *events) brief(text string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return strings.NewReplacer(e.short...).Replace(text)
}

// note records an action of the test.
// Each fault begins with it, so it also waits for the cluster's turn. Within callCluster, use noteAtOnce.
func (c *Cluster) note(what string) {
	c.turns.yield()
	c.noteAtOnce(what)
}

func (c *Cluster) noteAtOnce(what string) {
	c.events.put(event{at: c.engine.now(), node: "test", what: plain(what)})
}

// nameMaster makes the ids of a new master readable: they are shown as M1-S0, M1-O1, M1-0000.
func (c *Cluster) nameMaster(id msg.MasterID) {
	c.events.mu.Lock()
	defer c.events.mu.Unlock()
	c.events.shorten(string(id), func() string { c.events.masters++; return fmt.Sprintf("M%d", c.events.masters) })
}

// Events returns the events so far, one line each: events of master and agents, links, callbacks, rejected inputs, and actions of the test.
// It keeps at least the latest 10,000. Ids that were assigned by master number n begin with M<n>. With New, equal runs give equal lines.
func (c *Cluster) Events() []string {
	c.events.mu.Lock()
	defer c.events.mu.Unlock()
	return c.events.lines(c.events.list)
}

// callback prints a callback of a scheduler.
type callback struct{ call framework.Callback }

func (c callback) String() string {
	switch x := c.call.(type) {
	case framework.OnRegistered:
		return fmt.Sprintf("Registered as %s", x.Framework)
	case framework.OnReregistered:
		return "Reregistered"
	case framework.OnDisconnected:
		return "Disconnected"
	case framework.OnOffers:
		ids := make([]string, len(x.Offers))
		for i, o := range x.Offers {
			ids[i] = string(o.ID)
		}
		return "ResourceOffers " + strings.Join(ids, ", ")
	case framework.OnRescinded:
		return fmt.Sprintf("OfferRescinded %s", x.Offer)
	case framework.OnStatus:
		return fmt.Sprintf("StatusUpdate %s", status(x.Status))
	case framework.OnOperation:
		return fmt.Sprintf("OperationUpdate %s %s", x.Status.Operation, x.Status.State)
	case framework.OnMessage:
		return fmt.Sprintf("FrameworkMessage of %d bytes from %s", len(x.Data), x.From.Executor)
	case framework.OnAgentLost:
		return fmt.Sprintf("AgentLost %s", x.Agent)
	case framework.OnExecutorLost:
		return fmt.Sprintf("ExecutorLost %s on %s, status %d", x.Executor.Executor, x.Executor.Agent, x.Status)
	case framework.OnError:
		return fmt.Sprintf("Error %q", x.Message)
	}
	return fmt.Sprintf("%T", c.call)
}

func status(s msg.TaskStatus) string {
	text := fmt.Sprintf("%s %s", s.Task, s.State)
	if s.Reason != "" {
		text += " " + string(s.Reason)
	}
	if s.Message != "" {
		text += fmt.Sprintf(" %q", s.Message)
	}
	return text
}

// executorCallback prints a callback of an executor.
type executorCallback struct{ call framework.ExecutorCallback }

func (c executorCallback) String() string {
	switch x := c.call.(type) {
	case framework.OnExecutorRegistered:
		return fmt.Sprintf("Registered as executor %s", x.Executor.ID)
	case framework.OnExecutorReregistered:
		return "Reregistered"
	case framework.OnExecutorDisconnected:
		return "Disconnected"
	case framework.OnLaunch:
		return fmt.Sprintf("LaunchTask %s", x.Task.ID)
	case framework.OnKill:
		return fmt.Sprintf("KillTask %s", x.Task)
	case framework.OnExecutorMessage:
		return fmt.Sprintf("FrameworkMessage of %d bytes", len(x.Data))
	case framework.OnShutdown:
		return "Shutdown"
	case framework.OnExecutorError:
		return fmt.Sprintf("Error %q", x.Message)
	}
	return fmt.Sprintf("%T", c.call)
}
