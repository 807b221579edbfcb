package transporttest

import (
	"context"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// heard is one call of an Inbox.
type heard struct {
	what      string // up, message, down
	link      msg.Link
	peer      msg.Node
	principal string
	number    uint64
}

// party is a node of the suite. Its Inbox records all calls, and reports calls that are never allowed.
type party struct {
	t       TB
	h       trial
	node    msg.Node
	port    transport.Port
	opening context.Context // for Open
	server  bool            // the node is on the server of a Pair, so it cannot reach others by a dial

	busy   atomic.Int32
	closed atomic.Bool // Close has returned
	news   chan struct{}
	slow   time.Duration // how long each call takes

	mu        sync.Mutex
	log       []heard        // all calls without repeated messages
	seen      map[heard]bool // messages that have arrived
	repeats   []heard        // repeated messages: only the check AtMostOnce reports them
	other     msg.Message    // the last message without a number
	cause     error          // of the last Down
	counts    map[tally]int
	onUp      func(l msg.Link)
	onMessage func(l msg.Link, number uint64)
	hold      chan struct{} // a message waits until it is closed
}

// tally identifies calls of one kind on a link. Link 0 means all links.
type tally struct {
	what string
	link msg.Link
}

// newParty returns a party without a port.
func newParty(t TB, h trial, node msg.Node) *party {
	return &party{t: t, h: h, node: node, opening: context.Background(), news: make(chan struct{}, 1), counts: map[tally]int{}, seen: map[heard]bool{}}
}

// open returns a party with an open port, and closes it after the test.
func open(t TB, h trial, n network, part msg.Node, with ...func(*party)) *party {
	t.Helper()
	tr, node := n.place(part)
	p := newParty(t, h, node)
	p.server = part == n.served
	for _, w := range with {
		w(p)
	}
	port, err := tr.Open(p.opening, node, p)
	if err != nil {
		t.Fatalf("open %q: %v", node, err)
	}
	p.port = port
	t.Cleanup(func() { port.Close() })
	return p
}

func (p *party) Up(l msg.Link, peer msg.Node, principal string) {
	p.hear(heard{what: "up", link: l, peer: peer, principal: principal})
	if p.onUp != nil {
		p.onUp(l)
	}
	p.busy.Add(-1)
}

func (p *party) Deliver(e msg.Envelope) {
	n := numberOf(e.Body)
	if n == noNumber {
		p.mu.Lock()
		p.other = e.Body
		p.mu.Unlock()
	}
	first := p.hear(heard{what: "message", link: e.Link, number: n})
	if p.hold != nil {
		<-p.hold
	}
	if first && p.onMessage != nil {
		p.onMessage(e.Link, n)
	}
	p.busy.Add(-1)
}

func (p *party) Down(l msg.Link, cause error) {
	p.mu.Lock()
	p.cause = cause
	p.mu.Unlock()
	p.hear(heard{what: "down", link: l})
	if cause == nil {
		p.t.Errorf("%s: Down of link %d has no cause", p.node, l)
	}
	p.busy.Add(-1)
}

// hear records a call, and checks the rules for all calls. It returns false for a repeated message. The caller must
// reset busy.
func (p *party) hear(c heard) (first bool) {
	if p.busy.Add(1) != 1 {
		p.t.Errorf("%s: an Inbox call began while another was under way", p.node)
	}
	if p.closed.Load() {
		p.t.Errorf("%s: Inbox called after Close returned: %v", p.node, c)
	}
	if onSendersStack() {
		p.t.Errorf("%s: %v was delivered on the sender's stack", p.node, c)
	}
	p.mu.Lock()
	p.lawful(c)
	if first = !p.seen[c]; first {
		p.log = append(p.log, c)
		p.counts[tally{c.what, c.link}]++
		p.counts[tally{c.what, 0}]++
	} else {
		p.repeats = append(p.repeats, c)
	}
	if c.what == "message" {
		p.seen[c] = true
	}
	p.mu.Unlock()
	if p.slow > 0 {
		time.Sleep(p.slow)
	}
	select {
	case p.news <- struct{}{}:
	default:
	}
	return first
}

// lawful checks c against the earlier calls about its link. The caller has the lock.
func (p *party) lawful(c heard) {
	if c.link == 0 {
		p.t.Errorf("%s: %v names link 0, which is no link", p.node, c)
	}
	ups, downs := p.counts[tally{"up", c.link}], p.counts[tally{"down", c.link}]
	switch {
	case downs > 0:
		p.t.Errorf("%s: %v after the Down of that link", p.node, c)
	case c.what == "up" && ups > 0:
		p.t.Errorf("%s: second Up of link %d", p.node, c.link)
	case c.what == "message" && ups == 0:
		p.t.Errorf("%s: %v before the Up of that link", p.node, c)
	}
}

// heard returns the calls so far.
func (p *party) heard() []heard {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.log)
}

// repeated returns the repeated messages.
func (p *party) repeated() []heard {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.repeats)
}

// count returns the number of calls of a kind. Link 0 means all links.
func (p *party) count(what string, l msg.Link) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.counts[tally{what, l}]
}

// numbers returns the numbers of the messages on a link, in order.
func (p *party) numbers(l msg.Link) []uint64 {
	var out []uint64
	for _, c := range p.heard() {
		if c.what == "message" && c.link == l {
			out = append(out, c.number)
		}
	}
	return out
}

// await waits until p has n calls of a kind on a link. Link 0 means all links.
func (p *party) await(what string, l msg.Link, n int) {
	p.t.Helper()
	if err := p.until(l, func() bool { return p.counts[tally{what, l}] >= n }); err != nil {
		p.t.Fatalf("%s: %d times %q on link %d expected, %d heard: %v", p.node, n, what, l, p.count(what, l), err)
	}
}

// until waits until done, which is called with the lock, returns true. It gives up when link l ends, unless l is 0.
func (p *party) until(l msg.Link, done func() bool) error {
	late := time.NewTimer(p.h.Patience)
	defer late.Stop()
	for {
		p.mu.Lock()
		ok, ended, cause := done(), l != 0 && p.counts[tally{"down", l}] > 0, p.cause
		p.mu.Unlock()
		switch {
		case ok:
			return nil
		case ended:
			return fmt.Errorf("the link is down: %v", cause)
		}
		select {
		case <-p.news:
		case <-late.C:
			return fmt.Errorf("Harness.Patience of %v is over", p.h.Patience)
		}
	}
}

// quiet waits until none of ps has had a call for a while.
func quiet(h trial, ps ...*party) {
	for {
		before := total(ps)
		time.Sleep(h.Quiet)
		if total(ps) == before {
			return
		}
	}
}

// total returns the number of all calls of ps.
func total(ps []*party) (n int) {
	for _, p := range ps {
		n += p.count("up", 0) + p.count("message", 0) + p.count("down", 0)
	}
	return n
}

// join dials from p to q and returns the link's number on both sides. If p is a server, q dials.
func (p *party) join(q *party) (mine, theirs msg.Link) {
	p.t.Helper()
	if p.server {
		theirs, mine = q.join(p)
		return mine, theirs
	}
	ups := q.count("up", 0)
	mine = p.dial(q.node)
	p.await("up", mine, 1)
	q.await("up", 0, ups+1)
	for _, c := range q.heard() {
		if c.what == "up" && c.peer == p.node {
			theirs = c.link // the latest link
		}
	}
	return mine, theirs
}

func (p *party) dial(peer msg.Node) msg.Link {
	p.t.Helper()
	l, err := p.port.Dial(peer)
	if err != nil {
		p.t.Fatalf("%s: dial %q: %v", p.node, peer, err)
	}
	return l
}

// send sends numbers from..to-1, and fails the test if one is refused.
func (p *party) send(l msg.Link, from, to uint64) {
	p.t.Helper()
	for n := from; n < to; n++ {
		if err := p.sendOne(l, n); err != nil {
			p.t.Fatalf("%s: send message %d: %v", p.node, n, err)
		}
	}
}

// sendOne sends a number. Its frame marks the sender's stack.
//
//go:noinline
func (p *party) sendOne(l msg.Link, n uint64) error {
	return p.port.Send(msg.Envelope{Link: l, Body: message(n)})
}

// onSendersStack reports whether the current stack has a call of sendOne.
func onSendersStack() bool {
	var pcs [64]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs[:])])
	for {
		f, more := frames.Next()
		if strings.HasSuffix(f.Function, "(*party).sendOne") {
			return true
		}
		if !more {
			return false
		}
	}
}

func (c heard) String() string {
	switch c.what {
	case "up":
		return fmt.Sprintf("Up of link %d with %q", c.link, c.peer)
	case "down":
		return fmt.Sprintf("Down of link %d", c.link)
	}
	return fmt.Sprintf("message %d on link %d", c.number, c.link)
}

// message returns a small message with the number n.
func message(n uint64) msg.Message {
	return msg.ExecutorMessage{Data: binary.BigEndian.AppendUint64(nil, n)}
}

// noNumber is a number that no check sends.
const noNumber = ^uint64(0)

// numberOf returns the number in a message of message, and noNumber for other messages.
func numberOf(m msg.Message) uint64 {
	if e, ok := m.(msg.ExecutorMessage); ok && len(e.Data) == 8 {
		return binary.BigEndian.Uint64(e.Data)
	}
	return noNumber
}
