package daemon_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

func TestDaemonWarnsOfAMissingVolume(t *testing.T) {
	logFile, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer logFile.Close()

	cfg := daemon.LocalConfig{
		Server: daemon.Server{Log: slog.New(slog.NewTextHandler(logFile, nil))},
		Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: "cpus:1;mem:64;disk(db):10"},
	}
	volume, err := resource.New(resource.Resource{
		Name:         "disk",
		Scalar:       resource.Whole(10),
		Reservations: []resource.Reservation{{Type: resource.Static, Role: "db"}},
		Disk: &resource.Disk{
			Persistence: &resource.Persistence{ID: "rows"},
			Volume:      &resource.Volume{ContainerPath: "rows", Mode: resource.ReadWrite},
		},
	})
	require.NoError(t, err)

	first := started(t)(daemon.StartLocal(t.Context(), cfg))
	client := &mesosv1.Client{URL: first.Status().URL}
	_, err = client.Ask(t.Context(), msg.ChangeAgent{Agent: first.Status().Agents[0].ID, Op: reservation.Create{Volumes: volume}, Wait: true})
	require.NoError(t, err)
	require.NoError(t, first.Stop(t.Context()))

	require.NoError(t, os.RemoveAll(filepath.Join(cfg.WorkDir, "agent-1", "volumes")))
	second := started(t)(daemon.StartLocal(t.Context(), cfg))
	defer second.Stop(t.Context())

	warning := regexp.MustCompile(`WARN.*not usable.*agent-1.*rows.*is missing`)
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(logFile.Name())
		return warning.Match(text)
	}, time.Minute, 10*time.Millisecond)
}
