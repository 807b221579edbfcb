package stream_test

import (
	"bytes"
	"context"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
)

// This file has the code of docs/workers.md for workers in other processes.

func must(err error) { check(err) }

func shout(_ context.Context, task msg.TaskInfo) ([]byte, error) {
	return bytes.ToUpper(task.Data), nil
}

func runWorker(ctx context.Context, address, name, dir string) error {
	machine, err := detect.Host(ctx, detect.Options{ClampToCgroup: true})
	must(err)
	checkpoint, err := dirstore.Open(dir) // offer/agent/dirstore
	must(err)
	defer checkpoint.Close()

	cfg := agent.Config{Info: msg.AgentInfo{Hostname: name, Resources: machine.Resources, Attributes: machine.Attributes}}
	functions := host.Executors{"shout": host.Func(shout)}
	worker, err := host.OpenAgent(ctx, client(address), cfg, functions, host.WithCheckpoint(checkpoint))
	must(err)

	context.AfterFunc(ctx, func() {
		grace, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		worker.StopInOrder(grace)
	})
	return worker.Run(context.Background())
}

func TestWorkerPoolOfTheManual(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dir := t.TempDir()
	cfg := master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()

	network := server(listener)
	store, err := filestore.Open(dir) // offer/registry/filestore
	must(err)
	defer store.Close()
	node, err := host.OpenMaster(ctx, network, cfg, host.WithStore(store))
	must(err)
	info := msg.FrameworkInfo{ID: "jobs", Name: "jobs", Checkpoint: true, FailoverTimeout: time.Hour}

	jobs, err := batch.New(batch.Config{})
	require.NoError(t, err)
	working, stopWorker := context.WithCancel(ctx)
	defer stopWorker()
	workerDir := t.TempDir()

	ended := make(chan error, 3)
	go func() { ended <- node.Run(ctx) }()
	go func() { ended <- host.RunScheduler(ctx, network, info, jobs) }()
	go func() { ended <- runWorker(working, listener.Addr().String(), "worker-1", workerDir) }()

	must(node.Operate(ctx, "", msg.UpdateWeights{Weights: []role.Weight{{Role: "ann", Weight: 3}}}))
	limit, err := quota.Parse("bob", "", "cpus:2") // role/quota
	must(err)
	must(node.Operate(ctx, "", msg.UpdateQuota{Configs: []quota.Config{limit}, Force: true}))

	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "shout"}, Data: []byte("hello")}
	result, err := jobs.Do(ctx, queue.Job{Role: "bob", Needs: resource.MustParse("cpus:0.1;mem:32")}, task)
	require.NoError(t, err)
	require.Equal(t, "HELLO", string(result))

	stopWorker()
	require.NoError(t, <-ended)

	cancel()
	require.NoError(t, <-ended)
	require.NoError(t, <-ended)
}
