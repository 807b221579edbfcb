package odd_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

func TestOddCallsOverHTTP(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { rapid.SyncTest(t, playOverHTTP) })
}

func playOverHTTP(t *rapid.T) {
	h := newHTTPHistory(t)
	h.play(40, h.settle, []action{
		{14, func() { h.anyScheduler().answerOffers() }},
		{5, func() { h.anyScheduler().setHint(agentsIn(h.state())) }},
		{1, func() { h.anyScheduler().killTask() }},
		{9, func() { h.operate(h.change(h.state(), goTime())) }},
		{2, h.askQuestions},
		{3, func() { h.server.Do(h.finishTask) }},
		{3, func() { h.server.Advance(h.shortPause()) }},
		{1, func() { h.server.Do(h.restartAgent) }},
		{1, func() { h.server.Do(h.failOver) }},
	})
}

type httpHistory struct {
	cluster
	server     *mesosv1test.Cluster
	client     *mesosv1.Client
	proxy      *proxy
	schedulers []*httpScheduler
}

func newHTTPHistory(t *rapid.T) *httpHistory {
	h := &httpHistory{cluster: newCluster(newHistory(t))}
	h.server = mesosv1test.New(t, h.options...)
	h.server.Do(h.limitSteps)
	h.proxy = &proxy{next: h.server.Client()}
	h.client = &mesosv1.Client{URL: h.server.URL(), HTTP: h.proxy, Protobuf: h.oneIn(3)}

	for _, r := range h.roles[:2] {
		s := &httpScheduler{scheduler: newScheduler(h.history, r)}
		s.hint = h.hint(agentsIn(h.state()))
		s.send = func(call msg.Message) { h.call(s, call) }
		h.log("hint", r, s.hint)
		h.schedulers = append(h.schedulers, s)
	}
	return h
}

func (h *httpHistory) anyScheduler() *httpScheduler { return pick(h.dice, h.schedulers...) }

func (h *httpHistory) state() (state master.Snapshot) {
	h.server.Do(func(o *offertest.Cluster) { state = o.Snapshot().Master })
	return state
}

// settle passes the events to the schedulers, and subscribes those without a subscription.
func (h *httpHistory) settle() {
	h.server.Advance(200 * time.Millisecond)

	for _, s := range h.schedulers {
		events, end := s.inbox.take()
		for _, e := range events {
			s.receive(e)
		}

		if end != nil {
			h.check(end)
			s.stream = nil
		}
		if s.stream == nil {
			h.subscribe(s)
		}
	}
}

func (h *httpHistory) subscribe(s *httpScheduler) {
	h.log("subscribe", s.info)
	stream, err := h.client.Subscribe(h.t.Context(), s.subscription())
	if !h.check(err) {
		s.info.ID = "" // it may have been torn down
		return
	}

	s.stream = stream
	go s.inbox.fill(stream)
	s.receive(stream.Subscribed)
}

func (h *httpHistory) call(s *httpScheduler, call msg.Message) {
	if s.stream == nil {
		return
	}

	if _, isHint := call.(msg.SetHint); !isHint { // the counts of some hints must stay small; see avoidSlowShapes
		defer h.distort()()
	}
	h.log("call", s.info.Name, reflect.TypeOf(call), call)
	h.check(s.stream.Call(h.t.Context(), call))
}

func (h *httpHistory) operate(call msg.OperatorCall) {
	defer h.distort()()
	h.log("operator", reflect.TypeOf(call), call)
	_, err := h.client.Ask(h.t.Context(), call)
	h.check(err)
}

func (h *httpHistory) askQuestions() {
	for _, call := range h.questions(h.state()) {
		h.operate(call)
	}
}

// distort may let the proxy replace a number in the next request, until the result is called.
func (h *httpHistory) distort() (stop func()) {
	if h.isOdd() && !h.client.Protobuf {
		h.proxy.nth = h.IntN(100)
		h.proxy.number = pick(h.dice, "0", "-0", "1e-320", "0.0004", "9007199254740993", "9223372036854775807", "18446744073709551615", "1e308")
		h.log("in the next call, replace the number", h.proxy.nth, h.proxy.number)
	}
	return func() { h.proxy.number = "" }
}

// check is like accepted. It also fails if the server has failed, or has sent what the client cannot read.
func (h *httpHistory) check(err error) bool {
	h.t.Helper()
	h.must(h.proxy.failure)
	if errors.Is(err, mesosv1.ErrMalformed) {
		h.t.Fatal(err)
	}
	return h.accepted(err)
}

type httpScheduler struct {
	*scheduler
	stream *mesosv1.Stream // nil: it is not subscribed
	inbox  inbox
}

// An inbox hands the events of a stream to the test's goroutine.
type inbox struct {
	mu     sync.Mutex
	events []msg.Message
	end    error
}

func (b *inbox) fill(stream *mesosv1.Stream) {
	for {
		event, err := stream.Next()

		b.mu.Lock()
		b.events = append(b.events, event)
		b.end = err
		b.mu.Unlock()

		if err != nil {
			return
		}
	}
}

func (b *inbox) take() (events []msg.Message, end error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	events, end = b.events, b.end
	b.events, b.end = nil, nil
	return events, end
}

// A proxy puts numbers into requests that the Go client never sends. It also notices a handler's panic, which net/http hides by closing the
// connection.
type proxy struct {
	next    mesosv1.Doer
	number  string // replaces the nth number of a request, unless it is ""
	nth     int
	failure error // of the last request
}

var jsonNumber = regexp.MustCompile(`":(-?[0-9][0-9.e+-]*)`)

func (p *proxy) Do(request *http.Request) (*http.Response, error) {
	if p.number != "" && request.Body != nil {
		request = p.withNumber(request)
	}

	response, err := p.next.Do(request)
	p.failure = nil // the client repeats a request if it has closed an idle connection itself
	switch {
	case err != nil && request.Context().Err() == nil:
		p.failure = err
	case err == nil && response.StatusCode == http.StatusInternalServerError:
		p.failure = errors.New(response.Status)
	}
	return response, err
}

func (p *proxy) withNumber(request *http.Request) *http.Request {
	body, _ := io.ReadAll(request.Body) // it is in memory
	if found := jsonNumber.FindAllSubmatchIndex(body, -1); len(found) > 0 {
		at := found[p.nth%len(found)]
		body = slices.Replace(body, at[2], at[3], []byte(p.number)...)
	}

	changed := request.Clone(request.Context())
	changed.Body = io.NopCloser(bytes.NewReader(body))
	changed.ContentLength = int64(len(body))
	changed.GetBody = nil
	return changed
}
