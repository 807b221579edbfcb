package offline

import (
	"fmt"
	"io"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// timeline prints a readable line for each event: when, who, what.
type timeline struct {
	out        io.Writer
	now        func() offer.Time
	start      offer.Time
	agents     map[offer.AgentID]string
	frameworks map[offer.FrameworkID]string
	offers     map[msg.OfferID]string
}

func newTimeline(out io.Writer) *timeline {
	return &timeline{
		out:        out,
		agents:     map[offer.AgentID]string{},
		frameworks: map[offer.FrameworkID]string{},
		offers:     map[msg.OfferID]string{},
	}
}

// say prints one line.
func (t *timeline) say(who, format string, args ...any) {
	at := t.now().Sub(t.start)
	fmt.Fprintf(t.out, "%7.3fs  %-9s %s\n", at.Seconds(), who, fmt.Sprintf(format, args...))
}

// agent returns an agent's hostname.
func (t *timeline) agent(id offer.AgentID) string { return nameOr(t.agents, id) }

// framework returns a framework's name.
func (t *timeline) framework(id offer.FrameworkID) string { return nameOr(t.frameworks, id) }

func nameOr[K ~string](names map[K]string, id K) string {
	if name, ok := names[id]; ok {
		return name
	}
	return string(id)
}

// event prints an event of the master. It skips events that repeat another line.
func (t *timeline) event(e master.Event) {
	switch e := e.(type) {
	case master.AgentAdded:
		t.agents[e.Agent.Info.ID] = e.Agent.Info.Hostname
		t.say("agent", "%s registers: %s", e.Agent.Info.Hostname, brief(e.Agent.Total))
		if a := e.Agent.Info.Attributes; a.Len() > 0 {
			t.say("", "%s is %s", e.Agent.Info.Hostname, shorten(a.String(), 150))
		}
	case master.FrameworkAdded:
		t.frameworks[e.Framework.Info.ID] = e.Framework.Info.Name
		t.say("framework", "%s subscribes to %v", e.Framework.Info.Name, e.Framework.Info.Roles[0])
	case master.OfferMade:
		o := e.Offer
		t.offers[o.ID] = fmt.Sprintf("%s's offer on %s", t.framework(o.Framework), t.agent(o.Agent))
		t.say("offer", "%s (%s) is offered %s: %s", t.framework(o.Framework), o.Role, t.agent(o.Agent), brief(o.Resources))
	case master.OfferEnded:
		t.offerEnded(e)
	case master.TaskAdded:
		k := e.Task
		t.say("task", "%s goes to %s with %s", k.ID, t.agent(k.Agent), brief(k.Resources))
	case master.TaskUpdated:
		if e.Task.State != msg.TaskStaging && e.Task.Forwarded.State == e.Task.State {
			t.say("task", "%s is %s on %s", e.Task.ID, word(e.Task.State), t.agent(e.Task.Agent))
		}
	case master.TaskRefused:
		t.say("task", "%s of %s is refused: %s", e.Status.Task, t.framework(e.Framework), e.Status.Message)
	}
}

func (t *timeline) offerEnded(e master.OfferEnded) {
	what := t.offers[e.Offer]
	delete(t.offers, e.Offer)
	if e.How == master.OfferRescinded {
		t.say("offer", "%s is taken back", what)
		return
	}
	t.say("offer", "%s is %s", what, e.How)
}

func word(s msg.TaskState) string { return strings.TrimPrefix(s.String(), "TASK_") }

// brief returns a short text of resources, without the repeated words of the diagnostic form.
func brief(r resource.Resources) string {
	var parts []string
	for x := range r.Unallocate().All() {
		s := x.String()
		s = strings.ReplaceAll(s, "(reservations: [", "(")
		s = strings.ReplaceAll(s, ")])", "))")
		s = strings.ReplaceAll(s, "((STATIC,", "(")
		s = strings.ReplaceAll(s, "((DYNAMIC,", "(dynamic ")
		parts = append(parts, strings.ReplaceAll(s, "))", ")"))
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, "; ")
}

// shorten cuts a text to n characters, including an ellipsis.
func shorten(s string, n int) string {
	if all := []rune(s); len(all) > n {
		return string(all[:n-1]) + "…"
	}
	return s
}
