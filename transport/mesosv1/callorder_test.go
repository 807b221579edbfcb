package mesosv1_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	codec "github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// farMaster is a master behind a slow network, for tests in virtual time. It only notes the calls that arrive.
type farMaster struct {
	delay   func() time.Duration // of a request, and again of its answer
	breaks  string               // the body of a call that fails
	batches bool                 // it takes several acknowledgements in one call
	events  *io.PipeWriter

	mu           sync.Mutex
	arrived      []string // bodies
	open, widest int      // calls under way
}

func (m *farMaster) Do(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path == "/api/v1" {
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}
	if r.Header.Get("Mesos-Stream-Id") == "" {
		stream, events := io.Pipe()
		m.mu.Lock()
		m.events = events
		m.mu.Unlock()
		context.AfterFunc(r.Context(), func() { events.Close() })
		go m.tell(msg.Subscribed{Framework: "f", HeartbeatInterval: time.Hour})
		header := http.Header{"Mesos-Stream-Id": {"1"}, "Proffer-Hints": {"1"}}
		if m.batches {
			header.Set("Proffer-Batches", "1")
		}
		return &http.Response{StatusCode: http.StatusOK, Body: stream, ContentLength: -1, Header: header}, nil
	}
	bodies := []string{string(body)}
	if c, _ := codec.DecodeCall(codec.JSON, body); len(c.More) > 0 && m.batches {
		bodies = nil
		for _, ack := range append(c.More, c.Body.(msg.Acknowledge)) { // in another order, which must not matter
			one, _ := codec.EncodeCall(codec.JSON, "f", ack)
			bodies = append(bodies, string(one))
		}
	}
	m.mu.Lock()
	m.open++
	m.widest = max(m.widest, m.open)
	there, back := m.delay(), m.delay()
	m.mu.Unlock()
	if time.Sleep(there); slices.Contains(bodies, m.breaks) {
		return nil, errors.New("the connection broke")
	}
	m.mu.Lock()
	m.arrived = append(m.arrived, bodies...)
	m.mu.Unlock()
	time.Sleep(back)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.open--
	return &http.Response{StatusCode: http.StatusAccepted, Body: http.NoBody}, nil
}

func (m *farMaster) tell(event msg.Message) {
	text, _ := codec.EncodeEvent(codec.Form{Master: &codec.Address{IP: "127.0.0.1"}}, event)
	fmt.Fprintf(m.events, "%d\n%s", len(text), text)
}

// linkEvents is the Inbox of one link.
type linkEvents chan error

func (e linkEvents) Up(msg.Link, msg.Node, string) { e <- nil }
func (e linkEvents) Deliver(msg.Envelope)          {}
func (e linkEvents) Down(_ msg.Link, cause error)  { e <- cause }

// send subscribes, makes the calls with pauses between them, and waits for the end of the link.
func (m *farMaster) send(t *testing.T, calls []msg.Message, pause func() time.Duration) {
	events := make(linkEvents, 2)
	port, err := (&mesosv1.Client{URL: "http://master", HTTP: m}).Open(t.Context(), "s", events)
	require.NoError(t, err)
	defer port.Close()
	l, err := port.Dial("master")
	require.NoError(t, err)
	require.NoError(t, <-events)
	require.NoError(t, port.Send(msg.Envelope{Link: l, Body: msg.Subscribe{Framework: msg.FrameworkInfo{Name: "f", User: "u"}}}))
	for _, c := range calls {
		if err := port.Send(msg.Envelope{Link: l, Body: c}); m.breaks == "" || !errors.Is(err, transport.ErrNoLink) {
			require.NoError(t, err)
		}
		time.Sleep(pause())
	}
	port.Hang(l)
	<-events
}

// testCall is a call, and what it is about.
type testCall struct {
	msg.Message
	kind               string
	task, agent, offer string
}

// randomCall returns a call that differs from all with another n.
func randomCall(r *rand.Rand, n int) testCall {
	task, agent, unique := fmt.Sprint("t", r.IntN(12)), fmt.Sprint("a", r.IntN(6)), fmt.Sprint("n", n)
	offers, refuse := []msg.OfferID{msg.OfferID(fmt.Sprint("o", r.IntN(30)))}, msg.Filters{Refuse: time.Duration(n+1) * time.Second}
	id, agentID := msg.TaskID(task), offer.AgentID(agent)
	switch x := r.IntN(40); {
	case x < 12:
		return testCall{msg.Acknowledge{Agent: agentID, Task: id, UUID: msg.UUID{1, byte(n)}}, "ack", task, "", ""}
	case x < 20:
		t := msg.TaskInfo{ID: id, Name: unique, Agent: agentID, Command: &msg.CommandInfo{Value: "true"}}
		return testCall{msg.Accept{Offers: offers, Operations: []msg.Operation{msg.Launch(t)}}, "answer", task, agent, string(offers[0])}
	case x < 24:
		return testCall{msg.Decline{Offers: offers, Filters: refuse}, "answer", "", "", string(offers[0])}
	case x < 30:
		return testCall{msg.Kill{Task: id, Agent: offer.AgentID(unique)}, "kill", task, "", ""}
	case x < 32:
		return testCall{msg.Reconcile{Tasks: []msg.TaskRef{{Task: id}, {Task: msg.TaskID(unique)}, {Task: id}}}, "reconcile", task, "", ""}
	case x < 35:
		return testCall{msg.ToExecutor{Executor: msg.ExecutorRef{Agent: agentID, Executor: "e"}, Data: []byte(unique)}, "message", "", agent, ""}
	case x < 39:
		roles := []role.Name{role.Name(unique)}
		reserve := msg.Operation{Do: msg.Change{Op: reservation.Reserve{Resources: resource.MustParse("cpus:1")}}}
		return testCall{[]msg.Message{msg.Suppress{Roles: roles}, msg.Revive{Roles: roles}, msg.SetHint{Role: roles[0]},
			msg.Accept{Offers: offers, Operations: []msg.Operation{reserve}, Filters: refuse}}[x-35], "switch", "", "", ""}
	}
	return testCall{msg.UpdateFramework{Framework: msg.FrameworkInfo{ID: "f", Name: unique, User: "u", Capabilities: msg.Capabilities{MultiRole: true}}}, "barrier", "", "", ""}
}

// mustPrecede reports whether the later call b must not overtake a.
func mustPrecede(a, b testCall) bool {
	same := func(x, y string) bool { return x != "" && x == y }
	are := func(x, y string) bool { return a.kind == x && b.kind == y || a.kind == y && b.kind == x }
	return same(a.task, b.task) || same(a.agent, b.agent) || same(a.offer, b.offer) || a.kind == "barrier" || b.kind == "barrier" ||
		are("switch", "switch") || are("switch", "answer") || are("kill", "message") || b.kind == "ack" && a.kind != "ack" && lasts(a.Message)
}

// lasts reports whether a call has an effect beyond offers.
func lasts(call msg.Message) bool {
	switch call.(type) {
	case msg.Decline, msg.Suppress, msg.Revive, msg.SetHint:
		return false
	}
	return true
}

func bodyOf(t *testing.T, call msg.Message) string {
	body, err := codec.EncodeCall(codec.JSON, "f", call)
	require.NoError(t, err)
	return string(body)
}

// With any delays, each call arrives once, and after those that must precede it. If one is lost, so are those that must follow it.
func TestCallsKeepTheOrdersThatMatter(t *testing.T) {
	overtaken := 0
	for seed := range long.Seeds(t, long.Or(t, 400, 30)) {
		synctest.Test(t, func(t *testing.T) {
			r, network := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
			m := &farMaster{delay: func() time.Duration { return time.Duration(network.ExpFloat64() * float64(10*time.Millisecond)) }}
			m.batches = seed%2 == 0
			var calls []testCall
			var plain []msg.Message
			for n := range 100 {
				calls = append(calls, randomCall(r, n))
			}
			calls = append(calls, testCall{Message: msg.Teardown{}, kind: "barrier"})
			for _, c := range calls {
				plain = append(plain, c.Message)
			}
			if seed%3 == 0 {
				m.breaks = bodyOf(t, plain[r.IntN(len(plain))])
			}
			m.send(t, plain, func() time.Duration { return time.Duration(r.IntN(1+int(seed%5))) * 3 * time.Millisecond })
			if m.breaks == "" {
				require.Len(t, m.arrived, len(calls), "seed %d", seed)
			}
			var places []int
			for _, b := range calls {
				place := slices.Index(m.arrived, bodyOf(t, b.Message))
				require.True(t, place >= 0 || m.breaks != "", "seed %d: %+v is lost", seed, b)
				for i, before := range places {
					if place >= 0 && (before < 0 || before > place) {
						overtaken++
						require.False(t, mustPrecede(calls[i], b), "seed %d: %+v overtook %+v", seed, b, calls[i])
					}
				}
				places = append(places, place)
			}
		})
	}
	require.Greater(t, overtaken, 1000, "other calls do not wait for each other")
}

func TestAcknowledgementIsNotQueuedTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &farMaster{delay: func() time.Duration { return 500 * time.Millisecond }}
		ack := msg.Acknowledge{Agent: "a", Task: "t", UUID: msg.UUID{1}}
		m.send(t, []msg.Message{ack, ack, ack, ack, ack}, func() time.Duration { return 400 * time.Millisecond })
		require.Len(t, m.arrived, 2, "the fourth comes after the answer to the first, which may have been lost behind the master")
	})
}

// Acknowledgements share requests if the master allows it. One that cannot be sent does not take the others with it.
func TestAcknowledgementsShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &farMaster{delay: func() time.Duration { return time.Second / 2 }, batches: true}
		acks := func(n int) (calls []msg.Message) {
			for i := range n {
				calls = append(calls, msg.Acknowledge{Agent: "a", Task: msg.TaskID(fmt.Sprint(i)), UUID: msg.UUID{1, byte(i), byte(i >> 8)}})
			}
			return calls
		}
		began := time.Now()
		m.send(t, acks(900), func() time.Duration { return time.Microsecond })
		require.Len(t, m.arrived, 900)
		require.Less(t, time.Since(began), 3*time.Second)
		m.arrived = nil
		m.send(t, slices.Insert(acks(9), 5, msg.Message(msg.Acknowledge{Task: "\xff", UUID: msg.UUID{2}})), func() time.Duration { return time.Microsecond })
		require.Len(t, m.arrived, 9)
	})
}

// killer kills many tasks at its start, and one more for the update of the task "cause".
type killer struct{ framework.NopScheduler }

func (killer) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	for n := range 320 {
		_ = d.Kill(msg.TaskID(fmt.Sprint(n)), "", msg.KillPolicy{})
	}
}

func (killer) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	if s.Task == "cause" {
		_ = d.Kill("effect", "", msg.KillPolicy{})
	}
}

// An acknowledgement passes the calls that were made before its update, but not those that the update caused.
func TestAcknowledgementWaitsOnlyForWhatItsUpdateCaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &farMaster{delay: func() time.Duration { return time.Second }, batches: true}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		go func() {
			for i, task := range []msg.TaskID{"plain", "cause"} {
				time.Sleep(3 * time.Second)
				m.mu.Lock()
				m.tell(msg.Update{Status: msg.TaskStatus{Task: task, Agent: "a", State: msg.TaskRunning, UUID: msg.UUID{1, byte(i)}}})
				m.mu.Unlock()
			}
		}()
		require.NoError(t, host.RunScheduler(ctx, &mesosv1.Client{URL: "http://master", HTTP: m}, msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"r"}}, killer{}))
		place := func(task string) int {
			return slices.IndexFunc(m.arrived, func(body string) bool { return strings.Contains(body, task) })
		}
		require.Len(t, m.arrived, 323)
		require.Less(t, place("plain"), 160)
		require.Less(t, place("effect"), place("cause"))
	})
}

// A server closes idle connections. In the worst case it does so just when a call arrives.
func TestCallsAvoidConnectionsThatWereIdleForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &farMaster{delay: func() time.Duration { return time.Millisecond }}
		calls := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			here, there := net.Pipe()
			go func() {
				defer there.Close()
				for in, last := bufio.NewReader(there), time.Now(); ; last = time.Now() {
					r, err := http.ReadRequest(in)
					if err != nil || time.Since(last) >= 10*time.Second {
						return
					}
					answer, _ := m.Do(r)
					answer.ProtoMajor, answer.ProtoMinor = 1, 1
					_ = answer.Write(there)
				}
			}()
			return here, nil
		}}
		defer calls.CloseIdleConnections()
		s, err := (&mesosv1.Client{URL: "http://master", HTTP: callsApart{m, &http.Client{Transport: calls}}}).Subscribe(t.Context(), msg.Subscribe{})
		require.NoError(t, err)
		defer s.Close()
		for range 20 {
			require.NoError(t, s.Call(t.Context(), msg.Revive{}))
			time.Sleep(10 * time.Second)
		}
		require.Len(t, m.arrived, 20)
	})
}

// callsApart sends the calls of a subscription with another Doer than the subscription.
type callsApart struct{ subscription, calls mesosv1.Doer }

func (d callsApart) Do(r *http.Request) (*http.Response, error) {
	if r.Header.Get("Mesos-Stream-Id") == "" {
		return d.subscription.Do(r)
	}
	return d.calls.Do(r)
}

// busyScheduler is slower than the network.
type busyScheduler struct {
	framework.NopScheduler
	registered chan bool
	updates    int
	lost       bool
}

func (s *busyScheduler) Registered(framework.Driver, offer.FrameworkID, msg.MasterInfo) {
	s.registered <- true
}

func (s *busyScheduler) Disconnected(d framework.Driver) { s.lost = true; d.Abort() }

func (s *busyScheduler) StatusUpdate(framework.Driver, msg.TaskStatus) {
	time.Sleep(10 * time.Microsecond)
	s.updates++
}

// More updates come at once than a host keeps, and their acknowledgements take long.
func TestFarSchedulerSurvivesABurst(t *testing.T) {
	long.Only(t, "sends thousands of updates")
	synctest.Test(t, func(t *testing.T) {
		const updates, trip = host.DefaultInbound + 2000, 100 * time.Millisecond
		m, s := &farMaster{delay: func() time.Duration { return trip / 2 }}, &busyScheduler{registered: make(chan bool, 1)}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() {
			ended <- host.RunScheduler(ctx, &mesosv1.Client{URL: "http://master", HTTP: m}, msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"r"}}, s)
		}()
		<-s.registered
		for n := range updates {
			m.tell(msg.Update{Status: msg.TaskStatus{Task: msg.TaskID(fmt.Sprint(n)), Agent: "a", State: msg.TaskRunning, UUID: msg.UUID{1, byte(n), byte(n >> 8)}}})
		}
		time.Sleep((updates/32 + 2) * trip)
		cancel()
		require.NoError(t, <-ended)
		require.False(t, s.lost)
		require.Equal(t, []int{updates, updates, 32}, []int{s.updates, len(m.arrived), m.widest})
	})
}
