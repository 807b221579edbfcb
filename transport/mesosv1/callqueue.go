package mesosv1

import (
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// maxCalls limits the calls of a link that have no answer yet. A framework may have as many tasks, and may kill them all at once.
const maxCalls = 1_000_000

// If the master takes several acknowledgements in one request, a request has at most maxBatch. Only two such requests are under way at
// once, so that they get larger when the master gets slower.
const maxBatch, maxBatches = 500, 2

// callQueue has the calls of a link until they are answered, and decides which of them may be under way; see topicsOf. It does no
// I/O, and is not safe for concurrent use.
type callQueue struct {
	size   int                    // calls without an answer
	ready  []*queuedCall          // they wait for no other call; oldest first
	latest map[subject]*callGroup // of each subject that has calls without an answer

	acks   map[msg.UUID]msg.Message // acknowledgements without an answer
	others []*queuedCall            // calls that acknowledgements may have to wait for, from the oldest one without an answer on
	before map[msg.UUID]*queuedCall // the last of others when an update first arrived, until it is acknowledged

	batching  bool          // the master takes several acknowledgements in one request
	readyAcks []*queuedCall // like ready, for those
	batches   int           // such requests that are under way
}

func newCallQueue() *callQueue {
	return &callQueue{latest: map[subject]*callGroup{}, acks: map[msg.UUID]msg.Message{}, before: map[msg.UUID]*queuedCall{}}
}

type queuedCall struct {
	body     msg.Message
	groups   []*callGroup
	awaits   int // number of groups and calls that it waits for
	answered bool
	acks     []*queuedCall // acknowledgements that wait for this call and all before it
}

// callGroup is a series of calls about one subject that need no order among themselves. They all wait for the group before.
type callGroup struct {
	topic
	open    int           // calls without an answer
	last    *queuedCall   // the latest one
	blocked bool          // the group before has calls without an answer
	waiting []*queuedCall // its calls, while it is blocked
	next    *callGroup
}

// ackOf returns the uuid that a call acknowledges, and false for other calls.
func ackOf(call msg.Message) (msg.UUID, bool) {
	switch c := call.(type) {
	case msg.Acknowledge:
		return c.UUID, true
	case msg.AcknowledgeOperation:
		return c.UUID, true
	}
	return msg.UUID{}, false
}

// noteEvent notes which calls were made before an update arrived. Its acknowledgement need not wait for them. Otherwise the first
// of many launches would be acknowledged after the last, and its agent would repeat the update meanwhile.
func (q *callQueue) noteEvent(event msg.Message) {
	u, _ := event.(msg.Update)
	uuid := u.Status.UUID
	if _, repeated := q.before[uuid]; repeated || uuid.IsZero() || len(q.before) >= maxCalls {
		return
	}
	q.before[uuid] = nil
	if len(q.others) > 0 {
		q.before[uuid] = q.others[len(q.others)-1]
	}
}

// concernsOffers reports whether the effect of a call ends with its subscription, or is repeated with the next one.
func concernsOffers(call msg.Message) bool {
	switch c := call.(type) {
	case msg.Decline, msg.Suppress, msg.Revive, msg.SetHint:
		return true
	case msg.Accept:
		return len(c.Operations) == 0
	}
	return false
}

// add queues a call. It drops an acknowledgement if the same one has no answer yet: agents repeat updates while they wait.
func (q *callQueue) add(body msg.Message) error {
	uuid, isAck := ackOf(body)
	defer delete(q.before, uuid)
	switch {
	case isAck && q.acks[uuid] == body:
		return nil
	case q.size >= maxCalls:
		return transport.ErrFull
	}
	q.size++
	c := &queuedCall{body: body, awaits: 1}
	for _, t := range topicsOf(body) {
		q.join(c, t)
	}
	switch {
	case isAck:
		if n := len(q.others); n > 0 && q.others[n-1] != q.before[uuid] {
			q.others[n-1].acks = append(q.others[n-1].acks, c)
			c.awaits++
		}
		q.acks[uuid] = body
	case !concernsOffers(body):
		q.others = append(q.others, c)
	}
	q.release(c)
	return nil
}

// join adds c to the latest group of a subject, or begins a new group.
func (q *callQueue) join(c *queuedCall, t topic) {
	g := q.latest[t.subject]
	if g != nil && g.last == c { // c names the subject twice
		return
	}
	if g == nil || t.company == alone || t.company != g.company {
		before := g
		g = (&callGroup{topic: t, blocked: before != nil})
		if before != nil {
			before.next = g
		}
		q.latest[t.subject] = g
	}
	g.open, g.last, c.groups = g.open+1, c, append(c.groups, g)
	if g.blocked {
		g.waiting = append(g.waiting, c)
		c.awaits++
	}
}

// release notes that each of the calls waits for one thing less.
func (q *callQueue) release(calls ...*queuedCall) {
	for _, c := range calls {
		if c.awaits--; c.awaits > 0 {
			continue
		}
		if _, isAck := c.body.(msg.Acknowledge); isAck && q.batching {
			q.readyAcks = append(q.readyAcks, c)
		} else {
			q.ready = append(q.ready, c)
		}
	}
}

// queuedRequest has the calls that are sent together: one, or several acknowledgements.
type queuedRequest struct {
	calls []*queuedCall
	batch bool
}

// message returns what is sent.
func (r queuedRequest) message() msg.Message {
	if len(r.calls) == 1 {
		return r.calls[0].body
	}
	all := make([]msg.Acknowledge, len(r.calls))
	for i, c := range r.calls {
		all[i] = c.body.(msg.Acknowledge)
	}
	return wire.Acknowledgements{Acknowledge: all[0], More: all[1:]}
}

// take returns a request that may be sent now, and false if there is none. Call done when it is answered.
func (q *callQueue) take() (r queuedRequest, ok bool) {
	from, n := &q.ready, min(len(q.ready), 1)
	if r.batch = len(q.readyAcks) > 0 && q.batches < maxBatches; r.batch {
		from, n = &q.readyAcks, min(len(q.readyAcks), maxBatch)
		q.batches++
	}
	r.calls, *from = (*from)[:n], (*from)[n:]
	return r, n > 0
}

// done removes the calls of a request that was answered.
func (q *callQueue) done(r queuedRequest) {
	if r.batch {
		q.batches--
	}
	for _, c := range r.calls {
		q.remove(c)
	}
}

func (q *callQueue) remove(c *queuedCall) {
	q.size--
	for _, g := range c.groups {
		if g.open--; g.open > 0 {
			continue
		}
		if g.next == nil {
			delete(q.latest, g.subject)
			continue
		}
		q.release(g.next.waiting...)
		g.next.blocked, g.next.waiting = false, nil
	}
	if uuid, isAck := ackOf(c.body); isAck {
		delete(q.acks, uuid)
	}
	c.body, c.groups, c.answered = nil, nil, true
	for len(q.others) > 0 && q.others[0].answered {
		q.release(q.others[0].acks...)
		q.others[0], q.others = nil, q.others[1:]
	}
}
