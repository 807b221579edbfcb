package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	// registerWithin limits the time of the start. Agents in this process register within milliseconds, unless the disk is slow.
	registerWithin = time.Minute
	// mesosVersion is the version that clients see. They expect a version of Mesos, and the API behaves like this one.
	mesosVersion = "1.12.0"
	// gentleEnd is the time from SIGTERM to SIGKILL when the program ends its tasks.
	gentleEnd = 6 * time.Second
)

// clusterConfig says how to run a cluster. A master or an agent that runs alone reads some of the fields.
type clusterConfig struct {
	listen                *net.TCPAddr // of the master; agents take the ports after it, or any if they are taken
	agents                int
	resources, attributes string
	workDir               string        // "": a temporary one, which is removed at the end
	maxOutput             int64         // bytes: process.Options.MaxOutput
	keepSandboxes         time.Duration // 0: a week
	rules                 offer.Rules
	access                mesosv1.Access
	certificate           *certificate // nil: plain HTTP
	name                  string       // of this machine, as its certificate has it; "": the system's
	log                   *slog.Logger
	authorize             func(master.Request) error // nil: everybody may do everything
}

// startCluster starts a cluster and waits until the master knows all agents. It calls warn for problems that do not prevent the start.
func startCluster(ctx context.Context, cfg clusterConfig, warn func(string)) (*nodes, error) {
	c := newNodes(cfg.agents+1, httplink.Config{})
	if err := c.start(ctx, cfg, warn); err != nil {
		return nil, errors.Join(err, c.stop(ctx))
	}
	return c, nil
}

func (c *nodes) start(ctx context.Context, cfg clusterConfig, warn func(string)) error {
	ctx, cancel := context.WithTimeoutCause(ctx, registerWithin, errors.New("the agents did not register in time"))
	defer cancel()
	listener, err := net.ListenTCP("tcp", cfg.listen)
	if err != nil {
		return fmt.Errorf("--listen: %w; use port 0 to get a free port", err)
	}
	c.closeLast(listener.Close)
	dir := cfg.workDir
	if dir == "" {
		if dir, err = os.MkdirTemp("", "proffer-"); err != nil {
			return err
		}
		c.closeLast(func() error { return removeAll(dir) })
		if err := os.Chmod(dir, 0o711); err != nil { // tasks may run as other users, who must reach their sandboxes
			return err
		}
	} else if dir, err = filepath.Abs(dir); err != nil {
		return fmt.Errorf("--work-dir: %w", err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("--work-dir: %w", err)
	}
	shares, warnings, err := shareHost(ctx, cfg.agents, cfg.resources, cfg.attributes, dir)
	if err != nil {
		return misuse{err}
	}
	for _, w := range warnings {
		warn(w)
	}
	var remembers []host.Option
	if cfg.workDir != "" {
		store, err := filestore.Open(filepath.Join(dir, "master"))
		if err != nil {
			return fmt.Errorf("--work-dir: %w", err)
		}
		c.closeLast(store.Close)
		remembers = append(remembers, host.WithStore(store))
	}
	if err := c.startMaster(ctx, cfg, listener, host.DefaultMaster, remembers...); err != nil {
		return err
	}
	if err := c.awaitLead(ctx); err != nil {
		return err
	}
	for i, s := range shares { // one after the other, so that ids and names have the same order
		if err := c.startNear(ctx, cfg, i+1, s, dir); err != nil {
			return fmt.Errorf("agent %d: %w", i+1, err)
		}
	}
	return nil
}

// startNear starts the n-th agent beside the master, and waits until the master knows it.
func (c *nodes) startNear(ctx context.Context, cfg clusterConfig, n int, s hostShare, dir string) error {
	listener, err := listenNear(cfg.listen, n)
	if err != nil {
		return err
	}
	c.closeLast(listener.Close)
	name := fmt.Sprintf("agent-%d", n)
	// Agents of one process cannot flood their master.
	a, err := c.startAgent(ctx, cfg, agentConfig{name: msg.Node(name), dir: filepath.Join(dir, name), share: s, backoff: time.Millisecond}, listener)
	if err != nil {
		return err
	}
	return c.await(ctx, a)
}

// startFailed prints why a cluster did not start, and returns the exit status.
func startFailed(ctx context.Context, stderr io.Writer, name string, interrupted int, err error) int {
	switch {
	case ctx.Err() != nil:
		return interrupted
	case errors.As(err, new(misuse)):
		return failed(stderr, name, exitUsage, err)
	}
	return failed(stderr, name, exitFail, err)
}

// removeAll removes a directory, even if tasks have made a part of it read-only.
func removeAll(dir string) error {
	if os.RemoveAll(dir) == nil {
		return nil
	}
	_ = filepath.WalkDir(dir, func(at string, d fs.DirEntry, err error) error {
		if d != nil && d.IsDir() {
			_ = os.Chmod(at, 0o700)
		}
		return nil
	})
	return os.RemoveAll(dir)
}
