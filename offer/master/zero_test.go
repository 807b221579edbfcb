package master_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// A zero Machine cannot lead, but programs may ask it for its state.
func TestAZeroMachineAnswers(t *testing.T) {
	var m master.Machine
	for range 2 {
		require.False(t, m.Leading())
		require.False(t, m.Ready(&master.Ready{}))
		for _, none := range []any{
			m.Info(), m.StoreTimeout(), m.MaxRoles(), m.Agents(), m.RecoveredAgents(), m.UnreachableAgents(), m.GoneAgents(), m.Totals(),
			m.Frameworks(), m.CompletedFrameworks(), m.Tasks(), m.CompletedTasks("f"), m.OversizedTasks(),
		} {
			require.Empty(t, none)
		}
		_, waits := m.NextDeadline()
		require.False(t, waits)

		require.NoError(t, m.Step(1, msg.Tick{}))
		require.ErrorIs(t, m.Step(1, msg.Committed{}), master.ErrInput)
	}
}

func TestAZeroMachineResigns(t *testing.T) {
	var m master.Machine
	require.NoError(t, m.Step(1, msg.Loaded{Err: errors.New("no disk")}))

	var ready master.Ready
	require.True(t, m.Ready(&ready))
	require.ErrorIs(t, ready.Resign, master.ErrResigned)
}
