package command

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os/user"
	"path"
	"sync"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const runUsage = `usage: proffer run [flags] -- COMMAND [ARG…]

Runs a command on a cluster through the HTTP API of Mesos, and exits with the command's status. A status of 128 or more means that a
signal ended the command. The command's output is printed while it runs. The states of the task go to standard error.

Without --master, proffer run starts a temporary cluster on this machine. The command runs in its own directory, so use absolute paths
for files. Its standard input is empty. An interrupt kills the task; a second one exits at once.

`

// runOptions are the flags of proffer run.
type runOptions struct {
	remote
	needs   resource.Resources
	role    role.Name
	name    string
	command []string
}

var runCommand = cli.Command{Name: "run", Summary: "run a command on a cluster", Usage: runUsage, Args: cli.ArgsLast, Interrupts: 2, Flags: runFlags}

// run exits with the command's status. It fails if the task was lost or the cluster cannot be reached.
func (o *runOptions) run(c *cli.Call) (err error) {
	c.Stderr = &shared{w: c.Stderr}
	lost := make(chan error, 1)
	var own *daemon.Daemon
	if o.masters == nil {
		if own, err = o.ownCluster(c); c.Ctx.Err() != nil && err != nil {
			return cli.Exit(cli.ExitInterrupted, nil)
		} else if err != nil {
			return inFlags(err)
		}
		go func() { lost <- own.Wait() }()
	}
	status, err := newJob(*o, c.Stdout, c.Stderr, c.Tell).run(c.Ctx, c.AtOnce, lost)
	if own != nil {
		err = cmp.Or(err, own.Stop(c.AtOnce))
	}
	if err != nil {
		status = cmp.Or(status, cli.ExitFail)
	}
	return cli.Exit(status, err)
}

// shared is a writer for several goroutines. Writes are not mixed.
type shared struct {
	mu sync.Mutex
	w  io.Writer
}

func (s *shared) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.w.Write(p)
}

// ownCluster starts a temporary cluster that only this command can use.
func (o *runOptions) ownCluster(c *cli.Call) (*daemon.Daemon, error) {
	o.credential = mesosv1.Credential{Principal: "run", Secret: rand.Text()}
	d, err := daemon.StartLocal(c.Ctx, daemon.LocalConfig{Allocator: offer.Config{Rules: offer.StrictDRF()},
		Server: daemon.Server{Access: mesosv1.Access{Credentials: []mesosv1.Credential{o.credential}}, Log: slog.New(slog.NewTextHandler(c.Stderr, nil))}})
	if err == nil {
		o.masters = []string{d.Status().URL}
	}
	return d, err
}

func runFlags(f *cli.Flags) (check, run cli.Action) {
	var o runOptions
	remote := o.flags(f, "start a temporary cluster")
	cpus := f.String("cpus", "1", "number of `PROCESSORS` for the command")
	mem := f.String("mem", "128", "`MIB` of memory for the command")
	name := f.String("role", string(role.Default), "`ROLE` that gets the resources")
	f.StringVar(&o.name, "name", "", "`NAME` of the task (default: the command's name)")
	return func(c *cli.Call) (err error) {
		if o.command = c.Args; len(o.command) == 0 || o.command[0] == "" {
			return errors.New("name a command, as in: proffer run -- echo hello")
		}
		if o.name == "" {
			o.name = path.Base(o.command[0])
		}
		for _, text := range append([]string{o.name}, o.command...) {
			if !utf8.ValidString(text) {
				return fmt.Errorf("%.80q is not UTF-8, and the HTTP API needs UTF-8; put the command into a script, and run the script", text)
			}
		}
		if o.needs, err = needs(*cpus, *mem); err != nil {
			return err
		}
		if o.role, err = typedRole("role", *name); err != nil {
			return err
		}
		return remote()
	}, o.run
}

// needs reads the resources that a command needs.
func needs(cpus, mem string) (resource.Resources, error) {
	var all []resource.Resource
	for _, n := range []struct{ name, text, unit string }{{"cpus", cpus, "processors"}, {"mem", mem, "MiB"}} {
		amount, err := resource.ParseScalar(n.text)
		if err != nil || amount == 0 {
			return resource.Resources{}, fmt.Errorf("--%s %q: want a number of %s above 0, without a unit", n.name, n.text, n.unit)
		}
		all = append(all, resource.Resource{Name: n.name, Kind: resource.KindScalar, Scalar: amount})
	}
	return resource.New(all...)
}

// userName returns the user of this program, for FrameworkInfo.
func userName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return "nobody"
}
