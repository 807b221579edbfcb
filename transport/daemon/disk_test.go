package daemon_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport/daemon"
)

var filesOfAnAgent = []string{"endpoint", "node", "survivors.json"}

// agentOfNewMaster starts a master, and returns the settings of an agent for it.
func agentOfNewMaster(t *testing.T) daemon.AgentConfig {
	server := daemon.Server{Listen: "127.0.0.1:0"}
	m := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Server: server, Registry: registry.NewMemory()}))

	return daemon.AgentConfig{
		Server:   server,
		Masters:  []string{address(m.Status().URL)},
		NoLimits: true,
		Worker:   daemon.Worker{WorkDir: filepath.Join(t.TempDir(), "new", "work"), Resources: small},
	}
}

func TestAgentStartsAfterAPowerFailure(t *testing.T) {
	t.Parallel()
	cfg := agentOfNewMaster(t)
	join := func() {
		a := started(t)(daemon.StartAgent(t.Context(), cfg))
		await(t, a, daemon.Joined)
		require.NoError(t, a.Leave(context.Background()))
	}
	join()

	for _, zeros := range []int{0, 40} {
		for _, name := range filesOfAnAgent {
			require.NoError(t, os.WriteFile(filepath.Join(cfg.WorkDir, name), make([]byte, zeros), 0o600))
		}
		join()
	}
}

func TestAgentNamesADamagedFile(t *testing.T) {
	cfg := agentOfNewMaster(t)
	for _, name := range filesOfAnAgent {
		cfg.WorkDir = t.TempDir()
		file := filepath.Join(cfg.WorkDir, name)
		require.NoError(t, os.WriteFile(file, []byte("half\x00\x00\x00\x00"), 0o600))

		_, err := daemon.StartAgent(t.Context(), cfg)
		require.ErrorContains(t, err, file)
		require.ErrorContains(t, err, "remove it")
	}
}
