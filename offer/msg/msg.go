// Package msg has the offers, tasks and updates that the author of a framework handles. It has all other values that masters, agents,
// schedulers and executors exchange, too. Their machines take messages and inputs as plain data, and return messages and effects.
//
// A framework mostly meets four types: [FrameworkInfo] describes it, an [Offer] brings resources, a [TaskInfo] launches a task, and a
// [TaskStatus] reports its state ([docs/frameworks.md]).
//
// A value that is passed to a machine, a transport or a callback must not be changed afterwards, by anybody. This includes
// its slices and everything that it points to. So one value may go to many receivers without a copy.
//
// Messages travel over links ([docs/design.md §5]). Inputs are everything that a machine is stepped with: a delivered message, a link that
// opened or ended, the result of an effect, a call of an operator or a driver.
//
// [docs/frameworks.md]: https://github.com/proffer-go/proffer/blob/main/docs/frameworks.md
// [docs/design.md §5]: https://github.com/proffer-go/proffer/blob/main/docs/design.md#5-links
package msg

import (
	"time"

	"github.com/proffer-go/proffer/offer"
)

// A Node is the address of a party on a transport, for example "master" or "agent-1". The zero value is no node.
type Node string

// A Link is a connection to another party, numbered by the transport. A number is not used again after its [LinkDown]. The zero value
// is no link.
type Link uint64

// An Envelope is a message with its link: the one to send it on, or the one it came from.
type Envelope struct {
	Link Link
	Body Message
}

// A Message travels over a link. All types are in this package.
type Message interface{ isMessage() }

// An Input is a value that a machine is stepped with. All types are in this package.
type Input interface{ isInput() }

// LinkUp reports an open link to Peer. Principal is the peer's authenticated name, "" if it is not authenticated.
type LinkUp struct {
	Link      Link
	Peer      Node
	Principal string
}

// LinkDown reports that a link ended, or with Link 0 that a dial to Peer failed. It is the last input for that link.
type LinkDown struct {
	Link  Link
	Peer  Node
	Cause string
}

// Tick lets the machine see the time that Step is given.
type Tick struct {
	// Paused tells a master or an agent for how long its process did not run before this step. It does not blame others for this time.
	// A host sends it before any other input after the pause.
	Paused time.Duration
}

// Leader tells an agent or a driver which master leads. Master is "" if it is unknown.
type Leader struct{ Master Node }

func (Envelope) isInput() {}
func (LinkUp) isInput()   {}
func (LinkDown) isInput() {}
func (Tick) isInput()     {}
func (Leader) isInput()   {}

// Filters says how long the unused part of an answered offer is refused. The zero value means the default of 5 seconds.
// This differs from [offer.Filter], whose zero value refuses nothing.
type Filters struct {
	// Refuse is the time. 0 and negative values mean the default.
	Refuse time.Duration
	// None sets no filter: unused resources may be offered again at once.
	None bool
}

// Offer returns the filter in the allocator's form.
func (f Filters) Offer() offer.Filter {
	if f.None {
		return offer.Filter{}
	}
	if f.Refuse <= 0 {
		return offer.DefaultFilter
	}
	return offer.Filter{Refuse: f.Refuse}
}
