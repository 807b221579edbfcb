package replicas_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/system"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

func TestFilesSurviveRestartsUnderStart(t *testing.T) {
	system.NeedLinks(t)

	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		journals := make(chan string, 100)
		node := host.Func(func(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
			file := filepath.Join(must(host.Sandbox(ctx)), "data", "journal")
			journal, _ := os.ReadFile(file)
			journal = append(journal, task.Data...)
			must(0, os.WriteFile(file, journal, 0o600))

			journals <- string(journal)
			return serve(ctx, task)
		})
		requireStarts := func(want ...string) {
			t.Helper()
			time.Sleep(time.Minute)

			var got []string
			for len(journals) > 0 {
				got = append(got, <-journals)
			}
			require.ElementsMatch(t, want, got)
		}

		stateFile := filepath.Join(dir, "state")
		cfg := database(2)
		cfg.Version = "node"
		cfg.Task = func(r replicas.Replica) msg.TaskInfo {
			return msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: msg.ExecutorID(r.Version)}, Data: fmt.Append(nil, r.Index)}
		}

		boot := func() (*proffer.Cluster, *replicas.Scheduler) {
			c := must(proffer.Start(proffer.Config{Dir: filepath.Join(dir, "master")}, host.WithLogger(slog.New(slog.DiscardHandler))))
			t.Cleanup(func() { _ = c.Close() })
			for _, name := range []string{"a", "b", "c"} {
				agent := proffer.Agent{Name: name, Attributes: "rack:" + name, Resources: agentSize, Dir: filepath.Join(dir, name)}
				must(c.AddAgent(agent, host.Executors{"node": node}))
			}

			service := must(replicas.Open(stateFile, cfg))
			go func() { _ = c.RunScheduler(t.Context(), service.Framework(), service) }()
			return c, service
		}

		c, _ := boot()
		requireStarts("0", "1")

		require.NoError(t, c.Close())
		_, service := boot()
		requireStarts("00", "11")

		wrong := cfg
		wrong.Version = "misspelt"
		require.NoError(t, service.Update(wrong))
		requireStarts()
		require.Contains(t, service.Status().Replicas[0].Why, "misspelt")

		require.NoError(t, service.Update(cfg))
		requireStarts("000")

		require.NoError(t, service.Abandon(service.Status().Replicas[1].Volume))
		requireStarts("1")
		require.Empty(t, service.Status().Abandoned)
	})
}

func TestGoReplicasShareAMachine(t *testing.T) {
	system.NeedLinks(t)

	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		c := must(proffer.Start(proffer.Config{}, host.WithLogger(slog.New(slog.DiscardHandler))))
		defer c.Close()

		node := host.Func(func(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
			file := filepath.Join(must(host.Sandbox(ctx)), "data", "owner")
			if owner, err := os.ReadFile(file); err == nil && string(owner) != string(task.Data) {
				t.Errorf("replica %s has the volume of replica %s", task.Data, owner)
			}
			must(0, os.WriteFile(file, task.Data, 0o600))
			return serve(ctx, task)
		})
		must(c.AddAgent(proffer.Agent{Name: "a", Resources: "cpus:8;mem:8192;disk:8000;ports:[1-9]", Dir: dir}, host.Executors{"node": node}))

		cfg := database(1)
		cfg.MaxPer = nil
		cfg.Task = func(r replicas.Replica) msg.TaskInfo {
			return msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "node"}, Data: fmt.Append(nil, r.Index)}
		}
		service := must(replicas.New(cfg, nil))
		go func() { _ = c.RunScheduler(t.Context(), service.Framework(), service) }()

		for _, change := range []func(){
			func() {},
			func() { cfg.Count = 3 },
			func() { cfg.Version = "v2" },
			func() { must(0, service.Abandon(service.Status().Replicas[0].Volume)) },
		} {
			change()
			require.NoError(t, service.Update(cfg))
			time.Sleep(time.Minute)
			require.Equal(t, cfg.Count, service.Status().Ready, "%+v", service.Status())
		}
	})
}

// The agents share one host name, so only its volume tells a replica where to return.
func TestCommandsOnDaemonsOverHTTP(t *testing.T) {
	long.OrRace(t)
	if runtime.GOOS != "linux" {
		t.Skip("it runs commands with volumes")
	}

	cluster := must(daemon.StartLocal(t.Context(), daemon.LocalConfig{
		Agents:    2,
		Worker:    daemon.Worker{Resources: "cpus:2;mem:2048;disk:1500"},
		Allocator: offer.Config{Rules: v2},
	}))
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		_ = cluster.Stop(ctx)
	}()

	dir := t.TempDir()
	stateFile := filepath.Join(dir, "state")
	cfg := database(2)
	cfg.MaxPer = nil
	cfg.Task = func(r replicas.Replica) msg.TaskInfo {
		script := fmt.Sprintf("printf %d%s >>data/journal && cp data/journal '%s/%[1]d' && touch up && exec sleep 600", r.Index, r.Version, dir)
		isUp := msg.CheckInfo{Command: &msg.CommandInfo{Value: "test -e up", Shell: true}, Delay: 100 * time.Millisecond, Interval: time.Second}
		return msg.TaskInfo{
			Command:     &msg.CommandInfo{Value: script, Shell: true},
			HealthCheck: &msg.HealthCheckInfo{CheckInfo: isUp, Failures: 100},
		}
	}

	// run starts a scheduler, makes a change, waits for its result, and stops the scheduler.
	run := func(change func(*replicas.Scheduler), journals ...string) {
		t.Helper()
		service := must(replicas.Open(stateFile, cfg))

		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		var scheduler sync.WaitGroup
		defer scheduler.Wait()
		defer cancel()
		scheduler.Go(func() {
			_ = host.RunScheduler(ctx, &mesosv1.Client{URL: cluster.Status().URL}, service.Framework(), service)
		})

		change(service)
		for status := service.Status(); status.Ready < cfg.Count || status.Abandoned != nil; status = service.Status() {
			require.NoError(t, ctx.Err(), "%+v", status)
			time.Sleep(20 * time.Millisecond)
		}
		for index, want := range journals {
			require.Equal(t, want, string(must(os.ReadFile(filepath.Join(dir, strconv.Itoa(index))))))
		}
	}

	run(func(*replicas.Scheduler) {}, "0v1", "1v1")
	run(func(s *replicas.Scheduler) {
		cfg.Version = "v2"
		require.NoError(t, s.Update(cfg))
	}, "0v10v2", "1v11v2")
	run(func(s *replicas.Scheduler) { require.NoError(t, s.Abandon(s.Status().Replicas[0].Volume)) }, "0v2", "1v11v2")
}
