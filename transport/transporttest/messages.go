package transporttest

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// route is one direction of a link.
type route struct {
	from, to *party
	out, in  msg.Link
	sent     uint64
}

func newRoute(t TB, h trial) *route {
	t.Helper()
	tr := h.network(t)
	r := &route{from: open(t, h, tr, "a"), to: open(t, h, tr, "b")}
	r.out, r.in = r.from.join(r.to)
	return r
}

// carry sends m, and returns what arrives, or nil, and the error of Send. A numbered message follows m, to show that the link still works.
func (r *route) carry(what string, m msg.Message) (got msg.Message, refusal error) {
	r.from.t.Helper()
	refusal = r.from.port.Send(msg.Envelope{Link: r.out, Body: m})
	r.sent++
	err := r.from.sendOne(r.out, r.sent)
	if err == nil {
		err = r.to.until(r.in, func() bool { return r.to.seen[heard{what: "message", link: r.in, number: r.sent}] })
	}
	if err != nil {
		r.from.t.Fatalf("the link from %s to %s does not work after %s: %v", r.from.node, r.to.node, what, err)
	}
	r.to.mu.Lock()
	defer r.to.mu.Unlock()
	got, r.to.other = r.to.other, nil
	return got, refusal
}

// expect checks that m arrives unchanged.
func (r *route) expect(what string, m msg.Message) {
	t := r.from.t
	t.Helper()
	switch got, err := r.carry(what, m); {
	case err != nil:
		t.Errorf("%s: Send refused %s: %v", r.from.node, what, err)
	case got == nil && (is[msg.ReadFile](m) || is[msg.FileData](m)): // a wrapper may handle these itself, as mesosv1.Wrap does
	case got == nil:
		t.Errorf("%s sent %s, which was lost although its link stayed open", r.from.node, what)
	case !same(m, got):
		t.Errorf("%s sent %s, which arrived changed; encode with msg.Marshal and msg.Unmarshal", r.from.node, what)
	}
}

// same reports whether two messages are equal in all that the codec keeps.
func same(sent, got msg.Message) bool {
	if reflect.DeepEqual(sent, got) {
		return true
	}
	a, errA := msg.Marshal(sent)
	b, errB := msg.Marshal(got)
	return errA == nil && errB == nil && bytes.Equal(a, b)
}

// everyMessage checks the codec of a transport.
func everyMessage(t TB, h trial) {
	r := newRoute(t, h)
	for _, m := range samples() {
		r.expect(fmt.Sprintf("a %T", m), m)
	}
}

// largestMessage checks that a message of the largest allowed size arrives.
func largestMessage(t TB, h trial) {
	h.Patience = max(h.Patience, time.Minute) // with the race detector, decoding alone takes seconds
	size := msg.DefaultCodecBounds().Bytes
	newRoute(t, h).expect(fmt.Sprintf("a message of the largest size, %d bytes", size), messageOf(size))
}

// badMessage checks Port.Send. A transport that does not encode may deliver these messages.
func badMessage(t TB, h trial) {
	r := newRoute(t, h)
	for _, x := range []struct {
		what string
		m    msg.Message
		want error
	}{
		{"an id that is not UTF-8", msg.Kill{Task: "caf\xe9"}, msg.ErrMessage},
		{"a message that is too large", messageOf(msg.DefaultCodecBounds().Bytes + 1), msg.ErrMessageBound},
	} {
		switch got, err := r.carry(x.what+", which Send must refuse with the error of msg.Marshal", x.m); {
		case err == nil && !same(x.m, got):
			t.Errorf("%s: Send accepted %s, and then lost or changed it; return the error of msg.Marshal", r.from.node, x.what)
		case err != nil && !errors.Is(err, x.want):
			t.Errorf("%s: Send of %s returned %v; wrap the error of msg.Marshal", r.from.node, x.what, err)
		}
	}
}

// messageOf returns a message that has size bytes when it is encoded. The pattern has an odd length, so swapped pieces change it.
func messageOf(size int) msg.Message {
	const pattern = "0123456789abcdefghijklmnopqrstuvwxyz-"
	size -= len(`{"v":1,"type":"Error","message":""}`)
	return msg.Error{Message: strings.Repeat(pattern, size/len(pattern)+1)[:size]}
}
