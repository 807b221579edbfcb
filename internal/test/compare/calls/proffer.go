//go:build unix

package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

// profferEngine has a master, workers and a scheduler. Each has its own transport, so all messages between them go over TCP.
type profferEngine struct {
	address   string // of the master
	scheduler *batch.Scheduler
	running   sync.WaitGroup
}

var (
	oneSlot = slotResources(1)
	noLog   = host.WithLogger(slog.New(slog.DiscardHandler))
)

func slotResources(slots int) resource.Resources {
	return resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", slots, 64*slots))
}

func (p *profferEngine) start(ctx context.Context, w workload, job func([]byte) []byte) (err error) {
	if err := p.startMaster(ctx, w); err != nil {
		return err
	}

	functions := host.Executors{"job": host.Func(func(_ context.Context, task msg.TaskInfo) ([]byte, error) {
		return job(task.Data), nil
	})}
	for i := range workers {
		var cfg agent.Config
		cfg.Info = msg.AgentInfo{Hostname: fmt.Sprint("worker-", i), Resources: slotResources(w.slots)}
		cfg.Timeouts.RegistrationBackoff = time.Millisecond // all join during the warm-up
		p.running.Go(func() { _ = host.RunAgent(ctx, stream.New(p.dial), cfg, functions, noLog) })
	}

	if p.scheduler, err = batch.New(batch.Config{}); err != nil {
		return err
	}
	p.running.Go(func() {
		_ = host.RunScheduler(ctx, stream.New(p.dial), msg.FrameworkInfo{Name: "compare"}, p.scheduler, noLog)
	})

	return nil
}

func (p *profferEngine) startMaster(ctx context.Context, w workload) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	p.address = listener.Addr().String()

	rules := offer.DefaultRules(offer.V2)
	rules.Coalesce = cmp.Or(w.coalesce, rules.Coalesce)

	links := stream.New(nil)
	node, err := host.OpenMaster(ctx, links, master.Config{Allocator: offer.Config{Rules: rules}}, noLog)
	if err != nil {
		return err
	}

	p.running.Go(func() { _ = node.Run(ctx) })
	p.running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			p.running.Go(func() { _ = links.Serve(stream.Framed(conn), "") })
		}
	})

	_, err = node.Ask(ctx, "", msg.GetMaster{}) // it answers when it leads
	return err
}

func (p *profferEngine) dial(ctx context.Context, _ msg.Node) (stream.Stream, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", p.address)
	return stream.Framed(conn), err
}

func (p *profferEngine) call(ctx context.Context, tenant string, input []byte) ([]byte, error) {
	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "job"}, Data: input}
	return p.scheduler.Do(ctx, queue.Job{Role: role.Name(tenant), Needs: oneSlot}, task)
}

func (p *profferEngine) outside(context.Context) (usage, error) { return usage{}, nil }

func (p *profferEngine) stop() { p.running.Wait() }
