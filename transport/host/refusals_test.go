package host_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// strictSite is a master and an agent with small bounds, and one task. The test plays their peers, so no driver checks its calls.
type strictSite struct {
	t     *testing.T
	ctx   context.Context
	net   transport.Transport
	nodes sync.WaitGroup
	mu    sync.Mutex
	log   bytes.Buffer

	scheduler, executor *barePeer
	offer               msg.Offer // open
}

func (s *strictSite) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(line)
}

func (s *strictSite) logged() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.String()
}

func (s *strictSite) logger() host.Option {
	return host.WithLogger(slog.New(slog.NewTextHandler(s, nil)))
}

// barePeer is one end of a link.
type barePeer struct {
	port transport.Port
	link msg.Link
	got  chan msg.Message
}

func (*barePeer) Up(msg.Link, msg.Node, string) {}
func (*barePeer) Down(msg.Link, error)          {}
func (p *barePeer) Deliver(e msg.Envelope)      { p.got <- e.Body }

func (p *barePeer) say(calls ...msg.Message) *barePeer {
	for _, call := range calls {
		_ = p.port.Send(msg.Envelope{Link: p.link, Body: call})
	}
	time.Sleep(100 * time.Millisecond)
	return p
}

func (p *barePeer) answers() (text string) {
	for len(p.got) > 0 {
		text += fmt.Sprintf("%T%+[1]v\n", <-p.got)
	}
	return text
}

func (s *strictSite) dial(from, to msg.Node) *barePeer {
	p := &barePeer{got: make(chan msg.Message, 100)}
	var err error
	p.port, err = s.net.Open(s.ctx, from, p)
	require.NoError(s.t, err)
	s.t.Cleanup(func() { p.port.Close() })
	p.link, err = p.port.Dial(to)
	require.NoError(s.t, err)
	return p.say()
}

func (s *strictSite) newcomer() *barePeer { return s.dial("newcomer", "master") }

func (s *strictSite) otherAgent() *barePeer {
	return s.newcomer().say(msg.RegisterAgent{Info: msg.AgentInfo{Hostname: "other"}})
}

func (s *strictSite) nextOffer() {
	for len(s.scheduler.got) > 0 {
		if o, ok := (<-s.scheduler.got).(msg.Offers); ok {
			s.offer = o.Offers[0]
		}
	}
}

func (s *strictSite) accept(op msg.Operation) *barePeer {
	return s.scheduler.say(msg.Accept{Offers: []msg.OfferID{s.offer.ID}, Operations: []msg.Operation{op}})
}

func (s *strictSite) launch(id msg.TaskID, needs string) *barePeer {
	task := msg.TaskInfo{ID: id, Name: "task", Agent: s.offer.Agent, Resources: resource.MustParse(needs), Executor: &msg.ExecutorInfo{ID: "e"}}
	return s.accept(msg.Operation{Do: msg.LaunchTasks{Tasks: []msg.TaskInfo{task}}})
}

// absentExecutors starts nothing, because the test plays the executor.
type absentExecutors map[msg.ContainerID]func(host.Exit)

func (l absentExecutors) Start(s agent.Start, exited func(host.Exit)) error {
	l[s.Container] = exited
	return nil
}
func (l absentExecutors) Stop(c msg.ContainerID) { l[c](host.Exit{}) }
func (absentExecutors) Close() error             { return nil }

func withRoles(id offer.FrameworkID, roles ...role.Name) msg.FrameworkInfo {
	return msg.FrameworkInfo{ID: id, Name: "f", Roles: roles}
}

// onStrictSite runs a test, and checks that master and agent outlast it.
func onStrictSite(t *testing.T, test func(*strictSite)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		s := &strictSite{t: t, ctx: ctx, net: inproc.NewLive(inproc.Config{})}
		defer s.nodes.Wait()
		defer stop()
		ended := func(err error) {
			if ctx.Err() == nil {
				t.Errorf("a node has ended: %v", err)
			}
		}
		s.nodes.Go(func() {
			ended(host.RunMaster(ctx, s.net, master.Config{
				Bounds: master.Bounds{Links: 4, Agents: 2, MessageData: 8, Names: role.Bounds{Roles: 2}},
				Authorize: func(r master.Request) error {
					if strings.Contains(fmt.Sprint(r), "secret") {
						return errors.New("that is forbidden")
					}
					return nil
				}}, s.logger()))
		})
		synctest.Wait()
		s.nodes.Go(func() {
			ended(host.RunAgent(ctx, s.net, agent.Config{Info: msg.AgentInfo{Hostname: "agent", Resources: resource.MustParse("cpus:4;mem:1024")},
				Bounds: agent.Bounds{Links: 2, Tasks: 1, UpdatesPerTask: 1, DataBytes: 4}}, nil, s.logger(), host.WithLauncher(absentExecutors{})))
		})
		time.Sleep(2 * time.Second)
		s.scheduler = s.dial("scheduler", "master").say(msg.Subscribe{Framework: withRoles("", "web")})
		s.nextOffer()
		s.launch("t", "cpus:1;mem:32").say(msg.Revive{})
		s.nextOffer()
		s.executor = s.dial("executor", "agent").say(msg.SubscribeExecutor{Framework: s.offer.Framework, Executor: "e"})
		require.Contains(t, s.executor.answers(), "LaunchOnExecutor")
		require.Empty(t, s.logged())
		test(s)
	})
}

func TestNothingIsRefusedInSilence(t *testing.T) {
	type site = *strictSite
	type call = func(site) *barePeer
	says := func(who call) func(...msg.Message) call {
		return func(m ...msg.Message) call { return func(s site) *barePeer { return who(s).say(m...) } }
	}
	scheduler, executor := says(func(s site) *barePeer { return s.scheduler }), says(func(s site) *barePeer { return s.executor })
	newcomer, otherAgent := says(site.newcomer), says(site.otherAgent)
	stranger := says(func(s site) *barePeer { return s.dial("stranger", "agent") })
	update := func(roles ...role.Name) call {
		return func(s site) *barePeer {
			return s.scheduler.say(msg.UpdateFramework{Framework: withRoles(s.offer.Framework, roles...)})
		}
	}
	message := func(to msg.ExecutorID, bytes int) call {
		return func(s site) *barePeer {
			return s.scheduler.say(msg.ToExecutor{Executor: msg.ExecutorRef{Agent: s.offer.Agent, Executor: to}, Data: make([]byte, bytes)})
		}
	}
	reserve := func(id msg.OperationID) call {
		return func(s site) *barePeer {
			return s.accept(msg.Operation{ID: id, Do: msg.Change{Op: reservation.Reserve{Resources: resource.MustParse("cpus:1")}}})
		}
	}
	links := func(to msg.Node) call {
		return func(s site) *barePeer { s.dial("a", to); s.dial("b", to); return s.dial("c", to) }
	}
	status := func(task msg.TaskID, state msg.TaskState, uuid byte, data string) msg.ExecutorUpdate {
		return msg.ExecutorUpdate{Status: msg.TaskStatus{Task: task, State: state, UUID: msg.UUID{uuid}, Data: []byte(data)}}
	}
	elsewhere := msg.ExecutorRef{Agent: "nowhere", Executor: "e"}
	for name, c := range map[string]struct {
		call           call
		answer, logged string // patterns
	}{
		"a link too many":              {links("master"), "", "Bounds.Links.*from=c"},
		"a call before Subscribe":      {newcomer(msg.Teardown{}), "", "subscribe first.*from=newcomer"},
		"a call before RegisterAgent":  {newcomer(msg.Pong{}), "", "register first"},
		"a message for another node":   {scheduler(msg.Ping{}), "", "takes no msg.Ping"},
		"Subscribe, forbidden":         {newcomer(msg.Subscribe{Framework: withRoles("", "secret")}), "Error.*forbidden", ""},
		"Subscribe, invalid":           {newcomer(msg.Subscribe{Framework: withRoles("", "a b")}), "Error.*a b", ""},
		"Subscribe, on a used link":    {otherAgent(msg.Subscribe{}), "", "link of its own"},
		"UpdateFramework, forbidden":   {update("secret"), "", "UpdateFramework.*forbidden"},
		"UpdateFramework, a role more": {update("a", "b", "c"), "", "UpdateFramework.*roles"},
		"Accept, too large a task":     {func(s site) *barePeer { return s.launch("u", "cpus:9;mem:32") }, "TASK_ERROR", ""},
		"Accept, an unknown offer":     {func(s site) *barePeer { s.offer.ID = "x"; return s.launch("u", "cpus:1") }, "INVALID_OFFERS", ""},
		"Accept, an operation with id": {reserve("r"), "UpdateOperation.*ERROR", ""},
		"Accept, an operation without": {reserve(""), "", "what=operation"},
		"Revive":                       {scheduler(msg.Revive{Roles: []role.Name{"alien"}}), "", "Revive.*alien"},
		"Suppress":                     {scheduler(msg.Suppress{Roles: []role.Name{"alien"}}), "", "Suppress.*alien"},
		"SetHint":                      {scheduler(msg.SetHint{Role: "alien"}), "", "SetHint.*alien"},
		"Kill, an unknown task":        {scheduler(msg.Kill{Task: "x"}), "TASK_LOST", ""},
		"Kill, on the wrong agent":     {scheduler(msg.Kill{Task: "t", Agent: "nowhere"}), "", "but it runs on"},
		"Kill, a negative grace":       {scheduler(msg.Kill{Task: "t", Policy: msg.KillPolicy{Grace: -1}}), "", "negative"},
		"ShutdownExecutor":             {scheduler(msg.ShutdownExecutor{Executor: elsewhere}), "", "executor, but agent.*nowhere"},
		"ToExecutor, an unknown agent": {scheduler(msg.ToExecutor{Executor: elsewhere}), "", "executor, but agent.*nowhere"},
		"ToExecutor, too large":        {message("e", 9), "", "master: too large"},
		"Acknowledge":                  {scheduler(msg.Acknowledge{Task: "t"}), "", "without a uuid"},
		"AcknowledgeOperation":         {scheduler(msg.AcknowledgeOperation{Operation: "o"}), "", "without a uuid"},
		"Reconcile":                    {scheduler(msg.Reconcile{Tasks: []msg.TaskRef{{}}}), "", "Reconcile.*task"},
		"ReconcileOperations":          {scheduler(msg.ReconcileOperations{Operations: []msg.OperationRef{{}}}), "", "ReconcileOperations"},
		"RegisterAgent, invalid":       {newcomer(msg.RegisterAgent{Info: msg.AgentInfo{ID: "x", Hostname: "x"}}), "", "RegisterAgent with id"},
		"ReregisterAgent, forbidden":   {newcomer(msg.ReregisterAgent{Info: msg.AgentInfo{ID: "secret", Hostname: "x"}}), "Error.*forbidden", "forbidden"},
		"UnregisterAgent":              {otherAgent(msg.UnregisterAgent{Agent: "x"}), "", "says goodbye as"},
		"OperationUpdate":              {otherAgent(msg.OperationUpdate{}), "", "not under way"},
		"FromExecutor":                 {otherAgent(msg.FromExecutor{Data: make([]byte, 9)}), "", "FromExecutor.*too large"},
		"StatusUpdate":                 {func(s site) *barePeer { return s.otherAgent().say(msg.StatusUpdate{Framework: s.offer.Framework}) }, "", "StatusUpdate"},
		"RegisterAgent, one too many": {func(s site) *barePeer {
			s.otherAgent()
			return s.dial("third", "master").say(msg.RegisterAgent{Info: msg.AgentInfo{Hostname: "third"}})
		}, "", "Bounds.Agents"},

		"agent: a link too many":        {links("agent"), "", "agent=agent.*Bounds.Links"},
		"agent: a task too many":        {func(s site) *barePeer { return s.launch("u", "cpus:1;mem:32") }, "TASK_LOST.*1 are allowed", ""},
		"agent: a large message":        {message("e", 5), "", "agent=agent.*4 are allowed"},
		"agent: a message for nobody":   {message("x", 1), "", "cannot reach executor"},
		"agent: an unknown executor":    {stranger(msg.SubscribeExecutor{Executor: "x"}), "ExecutorShutdown", ""},
		"agent: no subscription":        {stranger(msg.ExecutorMessage{}), "", "has not subscribed"},
		"agent: a second subscription":  {executor(msg.SubscribeExecutor{}), "", "subscribed already"},
		"agent: a large answer":         {executor(msg.ExecutorMessage{Data: make([]byte, 5)}), "", "4 are allowed.*from=executor"},
		"agent: an update of no task":   {executor(status("x", msg.TaskRunning, 1, "")), "", "TASK_RUNNING of x"},
		"agent: an update without uuid": {executor(status("t", msg.TaskRunning, 0, "")), "", "has no uuid"},
		"agent: a large update":         {executor(status("t", msg.TaskRunning, 1, "large")), "", "5 bytes of data"},
		"agent: an update too many":     {executor(status("t", msg.TaskRunning, 1, ""), status("t", msg.TaskRunning, 2, "")), "", "Bounds.UpdatesPerTask"},
		"agent: a large result": {func(s site) *barePeer {
			s.executor.say(status("t", msg.TaskFinished, 1, "large"))
			return s.scheduler
		}, "TASK_FAILED.*Bounds.DataBytes", ""},
		"agent: a bad update at a return": {func(s site) *barePeer {
			return stranger(msg.SubscribeExecutor{Framework: s.offer.Framework, Executor: "e", Updates: []msg.TaskStatus{{Task: "t"}}})(s)
		}, "", "has no uuid"},
	} {
		t.Run(name, func(t *testing.T) {
			onStrictSite(t, func(s site) {
				require.Regexp(s.t, c.answer, c.call(s).answers())
				require.Regexp(s.t, c.logged, s.logged())
				require.Contains(s.t, s.scheduler.say(msg.Reconcile{}).answers(), "RECONCILIATION", "the framework goes on")
			})
		})
	}
}

func TestRefusalsAreLoggedAtABoundedRate(t *testing.T) {
	onStrictSite(t, func(s *strictSite) {
		for i := range 100 {
			s.scheduler.say(msg.Revive{Roles: []role.Name{role.Name(fmt.Sprint("r", i))}}, msg.Ping{})
		}
		require.Equal(s.t, 10, strings.Count(s.logged(), "what=Revive"))
		require.Equal(s.t, 1, strings.Count(s.logged(), "what=Ping"))
		time.Sleep(time.Minute)
		s.scheduler.say(msg.Ping{})
		require.Contains(s.t, s.logged(), "omitted_before=99")
	})
}

func TestRefusedAgentLogsWhyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), 5*time.Minute)
		defer stop()
		s := &strictSite{net: inproc.NewLive(inproc.Config{})}
		cfg := master.Config{Authorize: func(master.Request) error { return errors.New("not on the list") }}
		s.nodes.Go(func() { _ = host.RunMaster(ctx, s.net, cfg, host.WithLogger(slog.New(slog.DiscardHandler))) })
		require.NoError(t, host.RunAgent(ctx, s.net, agent.Config{Info: msg.AgentInfo{Hostname: "a"}}, nil, s.logger()))
		s.nodes.Wait()
		require.Equal(t, 1, strings.Count(s.logged(), "not on the list"))
	})
}
