//go:build unix

package released_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/transport/daemon"
)

// backdated moves the times of a sample of commit bc11ffe3 into the past, so that its backoff is over on any date.
func backdated(text []byte) string { return strings.ReplaceAll(string(text), `"2027-`, `"1997-`) }

func backdateRuns(t *testing.T, dir string) {
	stored, err := filestore.Read(t.Context(), dir, runs.StoreOptions()...)
	require.NoError(t, err)

	var records []pair
	for key, value := range stored {
		records = append(records, pair{key: key, value: backdated(value)})
	}

	require.NoError(t, os.RemoveAll(dir))
	writeStore(t, records, dir, runs.StoreOptions()...)
}

// docs/cluster/upgrading.md: under commit bc11ffe3, maintenance removed two agents of one host. Both have a volume "data", and the service
// r1 ran on the agent with port 15751. Only the other agent returns.
func TestServiceWaitsForItsOwnVolume(t *testing.T) {
	ctx, dir := bounded(t), unpacked(t, "bc11ffe3")
	backdateRuns(t, runs.Dir(dir+"/registry"))

	m, err := daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: dir + "/registry"})
	require.NoError(t, err)
	t.Cleanup(func() { m.Stop(ctx) })
	url := m.Status().URL

	other, err := daemon.StartAgent(ctx, daemon.AgentConfig{
		Server:   daemon.Server{Hostname: "localhost"},
		Worker:   daemon.Worker{WorkDir: dir + "/other", Resources: "cpus:2;mem:1024;disk:100"},
		Masters:  []string{strings.TrimPrefix(url, "http://")},
		NoLimits: true,
	})
	require.NoError(t, err)
	t.Cleanup(func() { other.Stop(ctx) })

	client := runs.Client{Masters: []string{url}, Patience: time.Minute}
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		report, err := client.Why(ctx, "r1")
		require.NoError(t, err)
		require.Contains(t, report.Reason, "has a volume with the same id")
		require.Contains(t, report.Reason, "the old address 127.0.0.1:15751")
	}, time.Minute, 20*time.Millisecond)

	for name, path := range map[string]string{"r1": "/r1", "r1-commands": "/r1/commands?waiting"} {
		released, err := os.ReadFile(dir + "/answers/" + name + ".json")
		require.NoError(t, err)
		requireHolds(t, backdated(released), get(t, url+runs.Path+path))
	}
}
