//go:build unix

package daemon_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// launchAll launches its tasks on the first offer, and passes on their updates.
type launchAll struct {
	framework.NopScheduler
	tasks   []msg.TaskInfo
	updates chan msg.TaskStatus
}

func (s *launchAll) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	plan := framework.Plan(d, offers[0])
	for _, task := range s.tasks {
		plan.Launch(task)
	}
	s.tasks = nil
	_ = plan.Answer()
}

func (s *launchAll) StatusUpdate(_ framework.Driver, u msg.TaskStatus) { s.updates <- u }

// await waits until two tasks have reported a state. No task may end in another one.
func (s *launchAll) await(t *testing.T, state msg.TaskState) {
	for reported := map[msg.TaskID]bool{}; len(reported) < 2; {
		select {
		case u := <-s.updates:
			if u.State == state {
				reported[u.Task] = true
				continue
			}
			require.False(t, u.State.Terminal(), "%s: %v: %s", u.Task, u.State, u.Message)
		case <-time.After(time.Minute):
			t.Fatalf("only %v have reported %v", reported, state)
		}
	}
}

// A command with a file to fetch needs an executor in a process of its own, and a plain command does not.
func TestTasksOutliveTheirAgentByDefault(t *testing.T) {
	m := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: registry.NewMemory()}))
	cfg := daemon.AgentConfig{Masters: []string{address(m.Status().URL)}, NoLimits: true, Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: small}}
	cfg.Log = slog.New(slog.DiscardHandler)
	first := started(t)(daemon.StartAgent(t.Context(), cfg))

	gate := filepath.Join(t.TempDir(), "gate")
	require.NoError(t, os.WriteFile(gate, nil, 0o600))
	command := func(id msg.TaskID, uris ...msg.URI) msg.TaskInfo {
		line := fmt.Sprintf("while test -e %q; do sleep 0.02; done", gate)
		return msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1;mem:64"), Command: &msg.CommandInfo{Value: line, Shell: true, URIs: uris}}
	}

	s := &launchAll{tasks: []msg.TaskInfo{command("plain"), command("fetches", msg.URI{Value: gate})}, updates: make(chan msg.TaskStatus, 100)}
	info := msg.FrameworkInfo{Name: "render", User: "nobody", Roles: []role.Name{"*"}, Checkpoint: true}
	go func() { _ = host.RunScheduler(t.Context(), &mesosv1.Client{URL: m.Status().URL}, info, s) }()
	s.await(t, msg.TaskRunning)

	require.NoError(t, first.Leave(t.Context()))
	await(t, started(t)(daemon.StartAgent(t.Context(), cfg)), daemon.Joined)

	require.NoError(t, os.Remove(gate))
	s.await(t, msg.TaskFinished)
}

// logLines passes on each line of a log, while there is room.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	select {
	case l <- string(line):
	default:
	}
	return len(line), nil
}

func TestAgentSaysByDefaultWhyItCannotJoin(t *testing.T) {
	lines := make(logLines, 100)
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(lines, nil)))

	notAMaster := httptest.NewServer(http.NotFoundHandler())
	defer notAMaster.Close()
	started(t)(daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: []string{address(notAMaster.URL)}, NoLimits: true,
		Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: small}}))

	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for line := ""; !strings.Contains(line, "cannot reach the master"); {
		select {
		case line = <-lines:
		case <-ctx.Done():
			t.Fatal("the default logger has not got the cause")
		}
	}
}
