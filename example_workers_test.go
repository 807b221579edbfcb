package proffer_test

import (
	"bytes"
	"context"
	"fmt"
	"log"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

func shout(_ context.Context, task msg.TaskInfo) ([]byte, error) {
	return bytes.ToUpper(task.Data), nil
}

func Example_workerPool() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	network := inproc.NewLive(inproc.Config{})

	cfg := master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
	node, err := host.OpenMaster(ctx, network, cfg)
	must(err)
	go func() { must(node.Run(ctx)) }()

	worker := agent.Config{Info: msg.AgentInfo{Hostname: "worker-1", Resources: resource.MustParse("cpus:4;mem:1024")}}
	go func() { must(host.RunAgent(ctx, network, worker, host.Executors{"shout": host.Func(shout)})) }()

	jobs, err := batch.New(batch.Config{})
	must(err)
	info := msg.FrameworkInfo{Name: "jobs"}
	go func() { must(host.RunScheduler(ctx, network, info, jobs)) }()

	needs := resource.MustParse("cpus:1;mem:64")
	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "shout"}, Data: []byte("hello")}
	result, err := jobs.Do(ctx, queue.Job{Role: "ann", Needs: needs}, task)
	fmt.Println(string(result), err)
	// Output:
	// HELLO <nil>
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
