package daemon

import (
	"log/slog"
	"strconv"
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

// A program may be a shell line with a password, which its user has given by mistake.
func TestAgentLogsOnlyTheFirstWordOfAProgram(t *testing.T) {
	for cause, want := range map[string]string{
		`program "/opt/tool": no such file`:                   `program "/opt/tool": no such file`,
		`program "mysql -p\"hush\" db": use sh -c "LINE"`:     `program "mysql…": use sh -c "LINE"`,
		`program "mysql\t-phush": not found`:                  `program "mysql…": not found`,
		`program "A=hush": not found, in /: program "A=hush"`: `program "A…": not found, in /: program "A…"`,
		`program "mysql -phush`:                               `program "mysql…`,
		`its user "Ann Lee" is not known`:                     `its user "Ann Lee" is not known`,
	} {
		var text strings.Builder
		observe := logAgent(slog.New(slog.NewTextHandler(&text, nil)), nil, nil)
		event := agent.Event{Kind: agent.EventTaskUpdated, Reason: msg.ReasonContainerLaunchFailed, Text: cause}

		observe(host.Observation{What: host.AgentEvent{Event: event}})
		require.Contains(t, text.String(), "cause="+strconv.Quote(want))
	}
}
