package main

import (
	"context"
	"fmt"
	"log"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// square is the work. A job may run twice if its worker fails.
func square(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
	log.Printf("%s starts job %s", *name, task.Data)
	n, err := strconv.Atoi(string(task.Data))
	select {
	case <-time.After(*work):
		return fmt.Append(nil, n*n), err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func runWorker(ctx context.Context) error {
	checkpoint := must(dirstore.Open(*dir + "/worker-" + *name)) // so that it is the same agent after a restart
	defer checkpoint.Close()
	machine := must(detect.Host(ctx, detect.Options{Resources: *stated}))
	cfg := agent.Config{Info: msg.AgentInfo{Hostname: *name, Resources: machine.Resources, Attributes: machine.Attributes}}
	node := must(host.OpenAgent(ctx, client(*address), cfg, host.Executors{"square": host.Func(square)}, host.WithCheckpoint(checkpoint)))
	context.AfterFunc(ctx, func() { node.StopInOrder(context.Background()) })
	return node.Run(context.Background()) // the end of this context would kill the tasks
}
