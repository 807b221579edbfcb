package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

func TestUnreachableAgentKeepsItsNameOverAFailover(t *testing.T) {
	r := newRig(t)
	r.agent("Gpu1", "cpus:4;mem:1024")
	r.down("Gpu1")
	r.advance(11 * time.Minute)
	stale, err := registry.Put(registry.AgentName{ID: "S@9", Hostname: "Old"})
	require.NoError(t, err)
	machine, err := registry.Put(registry.Machine{ID: msg.MachineID{IP: "S@9@Old"}, Mode: registry.Up})
	require.NoError(t, err)
	require.Equal(t, machine, stale, "earlier releases must be able to read it")
	_, err = r.store.Commit(t.Context(), r.store.Revision(), []registry.Op{stale})
	require.NoError(t, err)

	heir := r.successor()
	require.Equal(t, "Gpu1.example", read[master.AgentsResult](heir, msg.GetAgents{}).Unreachable[0].Hostname)
	require.Len(t, heir.stored().AgentNames, 1)
}

func TestAgentWithANewPrincipalIsNotShutDown(t *testing.T) {
	r := newRig(t)
	report := r.report(r.agent("old/a", "cpus:4;mem:1024"))
	r.down("old/a")
	r.up("new/a")
	require.ErrorIs(t, r.try("new/a", report), master.ErrTaken)
	require.Empty(t, all[msg.ShutdownAgent](r, "new/a"))
	r.down("new/a")
	r.advance(11 * time.Minute)
	r.up("new/a")
	r.say("new/a", report)
	require.Len(t, all[msg.AgentReregistered](r, "new/a"), 1)
}
