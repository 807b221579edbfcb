// Package transporttest tests your own transport, if you write one. Call [Run] in the tests of your [transport.Transport]:
//
//	func TestPromises(t *testing.T) {
//		transporttest.Run(t, transporttest.Harness{Open: func() transport.Transport { return mine.New() }})
//	}
//
// If it crosses a network, set [Harness.Pair] instead of Open, because nodes of one transport often reach each other without it.
//
// [RunElections] does the same for elections ([docs/design.md §5], [docs/failures.md §7]). The suites use real goroutines. In a bubble of
// testing/synctest, their waiting takes no real time.
//
// [docs/design.md §5]: https://github.com/proffer-go/proffer/blob/main/docs/design.md#5-links
// [docs/failures.md §7]: https://github.com/proffer-go/proffer/blob/main/docs/failures.md#7-masters
package transporttest

import (
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// TB has the methods of a test that a check needs. *testing.T, *testing.B and *rapid.T have them.
type TB interface {
	Helper()
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
	Failed() bool
	Cleanup(func())
}

// Harness opens the transports to test. Set Open, Pair or both.
type Harness struct {
	// Open returns a new transport that delivers messages by itself. All its goroutines must end when all its ports are
	// closed. All nodes of a check are opened on it.
	Open func() transport.Transport
	// Principal returns the principal that the transport authenticates for a node. nil means no principals.
	Principal func(msg.Node) string
	// Quiet is how long the suite waits to see that nothing happens. 0: 30 ms.
	Quiet time.Duration
	// Patience is how long the suite waits for an event. 0: 10 s. The largest message gets at least a minute.
	Patience time.Duration
	// Fill is the number of small messages after which Send must have returned ErrFull, if the receiver does not read.
	// 0: 1,000,000.
	Fill int
	// Pair starts a new server, and returns it with a client. It must stop all that it has started in t.Cleanup. Each check runs in
	// both directions, but only the client opens links.
	Pair func(t TB) Pair
}

// Check tests one promise.
type Check struct {
	Name    string // for t.Run
	Promise string // one sentence
	run     func(t TB, h trial)
}

// Run tests the promise, and fails t if it is broken.
func (c Check) Run(t TB, h Harness) {
	t.Helper()
	if h.Open == nil && h.Pair == nil {
		t.Fatalf("transporttest: Harness.Open and Harness.Pair are nil; set one to a func that makes fresh transports")
	}
	if h.Principal == nil {
		h.Principal = func(msg.Node) string { return "" }
	}
	if h.Quiet <= 0 {
		h.Quiet = 30 * time.Millisecond
	}
	if h.Patience <= 0 {
		h.Patience = 10 * time.Second
	}
	if h.Fill <= 0 {
		h.Fill = 1_000_000
	}
	check(t, func(t TB) {
		for _, x := range h.trials() {
			scoped(t, func(t TB) { c.run(t, x) })
		}
	})
}

// Run runs every check as a subtest.
func Run(t *testing.T, h Harness) {
	for _, c := range Checks() {
		t.Run(c.Name, func(t *testing.T) { c.Run(t, h) })
	}
}

// Checks returns all checks in a fixed order.
func Checks() []Check {
	return []Check{
		{"DialUp", "a dial of an open node is answered by one Up on both sides", dialUp},
		{"DialDown", "a dial of nobody is answered by one Down", dialDown},
		{"DownOnce", "exactly one Down follows each Up, on both sides, and nothing after it", downOnce},
		{"Order", "per link messages arrive in the order sent", order},
		{"AtMostOnce", "no message arrives twice", atMostOnce},
		{"LossOnlyWithLink", "what arrives of a broken link is a prefix of what was sent", lossOnlyWithLink},
		{"HangAfterSends", "Hang ends a link after what was sent on it before", hangAfterSends},
		{"NoReentry", "nothing is delivered on the sender's stack", noReentry},
		{"OneCallAtATime", "an Inbox sees one call at a time", oneCallAtATime},
		{"SendFromInbox", "Send, Dial and Hang may be called from within an Inbox call", sendFromInbox},
		{"NeverBlocks", "Send returns at once and answers ErrFull past the bound of a link", neverBlocks},
		{"SlowReaderAlone", "a reader that does not read delays nobody else", slowReaderAlone},
		{"Identity", "Up names the peer and its principal", identity},
		{"Nobody", "the zero address refuses", nobody},
		{"InUse", "a node is open once at a time", inUse},
		{"NoLink", "Send answers ErrNoLink for a link that is not there", noLink},
		{"OpenContext", "the context bounds the opening only", openContext},
		{"CloseEndsLinks", "Close ends every link", closeEndsLinks},
		{"CloseSilence", "the Inbox is not called after Close returned", closeSilence},
		{"CloseErrors", "calls after Close answer ErrClosed, Close itself any number of times", closeErrors},
		{"CloseLeavesNothing", "Close leaves no goroutine", closeLeavesNothing},
		{"EveryMessage", "every type of message arrives unchanged", everyMessage},
		{"LargestMessage", "a message of the largest size arrives unchanged", largestMessage},
		{"BadMessage", "Send refuses a message that it cannot carry, and the link stays open", badMessage},
		{"Cluster", "a master, an agent, an executor and a scheduler finish their tasks, although links break", cluster},
	}
}
