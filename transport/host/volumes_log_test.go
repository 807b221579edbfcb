package host_test

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

func TestAgentWithoutWorkDirWarnsOnceOfItsVolumes(t *testing.T) {
	for name, c := range map[string]struct {
		workDir  string
		volumes  host.Volumes
		warnings int
	}{
		"no WorkDir":           {warnings: 1},
		"WorkDir":              {workDir: t.TempDir()},
		"NoVolumes on purpose": {volumes: host.NoVolumes{}},
	} {
		var text strings.Builder
		log := host.WithLogger(slog.New(slog.NewTextHandler(&text, nil)))

		synctest.Test(t, func(t *testing.T) {
			network := inproc.NewLive(inproc.Config{})
			defer network.Close()
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			var nodes sync.WaitGroup
			defer nodes.Wait()

			nodes.Go(func() { _ = host.RunMaster(ctx, network, master.Config{}, log) })
			synctest.Wait()

			cfg := agent.Config{WorkDir: c.workDir, Info: msg.AgentInfo{Hostname: "a", Resources: resource.MustParse("cpus:1;mem:64;disk:99")}}
			nodes.Go(func() {
				_ = host.RunAgent(ctx, network, cfg, host.Executors{"work": host.Func(runUntilKilled)}, log, host.WithVolumes(c.volumes))
			})

			user := &insisting{needs: "cpus:1;mem:64", volumes: []framework.Volume{{ID: "v", MiB: 1}, {ID: "w", MiB: 1}}}
			require.NoError(t, host.RunScheduler(ctx, network, msg.FrameworkInfo{Roles: []role.Name{"web"}}, user, log))
		})

		require.Equal(t, c.warnings, strings.Count(text.String(), "has no WorkDir"), "%s: %s", name, &text)
	}
}

func runUntilKilled(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
	<-ctx.Done()
	return nil, nil
}
