package daemon

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/attach"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// newLauncher gives an agent its launcher, and returns the API that executors use to reach it. No other agent may use its directory.
func (c *nodes) newLauncher(a *agentNode, info msg.AgentInfo) (api *mesosv1.ExecutorAPI, err error) {
	api = mesosv1.WrapAgent(c.network, net.JoinHostPort(info.IP, strconv.Itoa(info.Port)),
		mesosv1.Options{Files: &mesosv1.Sandboxes{WorkDir: a.dir}, ExecutorKey: a.executorKey})
	options := process.Options{SwitchUser: a.SwitchUser || c.Authorize != nil || len(c.Admins) > 0, MinUID: c.minUID(),
		ExecutorEnv: api.Env, FixedEnv: a.share.gpuEnv, Apptainer: a.Apptainer,
		MaxOutput: cmp.Or(a.MaxOutput, math.MaxInt64)} // output is counted only if it has a limit
	if path := os.Getenv("PATH"); path != "" { // so that tasks find the same programs as the user
		options.Env = []msg.EnvVar{{Name: "PATH", Value: path}}
	}
	if options.Limits = c.openLimits(a); options.Limits != nil {
		c.closeLast(options.Limits.Close)
	}
	switch {
	case a.NewLauncher != nil:
		if a.launcher, err = a.NewLauncher(c.network, options); err != nil {
			return nil, &ConfigError{"NewLauncher", err}
		}
	case a.ExecutorArguments != nil:
		lasting := process.Lasting{Dir: filepath.Join(a.dir, "containers"), Arguments: a.ExecutorArguments}
		if a.launcher, err = process.NewLasting(c.network, lasting, options); err != nil {
			return nil, &ConfigError{"WorkDir", err}
		}
	default:
		a.launcher = process.New(c.network, options)
	}
	return api, nil
}

// withAttach adds the route for proffer run --pty and --stdin, if the launcher serves it.
func (a *agentNode) withAttach(next http.Handler) http.Handler {
	l, serves := a.launcher.(interface {
		ServeAttach(http.ResponseWriter, *http.Request, string)
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if serves && r.URL.Path == attach.Path {
			l.ServeAttach(w, r, mesosv1.Principal(r.Context()))
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// offerImages finds the program of Worker.Apptainer, and gives the agent its attribute. It does not run it, because the agent may be root.
func (a *agentNode) offerImages() error {
	if len(a.Apptainer) == 0 {
		return nil
	}
	program, err := exec.LookPath(a.Apptainer[0])
	if err == nil {
		program, err = filepath.Abs(program)
	}
	if err == nil {
		a.Apptainer = append([]string{program}, a.Apptainer[1:]...)
		own := resource.Attribute{Name: taskmeta.ImagesAttribute, Kind: resource.KindText, Text: taskmeta.ImagesValue}
		a.share.attributes, err = resource.NewAttributes(append(slices.Collect(a.share.attributes.All()), own)...)
	}
	if err != nil {
		return &ConfigError{"Apptainer", err}
	}
	return nil
}

// openLimits returns as much of an agent's limits and scope as this host allows, or nil. It logs what is missing.
func (c *nodes) openLimits(a *agentNode) *process.Limits {
	name := fmt.Sprintf("%x", sha256.Sum256([]byte(a.dir)))[:12]
	if !a.NoLimits {
		o := process.LimitOptions{Scope: a.TasksScope, Processes: a.MaxProcesses}
		limits, err := o.Open(name)
		if err != nil && o.Scope { // limits may work without it
			noScope := err
			o.Scope = false
			if limits, err = o.Open(name); err == nil {
				c.Log.Warn(noScopeWarning, "why", noScope)
			}
		}
		if err == nil {
			if a.MaxProcesses >= 0 && !limits.LimitsProcesses() {
				c.Log.Info("tasks have no limit for processes", "why", "it needs the controller pids, and in a service of systemd --tasks-scope")
			}
			return limits
		}
		c.Log.Info("tasks are not limited to their cpus and mem", "why", err)
	}
	if !a.TasksScope {
		return nil
	}
	limits, err := process.LimitOptions{Scope: true, NoLimits: true}.Open(name)
	if err != nil {
		c.Log.Warn(noScopeWarning, "why", err)
	}
	return limits
}

const noScopeWarning = "tasks have no scope of their own, so systemd neither limits nor stops them while the agent is down"
