package replicas_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

func TestAbandonedVolumeOutlastsAnAgentWithTheSameHostName(t *testing.T) {
	at := func(name msg.Node, ip string, port int) offertest.Option {
		return offertest.WithAgent(name, msg.AgentInfo{Hostname: "host", IP: ip, Port: port, Resources: resource.MustParse(agentSize)})
	}

	for name, second := range map[string]offertest.Option{
		"another port":    at("b", "192.0.2.1", 5052),
		"another address": at("b", "192.0.2.2", 5051),
	} {
		t.Run(name, func(t *testing.T) {
			c := offertest.New(t, site(v2, "", at("a", "192.0.2.1", 5051), second)...)
			cfg := database(1)
			cfg.MaxPer = nil
			p := start(c, cfg)
			p.awaitReady(t, time.Minute)
			home := p.tasks()[0].Agent

			c.StopAgent(home)
			require.NoError(t, p.Abandon(p.replica(0).Volume))
			p.restart()
			c.Advance(20 * time.Minute)

			c.RestartAgent(home)
			c.Advance(time.Minute)
			require.True(t, reservedOn(c, string(home)).IsEmpty(), "the reservation has leaked")
			require.Empty(t, p.Status().Abandoned)
		})
	}
}
