package daemon

import (
	"context"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// sharedRunsBytes limits all runs in a shared registry, so that they leave room for the master's own writes. etcd has a quota of 2 GiB,
// and holds a large value twice for a while. The limit is above the limit for one user; otherwise one user could block all others.
const sharedRunsBytes = 640 << 20

// runsHost returns the host for the runs of proffer submit, beside the master of these nodes. Set its Master before use.
func (c *nodes) runsHost(cfg MasterConfig, self msg.Node) *runs.Host {
	h := &runs.Host{Config: runs.Config{Authorize: c.rules(), Log: c.Log}, Network: c.network, Node: self, Leader: func() string {
		if leader := string(c.leader.Node()); leader != c.self {
			return leader
		}
		return ""
	}}
	if !c.local {
		h.Events = c.Log
	}
	h.Lends = cfg.Allocator.Rules.Lend > 0
	h.TimeLimits = runs.TimeLimits{Default: cfg.DefaultTime, Max: cfg.MaxTime}
	h.PrincipalIsUser = len(c.Admins) > 0
	if c.authenticates() && c.Access.Verify == nil { // nothing lists the principals that Verify accepts
		h.Known = func(principal string) bool {
			_, listed := c.access.Load().users[principal]
			return listed
		}
	}
	switch second, has := cfg.Registry.(interface{ Runs() registry.Store }); {
	case cfg.RegistryDir != "":
		h.UseDir(cfg.RegistryDir)
	case has:
		h.OpenStore = func() (registry.Store, error) { return second.Runs(), nil }
		if _, shared := cfg.Registry.(election); shared {
			h.MaxBytes = sharedRunsBytes
		}
	default:
		memory := registry.NewMemory()
		h.OpenStore, h.Temporary = func() (registry.Store, error) { return memory, nil }, true
	}
	return h
}

// hostRuns runs h until the nodes stop.
func (c *nodes) hostRuns(h *runs.Host) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.Run(ctx)
	}()
	c.closeLast(func() error {
		cancel()
		<-done
		return nil
	})
}
