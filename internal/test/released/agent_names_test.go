//go:build unix

package released_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/transport/inproc"
)

// docs/design.md §6: a master still knows the name of an agent that was unreachable under commit 615db3b6.
func TestNameOfAnUnreachableAgentStays(t *testing.T) {
	store, err := filestore.Open(unpacked(t, "615db3b6") + "/registry")
	require.NoError(t, err)
	defer store.Close()
	c := inproc.NewCluster(2)
	defer c.Close()
	c.SetStore(store)
	c.AddMaster(master.Config{})
	c.Advance(time.Second)
	require.NoError(t, c.Check())
	stored := c.Master().Remembered()
	require.Len(t, stored.Agents, 1)
	require.Len(t, stored.Unreachable, 1)
	require.Equal(t, []registry.AgentName{{ID: stored.Unreachable[0].ID, Hostname: "agent-2"}}, stored.AgentNames)
}
