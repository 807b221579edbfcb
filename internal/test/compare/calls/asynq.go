//go:build unix

package main

import (
	"context"
	"sync"
	"time"

	"github.com/hibiken/asynq"
	"github.com/redis/go-redis/v9"
)

// asynqEngine has a queue for each tenant, which is how asynq shares workers.
//
// A caller of asynq cannot wait for a result. So workers publish their results on one channel of Redis, which is cheaper than storing
// them and polling. Each input is unique and equals its result, so it also identifies the caller.
type asynqEngine struct {
	redis   redisServer
	workers []*asynq.Server
	client  *asynq.Client
	callers sync.Map // a chan string for each input
}

const resultChannel = "results"

func (a *asynqEngine) start(ctx context.Context, w workload, job func([]byte) []byte) error {
	if err := a.redis.start(); err != nil {
		return err
	}

	conn := a.redis.connect()
	a.client = asynq.NewClientFromRedisClient(conn)

	results := conn.Subscribe(ctx, resultChannel)
	context.AfterFunc(ctx, func() { results.Close() })
	if _, err := results.Receive(ctx); err != nil { // the confirmation
		return err
	}
	go a.deliver(ctx, results)

	for range workers {
		if err := a.startWorker(w, job); err != nil {
			return err
		}
	}

	return nil
}

func (a *asynqEngine) startWorker(w workload, job func([]byte) []byte) error {
	cfg := asynq.Config{
		Concurrency: w.slots,
		Queues:      map[string]int{},
		LogLevel:    asynq.FatalLevel,

		TaskCheckInterval: time.Millisecond, // by default, an idle worker sleeps for a second

		// These would scan all queues for kinds of jobs that the workload does not have.
		DelayedTaskCheckInterval: longestRun,
		JanitorInterval:          longestRun,
	}
	for i := range w.tenants {
		cfg.Queues[tenantName(i)] = 1
	}

	conn := a.redis.connect()
	worker := asynq.NewServerFromRedisClient(conn, cfg)
	a.workers = append(a.workers, worker)

	return worker.Start(asynq.HandlerFunc(func(ctx context.Context, task *asynq.Task) error {
		return conn.Publish(ctx, resultChannel, job(task.Payload())).Err()
	}))
}

// deliver hands results to their callers, until the subscription is closed.
func (a *asynqEngine) deliver(ctx context.Context, results *redis.PubSub) {
	for {
		m, err := results.ReceiveMessage(ctx)
		if err != nil {
			return
		}

		if caller, waits := a.callers.LoadAndDelete(m.Payload); waits {
			caller.(chan string) <- m.Payload
		}
	}
}

func (a *asynqEngine) call(ctx context.Context, tenant string, input []byte) ([]byte, error) {
	answer := make(chan string, 1)
	a.callers.Store(string(input), answer)

	if _, err := a.client.EnqueueContext(ctx, asynq.NewTask("job", input), asynq.Queue(tenant)); err != nil {
		return nil, err
	}

	select {
	case output := <-answer:
		return []byte(output), nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (a *asynqEngine) outside(ctx context.Context) (usage, error) { return a.redis.usage(ctx) }

func (a *asynqEngine) stop() {
	for _, worker := range a.workers {
		worker.Shutdown()
	}

	a.redis.stop()
}
