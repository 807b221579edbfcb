package host

import (
	"context"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// start makes an executor's sandbox, fetches its files, and launches it.
func (n *AgentNode) start(s agent.Start) {
	n.exits.runs[s.Container] = 0
	err := n.volumes.Sandbox(s.Directory)
	if err == nil {
		err = n.noteUser(s)
	}
	if f, ok := n.launcher.(Fetcher); ok && err == nil && len(s.Fetch()) > 0 {
		n.fetch(f, s)
		return
	}
	n.launch(s, err)
}

// fetch fetches an executor's files and then launches it. For a live node it fetches on another goroutine.
func (n *AgentNode) fetch(f Fetcher, s agent.Start) {
	ctx, cancel := context.WithCancel(context.Background())
	n.fetching[s.Container] = cancel
	fetched := func(err error) {
		if err == nil {
			err = ctx.Err() // it was stopped meanwhile
		}
		cancel()
		delete(n.fetching, s.Container)
		n.launch(s, err)
	}
	if n.opts.hand {
		fetched(f.Fetch(ctx, s))
		return
	}
	n.inBackground(func() {
		err := f.Fetch(ctx, s)
		n.push(item{do: func() { fetched(err) }})
	})
	n.inBackground(func() {
		select {
		case <-n.gone:
			cancel()
		case <-ctx.Done():
		}
	})
}

// launch launches an executor, unless err has an earlier error. The machine gets Started before Exited, however soon the executor
// ends.
func (n *AgentNode) launch(s agent.Start, err error) {
	r := n.watch(s.Container, s.Directory)
	if err == nil {
		err = n.launcher.Start(s, r.exited)
	}
	if err != nil {
		delete(n.exits.runs, s.Container)
		n.push(item{in: msg.StartFailed{Container: s.Container, Err: recordable(err.Error())}})
		return
	}
	n.push(item{in: msg.Started{Container: s.Container}})
	r.started()
}

// stop stops an executor. If its files are still being fetched, it is not launched.
func (n *AgentNode) stop(c msg.ContainerID) {
	if cancel := n.fetching[c]; cancel != nil {
		cancel()
		return
	}
	n.launcher.Stop(c)
}
