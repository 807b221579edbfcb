package command

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/url"
	"os/user"
	"path"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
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
	masters    []string // URLs; nil: none
	needs      resource.Resources
	role       role.Name
	name       string
	credential mesosv1.Credential
	tls        *tls.Config // for the master and its agents; nil: plain HTTP
	command    []string
}

// runRun runs a command on a cluster: proffer run [flags] -- COMMAND. See runUsage. It returns the command's exit status, exitFail if the
// task was lost or the cluster cannot be reached, and exitUsage for invalid flags.
func runRun(args []string, _ io.Reader, stdout, stderr io.Writer) int {
	first, second, stop := twoInterrupts()
	defer stop()
	defer keepBrokenPipes()()
	return runUntil(first, second, args, stdout, stderr)
}

// runUntil kills the task when ctx ends, and returns at once when atOnce ends.
func runUntil(ctx, atOnce context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := runFlags(args, stdout)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		return failed(stderr, "run", exitUsage, err)
	}
	stderr = &shared{w: stderr}
	tell := func(text string) { fmt.Fprintln(stderr, "proffer run:", text) }
	var own *nodes
	var lost <-chan error
	if o.masters == nil {
		if own, err = o.ownCluster(ctx, tell); err != nil {
			return startFailed(ctx, stderr, "run", exitInterrupted, err)
		}
		o.masters, lost = []string{own.URL}, own.ended
	}
	status, err := newJob(o, stdout, stderr, tell).run(ctx, atOnce, lost)
	if own != nil {
		err = errors.Join(err, own.stop(atOnce))
	}
	if err != nil {
		return failed(stderr, "run", cmp.Or(status, exitFail), err)
	}
	return status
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
func (o *runOptions) ownCluster(ctx context.Context, warn func(string)) (*nodes, error) {
	o.credential = mesosv1.Credential{Principal: "run", Secret: rand.Text()}
	return startCluster(ctx, clusterConfig{listen: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, agents: 1, rules: offer.StrictDRF(),
		access: mesosv1.Access{Credentials: []mesosv1.Credential{o.credential}}}, warn)
}

func runFlags(args []string, help io.Writer) (o runOptions, err error) {
	f := newFlags("run")
	master := f.String("master", "", "`URL` of a master, such as http://127.0.0.1:5050, or URLs of several masters, separated by commas (default: start a temporary cluster)")
	cpus := f.String("cpus", "1", "number of `PROCESSORS` for the command")
	mem := f.String("mem", "128", "`MIB` of memory for the command")
	name := f.String("role", string(role.Default), "`ROLE` that gets the resources")
	f.StringVar(&o.name, "name", "", "`NAME` of the task (default: the command's name)")
	authorities := f.authorities()
	credentials := f.String("credentials", "", "`FILE` with credentials, as for proffer local; the first one is used")
	if err := f.parse(args, runUsage, help); err != nil {
		return o, err
	}
	if o.command = f.Args(); len(o.command) == 0 || o.command[0] == "" {
		return o, errors.New("name a command, as in: proffer run -- echo hello")
	}
	if o.name == "" {
		o.name = path.Base(o.command[0])
	}
	for _, text := range append([]string{o.name}, o.command...) {
		if !utf8.ValidString(text) {
			return o, fmt.Errorf("%.80q is not UTF-8, and the HTTP API needs UTF-8; put the command into a script, and run the script", text)
		}
	}
	if o.needs, err = needs(*cpus, *mem); err != nil {
		return o, err
	}
	if o.role, err = typedRole("role", *name); err != nil {
		return o, err
	}
	at := &url.URL{}
	if *master != "" {
		for text := range strings.SplitSeq(*master, ",") {
			if at, err = masterURL(text); err != nil {
				return o, err
			}
			o.masters = append(o.masters, strings.TrimSuffix(at.String(), "/"))
		}
	}
	if o.tls, err = authorities(at); err != nil {
		return o, err
	}
	if *credentials == "" {
		return o, nil
	}
	if o.masters == nil {
		return o, errors.New("--credentials needs --master; a temporary cluster makes its own credentials")
	}
	all, err := mesosv1.ReadCredentials(*credentials)
	if err != nil {
		return o, fmt.Errorf("--credentials: %w", err)
	}
	o.credential = all[0]
	return o, nil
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

// masterURL reads --master; host:port will do.
func masterURL(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return nil, errors.New("--master: want a URL such as http://127.0.0.1:5050, without a password") // the text may contain one, so the error does not show it
	}
	return u, nil
}

// userName returns the user of this program, for FrameworkInfo.
func userName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return "nobody"
}
