package master

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// These tests count the work that would grow with agents times frameworks. To show that a step reads none of some records, they replace
// those records with nil. Check verifies that the shortcuts change no result.

// failover is a new master to which agents return, one at a time.
type failover struct {
	*Machine
	t     *testing.T
	away  []msg.AgentInfo
	links msg.Link // so far
}

func newFailover(t *testing.T, agents int, attributes resource.Attributes) *failover {
	m, err := New(Config{Entropy: [16]byte{1}})
	require.NoError(t, err)

	x := &failover{Machine: m, t: t}
	x.step(msg.Loaded{})

	for i := range agents {
		name := fmt.Sprint("agent", i)
		info := msg.AgentInfo{ID: offer.AgentID(name), Hostname: name, Resources: resource.MustParse("cpus:4;mem:1024"), Attributes: attributes}
		x.away = append(x.away, info)
		m.membership.addRecovered(registry.Agent{Info: info})
	}
	m.detector.awaitRecovered()
	return x
}

func (x *failover) step(in msg.Input) {
	require.NoError(x.t, x.Step(0, in))
	x.answerCommits(x.t)
}

// connect sends the first message of a new link.
func (x *failover) connect(peer string, body msg.Message) msg.Link {
	x.links++
	x.step(msg.LinkUp{Link: x.links, Peer: msg.Node(peer)})
	x.step(msg.Envelope{Link: x.links, Body: body})
	return x.links
}

func (x *failover) returnNext() msg.Link {
	info := x.away[0]
	x.away = x.away[1:]
	return x.connect(info.Hostname, msg.ReregisterAgent{Info: info, Total: info.Resources})
}

// withFunctions returns the attributes of a worker with so many functions.
func withFunctions(t *testing.T, count int) resource.Attributes {
	list := []string{taskmeta.FunctionsAttribute + ":yes"}
	for i := range count {
		list = append(list, taskmeta.FunctionAttribute(fmt.Sprint("f", i))+":yes")
	}

	attributes, err := resource.ParseAttributes(strings.Join(list, ";"))
	require.NoError(t, err)
	return attributes
}

// The shortcuts are the census of workers, and agentsConcerning. Only a disconnected agent must be read, for its volumes.
func TestSubscriptionsAndTeardownsReadNoOtherAgent(t *testing.T) {
	x := newFailover(t, 4, withFunctions(t, 1))
	x.step(msg.LinkDown{Link: x.returnNext()})
	x.returnNext()
	x.returnNext()

	for at, a := range x.agentsByID {
		x.agentsByID[at] = nil
		if a.link != nil {
			x.agents[a.info.ID] = nil
		}
	}

	require.NotPanics(t, func() {
		info := msg.FrameworkInfo{Roles: []role.Name{"web"}, FailoverTimeout: time.Minute}
		x.connect("first", msg.Subscribe{Framework: info, WantsStanding: true})

		info.ID = x.onlyFramework().info.ID
		require.Equal(t, 2, x.standings.sent[info.ID].Workers)

		second := x.connect("second", msg.Subscribe{Framework: info, WantsStanding: true})
		x.step(msg.Envelope{Link: second, Body: msg.Teardown{}})
	})
	require.Empty(t, x.frameworks)
}

func TestTheCensusFollowsAWorkerUntilItIsForgotten(t *testing.T) {
	x := newFailover(t, 1, withFunctions(t, 1))
	census := &x.standings.census

	x.membership.markRecoveredUnreachable("agent0")
	x.step(msg.Tick{})
	require.Equal(t, agentUnreachable, census.counted["agent0"].where)
	require.Len(t, census.describe().Functions, 1)

	require.NoError(t, x.Step(x.now.Add(2*x.cfg.RegistryMaxAge), msg.Tick{}))
	x.answerCommits(t)
	require.Empty(t, census.describe().Functions)
	require.NoError(t, x.Check())
}

// The shortcut is books.hasParked.
func TestAReturningAgentReadsNoOtherFramework(t *testing.T) {
	x := newFailover(t, 1, resource.Attributes{})
	x.frameworks["other"] = nil

	require.NotPanics(t, func() { x.returnNext() })
	require.Len(t, x.agents, 1)
}

// Encoding a record, and reading it back, allocates for each attribute.
func TestAnUnchangedAgentIsNotEncodedAgain(t *testing.T) {
	const returns, functions = 10, 100

	allocationsWith := func(attributes resource.Attributes) float64 {
		x := newFailover(t, returns+1, attributes)
		allocations := testing.AllocsPerRun(returns, func() { x.returnNext() })

		require.NoError(t, x.Check())
		return allocations
	}

	more := allocationsWith(withFunctions(t, functions)) - allocationsWith(withFunctions(t, 0))
	require.Less(t, more, float64(functions))
}
