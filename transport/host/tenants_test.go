package host_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

func TestExecutorsSeeTenantsThatWorkersDoNotStore(t *testing.T) {
	onFarm(t, msg.FrameworkInfo{}, func(t *testing.T, f *farm) {
		f.driver.Stop(false) // it would hold the offers

		jobs, err := batch.New(batch.Config{})
		require.NoError(t, err)

		info := msg.FrameworkInfo{Roles: []role.Name{"own"}, Checkpoint: true}
		scheduler, err := host.OpenScheduler(t.Context(), f.net, framework.SchedulerConfig{Framework: info}, jobs, withoutLog)
		require.NoError(t, err)
		f.run(scheduler.Run, scheduler.Close)

		showRoles := func(s host.StartInfo) framework.Executor {
			return host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) { return fmt.Append(nil, s.Framework.Roles), nil })(s)
		}
		store := agent.NewMemory()
		w := f.worker("w", host.Executors{"": showRoles}, host.WithCheckpoint(store))

		for i := range 10 {
			tenant := fmt.Sprint("tenant-", i)
			job := queue.Job{Role: role.Name(tenant), Needs: resource.MustParse("cpus:1;mem:32")}
			seen, err := jobs.Do(t.Context(), job, callOf(msg.ExecutorID(tenant), ""))
			require.NoError(t, err)
			require.Regexp(t, "own.*"+tenant, string(seen))

			time.Sleep(time.Second)
			var stored []role.Name
			require.NoError(t, w.Do(t.Context(), func(*agent.Machine) { stored, err = storedRoles(store) }))
			require.NoError(t, err)
			require.Equal(t, info.Roles, stored)
		}
	})
}

func storedRoles(store agent.Store) (roles []role.Name, err error) {
	err = store.Load(context.Background(), func(_ string, value []byte) error {
		record, err := msg.UnmarshalKept(value)
		if kept, ok := record.(msg.KeptFramework); ok {
			roles = kept.Info.Roles
		}
		return err
	})
	return roles, err
}
