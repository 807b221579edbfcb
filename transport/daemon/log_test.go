package daemon

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// A dynamic reservation has no text that could be parsed again, so slog would print !ERROR for the resources themselves.
func TestMasterLogsAnAgentWithAReservation(t *testing.T) {
	reserved, err := resource.MustParse("disk:200").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "research", Principal: new("ann")})
	require.NoError(t, err)
	var text strings.Builder
	logMaster(slog.New(slog.NewTextHandler(&text, nil)))(host.Observation{What: host.MasterEvent{Event: master.AgentAdded{Agent: master.AgentReport{Total: reserved}}}})
	require.Regexp(t, "agent joined.*research.*200", text.String())
	require.NotContains(t, text.String(), "!ERROR")
}

// A full disk fails one start after the other. The log has its cause once.
func TestAgentLogsWhyAnExecutorDidNotStart(t *testing.T) {
	var text strings.Builder
	observe := logAgent(slog.New(slog.NewTextHandler(&text, nil)), nil, nil)
	for range 3 {
		observe(host.Observation{What: host.AgentEvent{Event: agent.Event{Kind: agent.EventTaskUpdated, Reason: msg.ReasonContainerLaunchFailed, Text: "no space left"}}})
	}
	require.Equal(t, 1, strings.Count(text.String(), "no space left"))
}
