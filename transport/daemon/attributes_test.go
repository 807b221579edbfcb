package daemon_test

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// An earlier release has read cuda:12.10 as the number 12.1, and both the agent and its master have stored that.
func TestAgentKeepsItsIDWhenANumberBecomesText(t *testing.T) {
	long.Only(t, "restarts an agent")

	m := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: registry.NewMemory()}))
	cfg := daemon.AgentConfig{Masters: []string{address(m.Status().URL)}, NoLimits: true, Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: small}}
	cfg.Log = slog.New(slog.DiscardHandler)

	cfg.Attributes = "cuda:12.1"
	before := started(t)(daemon.StartAgent(t.Context(), cfg))
	id := await(t, before, daemon.Joined).Agents[0].ID
	require.NoError(t, before.Leave(t.Context()))

	cfg.Attributes = "cuda:12.10"
	await(t, started(t)(daemon.StartAgent(t.Context(), cfg)), daemon.Joined)

	_, o := subscribe(t, &mesosv1.Client{URL: m.Status().URL}, "nobody")
	require.Equal(t, id, o.Agent)
	require.Equal(t, "cuda=12.10", o.Attributes.String())
}
