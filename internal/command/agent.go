package command

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const agentUsage = `usage: proffer agent --master URL[,URL…] --work-dir DIR [flags]

Runs an agent: it offers this machine to a master (proffer master) and runs tasks as processes. After it has registered, it prints its
id and address. If it cannot reach the master, it retries until the master answers. Its log goes to stderr, one line for each event.
If there are standby masters, name all masters: the agent follows the leader.

If the master has --credentials, the agent needs one of them: the first in its own --credentials, or --master-credentials.

Keep --work-dir when you restart an agent: then it keeps its id, reservations and volumes. An interrupt or SIGTERM ends the agent
and all its tasks within 10 s; a second one kills them at once.

SIGUSR2 ends the agent for an upgrade: tasks of frameworks that ask for it (checkpoint in FrameworkInfo) go on, as they do if the agent
crashes. Start it again within 15 minutes, with the same --listen; else they end.

A task cannot use more mem than it has, and gets its share of the cpus when all are busy. For this the agent must be able to use control
groups (version 2) of Linux: as root, or as a service of systemd with Delegate=yes and DelegateSubgroup=agent. If it cannot, its log
says why.

A task runs as the user who started the agent. If root did, a command can name another user; and with --acls a command that names
none runs as its framework's user, who must exist on this machine.

`

// agentOptions are the flags of proffer agent.
type agentOptions struct {
	clusterConfig
	masters    []msg.Node         // host:port of each
	tls        *tls.Config        // for the masters; nil: plain HTTP
	credential mesosv1.Credential // for the master
	limits     bool               // limit tasks to their cpus and mem
}

// runAgent serves an agent until it is told to end: proffer agent [flags]. See agentUsage.
func runAgent(args []string, _ io.Reader, stdout, stderr io.Writer) int {
	first, second, stop := twoInterrupts()
	defer stop()
	first, stop = orUpgrade(first)
	defer stop()
	defer keepBrokenPipes()()
	o, err := agentFlags(args, stdout, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		return failed(stderr, "agent", exitUsage, err)
	}
	c := newNodes(1, httplink.Config{TLS: o.tls, Principal: o.credential.Principal, Secret: o.credential.Secret})
	c.asked = first
	passHangups()
	log := o.log
	a, err := c.join(first, o, log)
	if err == nil {
		log.Info("started", "version", buildVersion(), "agent", a.URL, "work_dir", o.workDir, "masters", o.masters)
		ready(log, "looks for the master") // the master may be down for a long time
		err = c.await(first, a)
	}
	if err != nil {
		return startFailed(first, stderr, "agent", exitOK, errors.Join(err, c.stop(second)))
	}
	fmt.Fprintf(stdout, "agent %s %s\n", a.ID, a.URL)
	status := c.untilEnd(first, second, stderr, "agent")
	log.Info("stopped")
	return status
}

func agentFlags(args []string, help, stderr io.Writer) (o agentOptions, err error) {
	o.log = newLog(stderr)
	f := newFlags("agent")
	master := f.String("master", "", "`URL` of the master, such as http://10.0.0.1:5050, or URLs of several masters, separated by commas")
	authorities := f.authorities()
	credentials := f.String("master-credentials", "", "`FILE` with credentials; the agent uses the first one to join the master (default: the file of --credentials)")
	f.StringVar(&o.workDir, "work-dir", "", "`DIR` for sandboxes, volumes and the agent's state; it is created if it is missing")
	f.StringVar(&o.resources, "resources", "", "`RESOURCES` of the agent, such as cpus:4;mem:1024. Missing ones are detected")
	f.StringVar(&o.attributes, "attributes", "", "`ATTRIBUTES` of the agent, such as rack:abc;level:10")
	access := f.access(&o.clusterConfig, "127.0.0.1:5051", "`HOST:PORT` of the agent's API, which also serves the files of tasks")
	sandboxes := f.sandboxes(&o.clusterConfig)
	f.BoolVar(&o.limits, "limits", true, "limit tasks to their own cpus and mem, if this system can do it")
	if err := f.parseSettings(args, agentUsage, help, stderr); err != nil {
		return o, err
	}
	switch {
	case f.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q; proffer agent takes flags only", f.Arg(0))
	case o.workDir == "":
		return o, errors.New("name a directory with --work-dir DIR; the agent keeps its tasks' files there")
	}
	urls, err := masterAddresses(*master)
	if err != nil {
		return o, err
	}
	for _, u := range urls {
		o.masters = append(o.masters, msg.Node(u.Host))
	}
	if o.tls, err = authorities(urls[0]); err != nil {
		return o, err
	}
	if err := errors.Join(sandboxes(), access()); err != nil {
		return o, err
	}
	known := o.access.Credentials
	if *credentials != "" {
		if known, err = mesosv1.ReadCredentials(*credentials); err != nil {
			return o, fmt.Errorf("--master-credentials: %w", err)
		}
	}
	if len(known) > 0 {
		o.credential = known[0]
	}
	return o, nil
}

// masterAddresses reads --master: one URL or several, with commas between them.
func masterAddresses(text string) (all []*url.URL, err error) {
	for one := range strings.SplitSeq(text, ",") {
		u, err := masterAddress(one)
		if err != nil {
			return nil, err
		}
		if all = append(all, u); u.Scheme != all[0].Scheme {
			return nil, errors.New("--master: some URLs begin with http and some with https; use the same scheme for all masters")
		}
	}
	return all, nil
}

// masterAddress reads one URL of --master.
func masterAddress(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" ||
		*u != (url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}) || u.Path != "" && u.Path != "/" {
		return nil, errors.New("--master: want http://HOST:PORT or https://HOST:PORT, such as http://10.0.0.1:5050") // the text may contain a password, so the error does not show it
	}
	return u, nil
}

// join starts the agent.
func (c *nodes) join(ctx context.Context, o agentOptions, log *slog.Logger) (*localAgent, error) {
	dir, err := filepath.Abs(o.workDir)
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return nil, fmt.Errorf("--work-dir: %w", err)
	}
	shares, warnings, err := shareHost(ctx, 1, o.resources, o.attributes, dir)
	if err != nil {
		return nil, misuse{err}
	}
	for _, w := range warnings {
		log.Warn(w)
	}
	if os.Geteuid() == 0 && o.authorize == nil {
		log.Warn(asRoot)
	}
	listener, err := listenAgain(o.listen, dir)
	if err != nil {
		return nil, fmt.Errorf("--listen: %w; use port 0 to get a free port", err)
	}
	c.closeLast(listener.Close)
	name, err := nodeName(dir, o.hostname())
	if err != nil {
		return nil, fmt.Errorf("--work-dir: %w", err)
	}
	if o.credential.Principal != "" { // owns the names with this prefix
		name = o.credential.Principal + "/" + name
	}
	leader, follow := followMasters(o.masters, c.network, log)
	return c.startAgent(ctx, o.clusterConfig, agentConfig{name: msg.Node(name), dir: dir, share: shares[0], lasting: true,
		limits: func() *process.Limits { return o.openLimits(dir, log) }, observe: logAgent(log, leader)}, listener, follow)
}

// openLimits returns the limits for tasks. If this agent cannot limit tasks, it logs why and returns nil.
func (o agentOptions) openLimits(dir string, log *slog.Logger) *process.Limits {
	err := errors.New("--limits=false")
	var l *process.Limits
	if o.limits {
		l, err = process.OpenLimits(fmt.Sprintf("%x", sha256.Sum256([]byte(dir)))[:12])
	}
	if err != nil {
		log.Info("tasks are not limited to their cpus and mem", "why", err)
		return nil
	}
	return l
}

// nodeName returns the name by which the master knows the agent of a work directory. It does not depend on the address, and exists before
// the master assigns an id. It must be unique: if two agents register with one name, the master removes the first.
func nodeName(dir, hostname string) (string, error) {
	file := filepath.Join(dir, "node")
	text, err := os.ReadFile(file)
	if name := strings.TrimSpace(string(text)); err == nil && name != "" {
		return name, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	name := hostname + "-" + strings.ToLower(rand.Text()[:10])
	if err := os.WriteFile(file+".new", []byte(name+"\n"), 0o644); err != nil {
		return "", err
	}
	return name, os.Rename(file+".new", file)
}
