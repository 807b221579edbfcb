package wire

import (
	"github.com/proffer-go/proffer/offer/msg"
)

// The functions of this file list the fields of tasks.proto for tasks and executors.

func taskInfo(o *Object, t *msg.TaskInfo) {
	Text(o, "name", &t.Name, Must)
	ID(o, "task_id", &t.ID, Must)
	ID(o, "agent_id", &t.Agent, Must)
	Resources(o, "resources", &t.Resources)
	Pointer(o, "executor", &t.Executor, ExecutorInfo)
	Blob(o, "data", &t.Data, May)
	Pointer(o, "command", &t.Command, CommandInfo)
	Pointer(o, "health_check", &t.HealthCheck, HealthCheck)
	labels(o, "labels", &t.Labels)
	killPolicy(o, &t.Kill)
	Pointer(o, "check", &t.Check, checkInfo)
	span(o, "max_completion_time", &t.MaxCompletion)
	Limits(o, "limits", &t.Limits, &t.Unlimited)
	Opaque(o, "container", &t.Container)
	Opaque(o, "discovery", &t.Discovery)
}

func killPolicy(o *Object, p *msg.KillPolicy) {
	if o.reading || p.Grace != 0 {
		Message(o, "kill_policy", May, func(o *Object) { span(o, "grace_period", &p.Grace) })
	}
}

var executorTypes = []string{"DEFAULT", "CUSTOM"}

func ExecutorInfo(o *Object, e *msg.ExecutorInfo) {
	ID(o, "executor_id", &e.ID, Must)
	kind := "CUSTOM"
	if e.Type == msg.ExecutorDefault {
		kind = "DEFAULT"
	}
	enum(o, "type", &kind, executorTypes, May)
	if kind == "DEFAULT" {
		e.Type = msg.ExecutorDefault
	}
	ID(o, "framework_id", &e.Framework, May)
	Text(o, "name", &e.Name, May)
	Blob(o, "data", &e.Data, May)
	Resources(o, "resources", &e.Resources)
	Pointer(o, "command", &e.Command, CommandInfo)
	span(o, "shutdown_grace_period", &e.ShutdownGrace)
	labels(o, "labels", &e.Labels)
	Opaque(o, "container", &e.Container)
	Opaque(o, "discovery", &e.Discovery)
}

func CommandInfo(o *Object, c *msg.CommandInfo) {
	if o.reading {
		c.Shell = true // default
	}
	Flag(o, "shell", &c.Shell)
	Text(o, "value", &c.Value, May)
	Texts(o, "arguments", &c.Arguments)
	Text(o, "user", &c.User, May)
	List(o, "uris", &c.URIs, uri)
	if o.reading || len(c.Env) > 0 {
		Message(o, "environment", May, func(o *Object) { List(o, "variables", &c.Env, envVar) })
	}
}

func envVar(o *Object, v *msg.EnvVar) {
	Text(o, "name", &v.Name, Must)
	Text(o, "value", &v.Value, May)
	if o.reading || len(v.Secret) > 0 {
		kind := "SECRET"
		Text(o, "type", &kind, May)
		Opaque(o, "secret", &v.Secret)
	}
}

func uri(o *Object, u *msg.URI) {
	if o.reading {
		u.Extract = true // default
	}
	Text(o, "value", &u.Value, Must)
	Flag(o, "executable", &u.Executable)
	Flag(o, "extract", &u.Extract)
	Flag(o, "cache", &u.Cache)
	Text(o, "output_file", &u.OutputFile, May)
}

// checkKinds are the names of the kinds of checks in the API.
var checkKinds = []string{msg.CheckCommand.String(), msg.CheckHTTP.String(), msg.CheckTCP.String()}

// checkKind writes the kind of a check. It does not read it, because the fields that are set show the kind.
func checkKind(o *Object, k msg.CheckKind) {
	name := k.String()
	if !o.reading && k != msg.CheckUnknown {
		enum(o, "type", &name, checkKinds, May)
	}
}

func checkInfo(o *Object, c *msg.CheckInfo) {
	checkKind(o, c.Kind())
	Pointer(o, "command", &c.Command, func(o *Object, c *msg.CommandInfo) {
		Message(o, "command", Must, func(o *Object) { CommandInfo(o, c) })
	})
	Pointer(o, "http", &c.HTTP, httpCheck)
	checkTimes(o, c)
}

func checkTimes(o *Object, c *msg.CheckInfo) {
	Pointer(o, "tcp", &c.TCP, func(o *Object, t *msg.TCPCheck) { Number(o, "port", &t.Port, Must) })
	wait(o, "delay_seconds", &c.Delay)
	wait(o, "interval_seconds", &c.Interval)
	timeout(o, "timeout_seconds", &c.Timeout)
}

func httpCheck(o *Object, h *msg.HTTPCheck) {
	Number(o, "port", &h.Port, Must)
	Text(o, "path", &h.Path, May)
}

func HealthCheck(o *Object, h *msg.HealthCheckInfo) {
	checkKind(o, h.Kind())
	Pointer(o, "command", &h.Command, CommandInfo)
	Pointer(o, "http", &h.HTTP, func(o *Object, h *msg.HTTPCheck) {
		httpCheck(o, h)
		Text(o, "scheme", &h.Scheme, May)
		numbers(o, "statuses", &h.Statuses)
	})
	checkTimes(o, &h.CheckInfo)
	Number(o, "consecutive_failures", &h.Failures, May)
	wait(o, "grace_period_seconds", &h.Grace)
}
