package odd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// The master's peers are scripted here, so that agents can report odd values, too. TestOddCallsOverHTTP has real agents.
func TestOddMaster(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newMasterHistory(t)
		h.play(80, h.settle, []action{
			{14, func() { h.anyScheduler().answerOffers() }},
			{5, func() { h.anyScheduler().setHint(agentsIn(h.master.Snapshot())) }},
			{1, func() { h.anyScheduler().killTask() }},
			{1, func() { h.subscribe(h.anyScheduler()) }},
			{3, func() { h.anyAgent().endTask() }},
			{2, func() { h.register(h.anyAgent()) }},
			{1, func() { h.anyAgent().estimateRevocable() }},
			{1, h.addAgent},
			{9, func() { h.operate(h.change(h.master.Snapshot(), h.now)) }},
			{3, h.askQuestions},
			{4, func() { h.now = h.now.Add(min(h.pause(), 10*time.Minute)) }},
			{1, h.failOver},
		})
	})
}

type masterHistory struct {
	*history
	cfg    master.Config
	store  *registry.Memory
	master *master.Machine
	now    offer.Time
	inbox  []msg.Input

	links      map[msg.Link]peer
	lastLink   msg.Link
	agents     []*agent
	schedulers []*scheduler
}

type peer interface {
	node() msg.Node
	receive(msg.Message)
}

func newMasterHistory(t *rapid.T) *masterHistory {
	h := &masterHistory{history: newHistory(t), store: registry.NewMemory()}
	h.now = h.origin()
	h.cfg = master.Config{Allocator: h.allocatorConfig(), MaxPings: 1000} // time leaps, and agents must not time out for that
	h.startMaster()

	for range 1 + h.IntN(4) {
		h.addAgent()
	}
	h.settle()

	for _, r := range h.roles {
		s := newScheduler(h.history, r)
		s.hint = h.hint(agentsIn(h.master.Snapshot()))
		h.log("hint", r, s.hint)
		h.schedulers = append(h.schedulers, s)
		h.subscribe(s)
	}
	return h
}

func (h *masterHistory) anyScheduler() *scheduler { return pick(h.dice, h.schedulers...) }
func (h *masterHistory) anyAgent() *agent         { return pick(h.dice, h.agents...) }

func (h *masterHistory) startMaster() {
	h.cfg.Entropy[0]++
	h.log("start master", h.now, h.cfg.Allocator)
	m, err := master.New(h.cfg)
	h.must(err)

	h.master = m
	h.links = map[msg.Link]peer{}
	h.inbox = []msg.Input{registry.Load(context.Background(), h.store)}
	h.settle()
}

// failOver replaces the master. Most peers return at once, and the others in later steps.
func (h *masterHistory) failOver() {
	h.startMaster()

	if h.oneIn(2) {
		use := []offer.PastUse{{Role: h.role(), Share: h.share()}}
		h.inbox = append(h.inbox, msg.RestorePastUse{Use: use, Age: h.duration(time.Minute)})
	}
	for _, i := range h.Perm(len(h.agents) + len(h.schedulers)) {
		switch {
		case h.oneIn(6):
		case i < len(h.agents):
			h.register(h.agents[i])
		default:
			h.subscribe(h.schedulers[i-len(h.agents)])
		}
	}
}

// connect gives a peer a new link in place of its old one. It returns the function that sends on that link while it is up.
func (h *masterHistory) connect(p peer) (send func(msg.Message)) {
	for link, other := range h.links { // at most one matches
		if other == p {
			h.disconnect(link)
		}
	}

	h.lastLink++
	link := h.lastLink
	h.links[link] = p
	h.inbox = append(h.inbox, msg.LinkUp{Link: link, Peer: p.node()})

	return func(body msg.Message) {
		if h.links[link] != nil {
			h.inbox = append(h.inbox, msg.Envelope{Link: link, Body: body})
		}
	}
}

func (h *masterHistory) disconnect(link msg.Link) {
	delete(h.links, link)
	h.inbox = append(h.inbox, msg.LinkDown{Link: link})
}

func (h *masterHistory) subscribe(s *scheduler) {
	s.send = h.connect(s)
	s.send(s.subscription())
}

func (h *masterHistory) addAgent() {
	a := newAgent(h.history, fmt.Sprint("node-", len(h.agents)))
	h.agents = append(h.agents, a)
	h.register(a)
}

func (h *masterHistory) register(a *agent) {
	a.send = h.connect(a)
	a.send(a.registration())
}

func (h *masterHistory) operate(call msg.OperatorCall) {
	h.inbox = append(h.inbox, msg.Operate{Seq: 1, Call: call})
}

func (h *masterHistory) askQuestions() {
	for _, call := range h.questions(h.master.Snapshot()) {
		h.operate(call)
	}
	h.master.OversizedTasks()
}

func (h *masterHistory) settle() {
	h.now = h.now.Add(20 * time.Millisecond)
	h.log("time", h.now)
	h.followDeadlines(&h.now, h.poll, h.nextDeadline)
	h.must(h.master.Check())
}

func (h *masterHistory) nextDeadline() (offer.Time, bool) {
	if len(h.inbox) > 0 {
		return h.now, true
	}
	return h.master.NextDeadline()
}

// poll gives the master the inputs that wait. The reactions to them wait for the next poll.
func (h *masterHistory) poll() {
	inputs := append(h.inbox, msg.Tick{})
	h.inbox = nil

	for _, in := range inputs {
		h.logInput(in)
		h.accepted(h.master.Step(h.now, in))

		var ready master.Ready
		h.master.Ready(&ready)
		h.carryOut(ready)
	}
}

func (h *masterHistory) logInput(in msg.Input) {
	switch in := in.(type) {
	case msg.Tick:
	case msg.Envelope:
		h.log("link", in.Link, reflect.TypeOf(in.Body), in.Body)
	case msg.Operate:
		h.log("operator", reflect.TypeOf(in.Call), in.Call)
	default:
		h.log("input", reflect.TypeOf(in), in)
	}
}

func (h *masterHistory) carryOut(ready master.Ready) {
	h.must(ready.Resign)

	for _, answer := range ready.Answers {
		h.accepted(answer.Err)
		_, err := json.Marshal(answer.Result) // it fails for NaN and infinity
		h.must(err)
	}
	for _, e := range ready.Sends {
		if p := h.links[e.Link]; p != nil {
			p.receive(e.Body)
		}
	}
	for _, link := range ready.Closes {
		if h.links[link] != nil {
			h.disconnect(link)
		}
	}
	for _, c := range ready.Commits {
		h.inbox = append(h.inbox, c.Answer(h.store.Commit(context.Background(), c.At, c.Ops)))
	}
}
