package batch_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

func TestDeployIsNoCrashForOwnSession(t *testing.T) {
	deaf := host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) {
		time.Sleep(time.Minute)
		return nil, nil
	})
	cfg := agent.Config{Info: msg.AgentInfo{Hostname: "pod", Resources: resource.MustParse("cpus:1;mem:64")}}

	for name, killedAfter := range map[string]time.Duration{"stopped": 30 * time.Second, "killed while it stops": time.Second} {
		t.Run(name, func(t *testing.T) {
			onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
				f.worker.Close()
				f.session.Close()
				f.jobs, _ = batch.New(batch.Config{})
				f.run(host.OpenScheduler(f.Context(), f.net, framework.SchedulerConfig{}, f.jobs, noLog))
				defer time.Sleep(time.Minute) // for the last deaf function

				call := f.do("ann", "1m")
				for range 6 {
					pod, err := host.OpenAgent(f.Context(), f.net, cfg, host.Executors{"echo": deaf}, noLog)
					f.run(pod, err)
					time.Sleep(10 * time.Second)

					grace, cancel := context.WithTimeout(f.Context(), 5*time.Second)
					go pod.StopInOrder(grace)
					time.Sleep(killedAfter)
					pod.Close()
					cancel()
				}

				f.startWorker()
				require.NoError(f, <-call)
			})
		})
	}
}
