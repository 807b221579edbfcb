package host_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
)

// fadingMaster falls silent on its first link, and has no route for later ones.
type fadingMaster struct {
	firstLinkEndsLate bool // after the second one
	laterLinksComeUp  bool // before they fail, as over HTTP

	in   transport.Inbox
	last msg.Link
}

func (m *fadingMaster) Open(_ context.Context, _ msg.Node, in transport.Inbox) (transport.Port, error) {
	m.in = in
	return m, nil
}

func (m *fadingMaster) Dial(peer msg.Node) (msg.Link, error) {
	m.last++
	l := m.last

	if l == 1 || m.laterLinksComeUp {
		m.in.Up(l, peer, "")
	}
	if l > 1 {
		time.AfterFunc(time.Millisecond, func() { m.fail(l) })
	}
	return l, nil
}

func (m *fadingMaster) fail(l msg.Link) {
	m.in.Down(l, errors.New("no route"))
	if l == 2 && m.firstLinkEndsLate {
		m.in.Down(1, errors.New("hung up"))
	}
}

func (m *fadingMaster) Hang(l msg.Link) {
	if l == 1 && !m.firstLinkEndsLate {
		m.in.Down(1, errors.New("hung up"))
	}
}

func (m *fadingMaster) Send(e msg.Envelope) error {
	if _, registers := e.Body.(msg.RegisterAgent); registers && e.Link == 1 {
		m.in.Deliver(msg.Envelope{Link: 1, Body: msg.AgentRegistered{Agent: "a", PingTimeout: time.Minute}})
	}
	return nil
}

func (*fadingMaster) Close() error { return nil }

// A node hangs up on a silent master, and dials again. The transport may report the ends of the two links in either order.
func TestLateEndOfAReplacedLinkIsNotLogged(t *testing.T) {
	nodes := map[string]func(context.Context, transport.Transport, host.Option) error{
		"scheduler": func(ctx context.Context, net transport.Transport, log host.Option) error {
			return host.RunScheduler(ctx, net, msg.FrameworkInfo{Name: "web", Roles: []role.Name{"web"}}, framework.NopScheduler{}, log)
		},
		"agent": func(ctx context.Context, net transport.Transport, log host.Option) error {
			return host.RunAgent(ctx, net, agent.Config{Info: msg.AgentInfo{Hostname: "w1"}}, nil, log)
		},
	}

	for name, run := range nodes {
		loggedCauses := func(m fadingMaster) []string {
			var logged bytes.Buffer
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				require.NoError(t, run(ctx, &m, host.WithLogger(slog.New(slog.NewTextHandler(&logged, nil)))))
			})
			return regexp.MustCompile("hung up|no route").FindAllString(logged.String(), -1)
		}

		for _, up := range []bool{false, true} {
			early := fadingMaster{laterLinksComeUp: up}
			require.Equal(t, []string{"hung up", "no route"}, loggedCauses(early), name)

			late := fadingMaster{laterLinksComeUp: up, firstLinkEndsLate: true}
			require.Equal(t, []string{"no route"}, loggedCauses(late), name)
		}
	}
}
