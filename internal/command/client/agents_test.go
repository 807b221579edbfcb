package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/registry"
)

func TestAgentIsDrainedOnlyWhenTheMasterSaysSo(t *testing.T) {
	for drain, want := range map[*registry.Drain]string{nil: agentDrained, {}: agentDraining, {Drained: true}: agentDrained} {
		require.Equal(t, want, admin.AgentState(master.AgentReport{Connected: true, Deactivated: true, Drain: drain}, false))
	}
}
