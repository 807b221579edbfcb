package transporttest

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
)

// dialUp checks docs/design.md §5, links.
func dialUp(t TB, h trial) {
	tr := h.network(t)
	a, b := open(t, h, tr, "a"), open(t, h, tr, "b")
	one, _ := a.join(b)
	two, _ := a.join(b)
	three, _ := b.join(a)
	quiet(h, a, b)
	if one == two {
		t.Errorf("two dials were given the same link %d", one)
	}
	if n := a.count("up", 0); n != 3 {
		t.Errorf("a heard %d Ups of 3 links", n)
	}
	if n := b.count("up", 0); n != 3 {
		t.Errorf("b heard %d Ups of 3 links", n)
	}
	if n := a.count("down", 0) + b.count("down", 0); n != 0 {
		t.Errorf("got %d Downs for links that are still open", n)
	}
	if n := b.count("up", three); n != 1 {
		t.Errorf("the link that b dialed came up %d times under its number %d", n, three)
	}
}

// dialDown checks docs/design.md §5, links.
func dialDown(t TB, h trial) {
	a := open(t, h, h.network(t), "a")
	l := a.dial("nobody-is-open-here")
	a.await("down", l, 1)
	quiet(h, a)
	if got := a.heard(); len(got) != 1 {
		t.Errorf("one Down expected, heard %v", got)
	}
}

// downOnce checks docs/design.md §5, links. Either side hangs up, or both at once.
func downOnce(t TB, h trial) {
	tr := h.network(t)
	a, b := open(t, h, tr, "a"), open(t, h, tr, "b")
	for who := range 3 {
		la, lb := a.join(b)
		b.send(lb, 0, 50) // these messages are on the way when the link ends
		if who != 1 {
			a.port.Hang(la)
		}
		if who != 0 {
			b.port.Hang(lb)
		}
		a.port.Hang(la) // a second call, or a call after the peer's, has no effect
		a.await("down", la, 1)
		b.await("down", lb, 1)
		_ = b.sendOne(lb, 1000)
		quiet(h, a, b)
		if na, nb := a.count("down", la), b.count("down", lb); na != 1 || nb != 1 {
			t.Errorf("case %d: %d and %d Downs for one link", who, na, nb)
		}
	}
}

// order checks docs/design.md §5, order, with several links and in both directions at once.
func order(t TB, h trial) {
	const links, each = 3, 300
	tr := h.network(t)
	a, b := open(t, h, tr, "a"), open(t, h, tr, "b")
	var la, lb [links]msg.Link
	for i := range la {
		la[i], lb[i] = a.join(b)
	}
	for n := range uint64(each) {
		for i := range la {
			a.send(la[i], n, n+1)
			b.send(lb[i], n, n+1)
		}
	}
	for i := range la {
		a.await("message", la[i], each)
		b.await("message", lb[i], each)
		ascending(t, "a", a.numbers(la[i]))
		ascending(t, "b", b.numbers(lb[i]))
	}
}

// ascending reports numbers that are not in the order in which they were sent.
func ascending(t TB, who string, ns []uint64) {
	t.Helper()
	for i := 1; i < len(ns); i++ {
		if ns[i] < ns[i-1] {
			t.Errorf("%s: message %d arrived after %d", who, ns[i], ns[i-1])
			return
		}
	}
}

// atMostOnce checks docs/design.md §5, at most once.
func atMostOnce(t TB, h trial) {
	const each = 300
	tr := h.network(t)
	a, b := open(t, h, tr, "a"), open(t, h, tr, "b")
	la, lb := a.join(b)
	a.send(la, 0, each)
	b.await("message", lb, each)
	quiet(h, a, b)
	for _, c := range b.repeated() {
		t.Errorf("message %d arrived twice", c.number)
	}
	for _, n := range b.numbers(lb) {
		if n >= each {
			t.Errorf("message %d was never sent", n)
		}
	}
}

// lossOnlyWithLink checks docs/design.md §5, at most once. The receiver hangs up in the middle.
func lossOnlyWithLink(t TB, h trial) {
	tr := h.network(t)
	a := open(t, h, tr, "a")
	b := open(t, h, tr, "b", func(p *party) {
		p.onMessage = func(l msg.Link, n uint64) {
			if n == 100 {
				p.port.Hang(l)
			}
		}
	})
	la, lb := a.join(b)
	for n := range uint64(300) {
		if a.sendOne(la, n) != nil {
			break // the link may end before all messages are sent
		}
	}
	b.await("down", lb, 1)
	a.await("down", la, 1)
	quiet(h, a, b)
	ns := b.numbers(lb)
	prefix(t, ns)
	if len(ns) < 101 {
		t.Errorf("%d messages arrived although the link was open until message 100", len(ns))
	}
}

// prefix fails the test if the list is not 0, 1, 2, …
func prefix(t TB, ns []uint64) {
	t.Helper()
	for i, n := range ns {
		if n != uint64(i) {
			t.Errorf("message %d arrived in place %d: an earlier one is missing", n, i)
			return
		}
	}
}

// hangAfterSends checks docs/design.md §5 and Port.Hang.
func hangAfterSends(t TB, h trial) {
	const each = 500
	tr := h.network(t)
	a, b := open(t, h, tr, "a"), open(t, h, tr, "b")
	la, lb := a.join(b)
	a.send(la, 0, each)
	a.port.Hang(la)
	a.await("down", la, 1)
	b.await("down", lb, 1)
	ns := b.numbers(lb)
	prefix(t, ns)
	if len(ns) != each {
		t.Errorf("%d of %d messages arrived that were sent before Hang", len(ns), each)
	}
}

// sendFromInbox checks the calls that a Port allows within an Inbox call.
func sendFromInbox(t TB, h trial) {
	tr := h.network(t)
	c := open(t, h, tr, "c")
	a := open(t, h, tr, "a", func(p *party) {
		p.onMessage = func(l msg.Link, n uint64) {
			if n < 20 {
				_ = p.sendOne(l, n+1)
				return
			}
			p.port.Hang(l)
			if p.server {
				return
			}
			if _, err := p.port.Dial(c.node); err != nil {
				p.t.Errorf("dial within Deliver: %v", err)
			}
		}
	})
	b := open(t, h, tr, "b", func(p *party) {
		p.onUp = func(l msg.Link) { _ = p.sendOne(l, 0) }
		p.onMessage = func(l msg.Link, n uint64) {
			if n < 20 { // otherwise a transport that delivers on the sender's stack would overflow it
				_ = p.sendOne(l, n+1)
			}
		}
	})
	la, lb := a.join(b)
	a.await("down", la, 1)
	b.await("down", lb, 1)
	if !a.server {
		c.await("up", 0, 1)
		a.await("up", 0, 2)
	}
	if got := fmt.Sprint(b.numbers(lb)); got != "[1 3 5 7 9 11 13 15 17 19]" {
		t.Errorf("b received %s in a ping-pong exchange that counts to 20", got)
	}
}
