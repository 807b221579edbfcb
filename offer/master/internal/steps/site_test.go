package steps_test

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// A site hosts one master in virtual time, and times its steps. The agents, the schedulers and the store answer at once.
type site struct {
	tb     testing.TB
	clock  func() time.Duration // for the length of steps
	config master.Config

	master *master.Machine
	store  *registry.Memory
	disk   diskState
	now    offer.Time
	inbox  []msg.Input
	peers  map[msg.Link]func(msg.Message)
	serial uint64

	agents     []*agent
	teams      []*scheduler
	schedulers []*scheduler // the teams and all others

	scene   string
	outputs map[string]bool // the types of the messages and events of this scene
	rows    table
}

type diskState int

const (
	diskWorks diskState = iota
	diskIsFull
	diskHangs
)

func newEmptySite(tb testing.TB, config master.Config, clock func() time.Duration) *site {
	return &site{tb: tb, clock: clock, config: config, store: registry.NewMemory(), now: offer.Time(time.Hour)}
}

func newSite(tb testing.TB, agents int, clock func() time.Duration) *site {
	s := newEmptySite(tb, masterConfig(tb), clock)
	for i := range agents {
		s.agents = append(s.agents, newAgent(s, i, agents/2))
	}
	for i := range agents / 2 {
		s.teams = append(s.teams, s.addScheduler(fmt.Sprint("team-", i), teamRole(i)))
	}
	return s
}

func (s *site) play(sc scene) {
	s.scene = sc.name
	s.outputs = map[string]bool{}

	sc.play(s)
	s.pass(0)

	if sc.causes != nil {
		require.True(s.tb, s.outputs[typeName(sc.causes)], "the scene %q has caused no %T, but only %v", sc.name, sc.causes, s.outputs)
	}
}

func (s *site) nextSerial() uint64 {
	s.serial++
	return s.serial
}

func (s *site) nextUUID() (id msg.UUID) {
	copy(id[:], fmt.Sprint(s.nextSerial()))
	return id
}

// elect replaces the master. The links of the former one are lost.
func (s *site) elect() {
	cfg := s.config
	cfg.Entropy = s.nextUUID()

	var err error
	s.master, err = master.New(cfg)
	require.NoError(s.tb, err)

	s.peers = map[msg.Link]func(msg.Message){}
	s.inbox = []msg.Input{registry.Load(s.tb.Context(), s.store)}
	s.pass(0)
}

func (s *site) connect(name string, receive func(msg.Message)) msg.Link {
	link := msg.Link(s.nextSerial())
	s.peers[link] = receive
	s.input(msg.LinkUp{Link: link, Peer: msg.Node(name), Principal: name})
	return link
}

func (s *site) disconnect(link msg.Link) {
	if s.peers[link] != nil {
		delete(s.peers, link)
		s.input(msg.LinkDown{Link: link})
	}
}

func (s *site) send(link msg.Link, body msg.Message) {
	if s.peers[link] != nil {
		s.input(msg.Envelope{Link: link, Body: body})
	}
}

func (s *site) input(in msg.Input) { s.inbox = append(s.inbox, in) }

// call asks for drafts, as a live host does. Nobody finishes them, because that would not delay the master.
func (s *site) call(calls ...msg.OperatorCall) {
	for _, c := range calls {
		s.input(msg.Operate{Seq: s.nextSerial(), Principal: "admin", Call: c, Draft: true})
		s.pass(0)
	}
}

// pass handles all inputs and timers of the next d.
func (s *site) pass(d time.Duration) {
	end := s.now.Add(d)
	for {
		for len(s.inbox) > 0 {
			in := s.inbox[0]
			s.inbox = s.inbox[1:]
			s.step(in)
		}

		at, isSet := s.master.NextDeadline()
		if !isSet || at > end {
			s.now = end
			return
		}
		s.now = max(s.now, at)
		s.input(msg.Tick{})
	}
}

// step fails if the master refuses an input, because a refusal would be fast.
func (s *site) step(in msg.Input) {
	var ready master.Ready
	cyclesBefore := s.master.AllocationRuns()

	began := s.clock()
	err := s.master.Step(s.now, in)
	s.master.Ready(&ready)
	s.master.NextDeadline()
	took := s.clock() - began

	name := s.rowOf(in, s.master.AllocationRuns() > cyclesBefore)
	s.rows.add(name, took)

	if ready.Resign != nil {
		s.inbox = nil
		return
	}

	if err != nil {
		s.tb.Fatalf("%+v: %v", name, err)
	}
	for _, answer := range ready.Answers {
		require.NoError(s.tb, answer.Err, "%+v", name)
	}
	s.carryOut(&ready)
}

func (s *site) rowOf(in msg.Input, ranCycle bool) rowName {
	input := typeName(in)
	switch in := in.(type) {
	case msg.Envelope:
		input = typeName(in.Body)
	case msg.Operate:
		input = typeName(in.Call)
	}

	if ranCycle {
		input += " with a cycle"
	}
	return rowName{s.scene, input}
}

func (s *site) carryOut(ready *master.Ready) {
	for _, e := range ready.Sends {
		s.outputs[typeName(e.Body)] = true
		if receive := s.peers[e.Link]; receive != nil {
			receive(e.Body)
		}
	}
	for _, event := range ready.Events {
		s.outputs[typeName(event)] = true
	}

	for _, link := range ready.Closes {
		s.disconnect(link)
	}
	for _, c := range ready.Commits {
		s.commit(c)
	}
}

func (s *site) commit(c registry.Commit) {
	switch s.disk {
	case diskWorks:
		s.input(c.Answer(s.store.Commit(s.tb.Context(), c.At, c.Ops)))
	case diskIsFull:
		s.input(msg.Committed{Seq: c.Seq, Revision: uint64(c.At), Err: errors.New("the disk is full"), Intact: true})
	case diskHangs:
	}
}

func typeName(value any) string { return reflect.TypeOf(value).Name() }
