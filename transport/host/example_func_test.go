package host_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// A worker offers a function under a name, and package batch calls it.
func ExampleFunc() {
	count := host.Func(func(_ context.Context, task msg.TaskInfo) ([]byte, error) {
		return fmt.Append(nil, len(task.Data), " bytes"), nil
	})

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	net := inproc.NewLive(inproc.Config{})
	m, err := host.OpenMaster(ctx, net, master.Config{})
	if err != nil {
		log.Fatal(err)
	}
	go m.Run(ctx)
	machine := msg.AgentInfo{Hostname: "worker-1", Resources: resource.MustParse("cpus:4;mem:1024")}
	go host.RunAgent(ctx, net, agent.Config{Info: machine}, host.Executors{"count": count})
	jobs, err := batch.New(batch.Config{})
	if err != nil {
		log.Fatal(err)
	}
	go host.RunScheduler(ctx, net, msg.FrameworkInfo{Name: "jobs"}, jobs)

	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "count"}, Data: []byte("hello")}
	result, err := jobs.Do(ctx, queue.Job{Needs: resource.MustParse("cpus:1;mem:64")}, task)
	fmt.Println(string(result), err)
	// Output: 5 bytes <nil>
}

// A master with the recommended rules, a weight and a log runs until its context ends.
func ExampleRunMaster() {
	ctx, cancel := context.WithCancel(context.Background())
	net := inproc.NewLive(inproc.Config{}) // between machines, use package stream
	cfg := master.Config{Weights: []role.Weight{{Role: "web", Weight: 3}}}
	ended := make(chan error)
	go func() {
		ended <- host.RunMaster(ctx, net, cfg, host.WithLogger(slog.New(slog.NewJSONHandler(os.Stderr, nil))))
	}()

	// Agents and schedulers join on the same network, with RunAgent and RunScheduler.

	cancel()
	if err := <-ended; err != nil && !errors.Is(err, context.Canceled) { // it may not have opened yet
		log.Fatal(err)
	}
	fmt.Println("stopped")
	// Output: stopped
}
