package stream_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

// machine runs an agent. All machines have the same name.
type machine struct {
	disk agent.Memory
	conn atomic.Pointer[net.Conn] // the latest one
	dead atomic.Bool              // it sends nothing, not even the end of its connection

	dials, joins, refusals atomic.Int32
}

// boot starts a machine with a copy of a disk, and gives it time to register.
func (s *site) boot(image *agent.Memory) *machine {
	m := &machine{}
	synctest.Wait() // so that nobody writes to the image
	require.NoError(s.t, image.Load(s.ctx, func(key string, value []byte) error {
		return m.disk.Save(s.ctx, []agent.Record{{Key: key, Value: value}})
	}))

	line := stream.New(func(context.Context, msg.Node) (stream.Stream, error) { return m.dial(s) })
	cfg := agent.Config{Info: msg.AgentInfo{Hostname: "worker", Resources: resource.MustParse("cpus:2;mem:256")}}
	executors := host.Executors{"work": returning(0, time.Minute)}
	s.nodes.Go(func() {
		_ = host.RunAgent(s.ctx, line, cfg, executors, host.WithCheckpoint(&m.disk), host.Observe(m.count))
	})

	time.Sleep(2 * time.Second)
	return m
}

func (m *machine) dial(s *site) (stream.Stream, error) {
	if m.dead.Load() {
		return stream.Stream{}, net.ErrClosed
	}

	here, there := net.Pipe()
	m.dials.Add(1)
	m.conn.Store(&here)
	s.nodes.Go(func() { _ = s.server.(*stream.Transport).Serve(stream.Framed(there), "") })

	framed := stream.Framed(here)
	send := framed.Send
	framed.Send = func(piece []byte) error {
		if m.dead.Load() {
			return nil
		}
		return send(piece)
	}

	return framed, nil
}

func (m *machine) count(o host.Observation) {
	e, is := o.What.(host.AgentEvent)
	if !is {
		return
	}

	switch e.Event.Kind {
	case agent.EventRegistered, agent.EventReregistered:
		m.joins.Add(1)
	case agent.EventRefused:
		m.refusals.Add(1)
	}
}

// crash ends the agent's process, so that the system closes its connection.
func (m *machine) crash() {
	m.dead.Store(true)
	(*m.conn.Load()).Close()
}

// docs/failures.md §1 two agents from one disk image
func TestCopyOfAnAgentWaitsForTheEndOfTheOriginal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, stream.New(nil))
		original := s.boot(&agent.Memory{})
		clone := s.boot(&original.disk)

		s.finish(s.server, &taskSet{tasks: 6}, 0)
		require.EqualValues(t, 1, original.joins.Load())
		require.Zero(t, clone.joins.Load())
		require.NotZero(t, clone.refusals.Load())

		original.crash()
		time.Sleep(10 * time.Millisecond)
		require.EqualValues(t, 1, clone.joins.Load())

		s.finish(s.server, &taskSet{tasks: 2}, 0)
		require.EqualValues(t, 1, clone.dials.Load())
	})
}

func TestAgentReturnsAtOnceAfterACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, stream.New(nil))
		before := s.boot(&agent.Memory{})
		before.crash()

		after := s.boot(&before.disk)
		require.EqualValues(t, 1, after.joins.Load())
		require.Zero(t, after.refusals.Load())
	})
}

func TestAgentReturnsOnItsFirstLinkAfterAPowerLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, stream.New(nil))
		before := s.boot(&agent.Memory{})
		before.dead.Store(true)

		after := s.boot(&before.disk)
		time.Sleep(28 * time.Second) // now the old link has been silent for over 30 s
		require.EqualValues(t, 1, after.joins.Load())

		s.finish(s.server, &taskSet{tasks: 2}, 0)
		require.EqualValues(t, 1, after.dials.Load())
	})
}
