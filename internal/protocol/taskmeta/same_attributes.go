package taskmeta

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// OfferedAttributes lets the functions of a worker cross a scheduler's link once, and not in each offer. It has the attributes of the
// latest offer of each agent that lists functions, until that agent is lost.
//
// Both ends of the link have one, and pass all events through it. A nil value changes no event.
type OfferedAttributes map[offer.AgentID]resource.Attributes

// Omit returns an event without the attributes that the scheduler has already.
func (known OfferedAttributes) Omit(event msg.Message) msg.Message {
	return known.pass(event, func(o *msg.Offer) {
		if last, has := known[o.Agent]; has && last.Equal(o.Attributes) {
			o.Attributes, o.SameAttributes = resource.Attributes{}, true
			return
		}
		known.note(o)
	})
}

// Restore undoes Omit. It fails if an earlier event was lost.
func (known OfferedAttributes) Restore(event msg.Message) (_ msg.Message, ok bool) {
	ok = true
	event = known.pass(event, func(o *msg.Offer) {
		if !o.SameAttributes {
			known.note(o)
			return
		}

		last, has := known[o.Agent]
		o.Attributes, o.SameAttributes = last, false
		ok = ok && has
	})
	return event, ok
}

// pass edits a copy of each offer in an event, and forgets lost agents.
func (known OfferedAttributes) pass(event msg.Message, edit func(*msg.Offer)) msg.Message {
	if known == nil {
		return event
	}

	switch e := event.(type) {
	case msg.Offers:
		e.Offers = slices.Clone(e.Offers)
		for i := range e.Offers {
			edit(&e.Offers[i])
		}
		return e
	case msg.Failure:
		if e.Executor == "" {
			delete(known, e.Agent)
		}
	}
	return event
}

func (known OfferedAttributes) note(o *msg.Offer) {
	if _, listsFunctions := o.Attributes.First(FunctionsAttribute); listsFunctions {
		known[o.Agent] = o.Attributes
	} else {
		delete(known, o.Agent)
	}
}
