package offertest

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/internal/test/pace"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// This file has what mesosv1test needs to serve a cluster as Mesos would. Frameworks read a field without a check if Mesos always sets it.

func init() {
	pace.WithMesosFields = func(version string) any { return Option(func(c *config) { c.mesosVersion = version }) }
	pace.AddressOf = func(c any, hostname string) string { return c.(*Cluster).addressOf(hostname) }
	pace.NoteClosed = func(c any, node string, answered bool) { c.(*Cluster).noteClosed(msg.Node(node), answered) }
	pace.NoteRefused = func(c any, text string) { c.(*Cluster).noteRefused(text) }
	pace.SubmitAsk = func(c, call any, answered func(any)) bool {
		return c.(*Cluster).submitAsk(call.(msg.OperatorCall), func(a master.Answer) { answered(a) })
	}
}

func (c *config) servesHTTP() bool { return c.mesosVersion != "" }

func (s agentSpec) hostname() string { return cmp.Or(s.info.Hostname, string(s.name)) }

// addressOf returns the address of a machine, or a loopback address if it has none. That must not become the address in its AgentInfo,
// because a maintenance schedule that names the machine with another one would then miss the agent.
func (c *Cluster) addressOf(hostname string) string {
	index := slices.IndexFunc(c.agents, func(a agentSpec) bool { return a.hostname() == hostname })
	if index < 0 {
		return ""
	}

	number := index + 1
	loopback := fmt.Sprintf("127.0.%d.%d", number/256, number%256)
	return cmp.Or(c.agents[index].info.IP, loopback)
}

// networksOn returns the networks of a task on an agent.
func (c *Cluster) networksOn(name msg.Node) []msg.NetworkInfo {
	index := slices.IndexFunc(c.agents, func(a agentSpec) bool { return a.name == name })
	spec := c.agents[index]

	address := cmp.Or(spec.info.IP, c.addressOf(spec.hostname()))
	return []msg.NetworkInfo{{IPs: []string{address}}}
}

// submitAsk is Ask for a caller that lets time pass by itself. It reports whether the master has taken the call.
func (c *Cluster) submitAsk(call msg.OperatorCall, answered func(master.Answer)) (taken bool) {
	c.Settle()
	c.always.asks++

	e := c.engine.(*byHand)
	if c.trial == nil { // only faults of a trial pause a master
		e.submitAsk(c.withAgentID(call), answered)
		return true
	}

	before := c.trial.steps
	e.submitAsk(c.withAgentID(call), answered)
	return c.trial.steps > before
}

// subscriptionEvent is what a framework does with its subscription over HTTP. Unlike a plain event, it is no action of the test.
type subscriptionEvent string

func (e subscriptionEvent) String() string { return string(e) }

func (c *Cluster) noteSubscription(node msg.Node, info msg.FrameworkInfo) {
	with := "without an id"
	if info.ID != "" {
		with = "with the id " + string(info.ID)
	}

	text := fmt.Sprintf("subscribes as %s, %s", info.Name, with)
	c.events.put(event{at: c.engine.now(), node: node, what: subscriptionEvent(text)})
}

// noteClosed records that a framework has closed its subscription, and drops one that the master has not answered yet.
func (c *Cluster) noteClosed(node msg.Node, answered bool) {
	c.events.put(event{at: c.engine.now(), node: node, what: subscriptionEvent("closes its subscription")})

	if leader := c.engine.leader(); !answered && leader != "" {
		c.engine.network().Break(node, leader)
	}
}

// refusedCall is an HTTP call that got an error status.
type refusedCall string

func (r refusedCall) String() string { return string(r) }

// noteRefused adds a refused call to the story. Cluster.Events does not have it, because tests compare that with stored text.
func (c *Cluster) noteRefused(text string) {
	now := c.engine.now()

	c.events.mu.Lock()
	defer c.events.mu.Unlock()
	c.events.story.add(event{at: now, node: "http", what: refusedCall(text)})
}
