package daemon_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os/user"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// sweep is a master and an agent with logins, to which the owner gives marked work.
type sweep struct {
	t             *testing.T
	master, agent string // URLs
	client        *mesosv1.Client
	user          string       // of the tasks
	web           *net.TCPAddr // fails all downloads and checks
	markers       markers
	transcript    transcript

	ids     int      // the number of tasks so far
	runs    []string // the ids of the submitted runs
	sandbox string   // a query that names a task and its output
}

// These mark what reflection cannot find.
const (
	headerMark  = "a header"
	troubleMark = "the cause of an agent's trouble"
)

var taskResources = resource.MustParse("cpus:1;mem:64")

func startSweep(t *testing.T) *sweep {
	me, err := user.Current()
	require.NoError(t, err)

	web := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(web.Close)

	s := &sweep{t: t, user: me.Username, web: web.Listener.Addr().(*net.TCPAddr)}
	s.markers.web = s.web.String()

	log := slog.NewTextHandler(s.transcript.writer(logReader, "the daemons"), &slog.HandlerOptions{Level: slog.LevelDebug})
	server := daemon.Server{Authorize: onlyOwnSandboxes, Log: slog.New(log)}
	for _, name := range []string{owner, otherUser, monitor} {
		server.Access.Credentials = append(server.Access.Credentials, mesosv1.Credential{Principal: name, Secret: name})
	}

	s.master = started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Server: server, RegistryDir: t.TempDir()})).Status().URL
	s.client = &mesosv1.Client{URL: s.master, User: owner, Password: owner}

	agent := started(t)(daemon.StartAgent(t.Context(), daemon.AgentConfig{
		Server:     server,
		Masters:    []string{address(s.master)},
		Credential: server.Access.Credentials[0],
		NoLimits:   true,
		Worker:     daemon.Worker{WorkDir: t.TempDir(), Resources: "cpus:1000;mem:100000;disk:1000"},
	}))
	s.agent = await(t, agent, daemon.Joined).Agents[0].URL
	return s
}

// launchMarkedTasks launches a task and a group for each marked text.
func (s *sweep) launchMarkedTasks() {
	var launches []msg.Operation
	stream, o := subscribe(s.t, s.client, s.user)
	awaited := map[msg.TaskID]msg.TaskInfo{}

	header := resource.Label{Key: taskmeta.HeaderPrefix + "token", Value: new(s.markers.next(headerMark))}
	for _, task := range append(markEach[msg.TaskInfo](&s.markers, "task"), msg.TaskInfo{Labels: []resource.Label{header}}) {
		s.completeTask(&task, o.Agent)
		launches = append(launches, msg.Launch(task))

		if answers(task.Executor) {
			awaited[task.ID] = task
		}
	}

	for _, group := range markEach[msg.LaunchGroup](&s.markers, "group") {
		s.completeGroup(&group, o.Agent)
		launches = append(launches, msg.Operation{Do: group})

		if answers(&group.Executor) {
			awaited[group.Tasks[0].ID] = group.Tasks[0]
		}
	}

	s.launch(stream, o, launches, awaited)
}

// leaveAgentInTrouble launches a task that cannot start. As it is the last one, the agent's row in the master keeps its cause.
func (s *sweep) leaveAgentInTrouble() {
	stream, o := subscribe(s.t, s.client, s.user)
	task := msg.TaskInfo{Command: &msg.CommandInfo{Value: "/x " + s.markers.next(troubleMark)}}
	s.completeTask(&task, o.Agent)

	s.launch(stream, o, []msg.Operation{msg.Launch(task)}, map[msg.TaskID]msg.TaskInfo{task.ID: task})
}

// launch returns when each awaited task has ended, or runs and has had its health check.
func (s *sweep) launch(stream *mesosv1.Stream, o msg.Offer, launches []msg.Operation, awaited map[msg.TaskID]msg.TaskInfo) {
	ctx := s.t.Context()
	require.NoError(s.t, stream.Call(ctx, msg.Suppress{}))
	require.NoError(s.t, stream.Call(ctx, msg.Accept{Offers: []msg.OfferID{o.ID}, Operations: launches}))

	for len(awaited) > 0 {
		m, err := stream.Next()
		require.NoError(s.t, err)

		update, _ := m.(msg.Update)
		status := update.Status
		if !status.UUID.IsZero() {
			require.NoError(s.t, stream.Call(ctx, msg.Acknowledge{Agent: o.Agent, Task: status.Task, UUID: status.UUID}))
		}

		runs := status.State == msg.TaskRunning
		if runs && s.sandbox == "" {
			output := fmt.Sprintf("/frameworks/%s/executors/%s/runs/latest/stdout", o.Framework, cmp.Or(string(status.Executor), string(status.Task)))
			s.sandbox = url.Values{"framework": {string(o.Framework)}, "agent": {string(o.Agent)}, "task": {string(status.Task)},
				"file": {"stdout"}, "path": {output}}.Encode()
		}

		isChecked := awaited[status.Task].HealthCheck == nil || status.Healthy != nil
		if status.State.Terminal() || runs && isChecked {
			delete(awaited, status.Task)
		}
	}
}

// staying is a program that runs until the test ends. It ignores further arguments.
var staying = []string{"sh", "-c", "exec sleep 600"}

// answers reports whether the tasks of an executor get an update: it is built in, or its program is missing.
func answers(e *msg.ExecutorInfo) bool {
	return e == nil || e.Command == nil || e.Command.Value != staying[0]
}

// completeTask adds what a task needs beside its marked text.
func (s *sweep) completeTask(t *msg.TaskInfo, agent offer.AgentID) {
	s.ids++
	t.ID = cmp.Or(t.ID, msg.TaskID(fmt.Sprint("t", s.ids)))
	t.Agent = cmp.Or(t.Agent, agent)
	t.Resources = taskResources

	if e := t.Executor; e != nil {
		e.ID = cmp.Or(e.ID, msg.ExecutorID(fmt.Sprint("e", s.ids)))
		e.Command = s.completeCommand(e.Command, staying)
	} else {
		t.Command = s.completeCommand(t.Command, staying)
	}

	if t.Check != nil {
		s.completeCheck(t.Check)
	}
	if h := t.HealthCheck; h != nil {
		s.completeCheck(&h.CheckInfo)
		h.Grace, h.Failures = 1, msg.NeverKill
	}
}

func (s *sweep) completeGroup(g *msg.LaunchGroup, agent offer.AgentID) {
	if len(g.Tasks) == 0 {
		g.Tasks = make([]msg.TaskInfo, 1)
	}
	s.completeTask(&g.Tasks[0], agent)

	e := &g.Executor
	if isUnmarked := reflect.ValueOf(*e).IsZero(); isUnmarked {
		e.ID = "shared" // each executor is a process, which takes time to start
	}
	e.ID = cmp.Or(e.ID, msg.ExecutorID(fmt.Sprint("g", s.ids)))
	e.Resources = resource.MustParse("cpus:1;mem:64;disk:1")
	if e.Command == nil {
		e.Type = msg.ExecutorDefault
	} else {
		e.Command = s.completeCommand(e.Command, staying)
	}
}

func (s *sweep) completeCheck(c *msg.CheckInfo) {
	c.Delay = time.Millisecond
	if c.HTTP != nil {
		c.HTTP.Port = s.web.Port
	} else {
		c.Command = s.completeCommand(c.Command, []string{"false"})
	}
}

func (s *sweep) completeCommand(c *msg.CommandInfo, program []string) *msg.CommandInfo {
	c = cmp.Or(c, &msg.CommandInfo{})
	if c.Value == "" {
		c.Value = program[0]
		c.Arguments = slices.Concat(program, c.Arguments)
	}

	for i, v := range c.Env {
		c.Env[i].Name = cmp.Or(v.Name, "A")
	}
	for i, uri := range c.URIs {
		c.URIs[i].Value = cmp.Or(uri.Value, fmt.Sprintf("http://%s/file", s.web))
	}
	return c
}

// submitMarkedRuns returns when each valid run has failed, or can never start.
func (s *sweep) submitMarkedRuns() {
	for key, spec := range markEach[runner.Spec](&s.markers, "run") {
		list := completeRun(&spec)
		request, err := json.Marshal(map[string]any{"key": fmt.Sprint(key), "user": s.user, "spec": spec})
		require.NoError(s.t, err)

		var receipt struct{ ID string }
		if json.Unmarshal(s.fetch(owner, s.master+"/runs", string(request)+"\n"+list), &receipt) == nil {
			s.runs = append(s.runs, receipt.ID)
		}
	}

	over := regexp.MustCompile(`"exit_status"|"never":true`)
	for _, id := range s.runs {
		isOver := func() bool { return over.Match(s.fetch(owner, s.master+"/runs/"+id+"?why", "")) }
		require.Eventually(s.t, isOver, 5*time.Minute, 10*time.Millisecond, id)
	}
}

// completeRun adds what a run needs beside its marked text. It returns the list of items, which is not a part of the JSON.
func completeRun(spec *runner.Spec) (list string) {
	spec.Name = cmp.Or(spec.Name, "run")
	spec.Role = cmp.Or(spec.Role, role.Default)
	spec.Needs = taskResources

	for _, pairs := range [][]runner.Pair{spec.Env, spec.On} {
		for i, p := range pairs {
			pairs[i].Name = cmp.Or(p.Name, "A")
		}
	}

	if spec.Many != nil {
		spec.Command = []string{"{}"}
		return "1\n" + spec.Many.Items[0]
	}
	if spec.Command == nil {
		spec.Command = []string{"false"}
	}
	return ""
}

// subscribeMarkedFrameworks subscribes a framework for each marked text. They never answer an offer, so they must come last.
func (s *sweep) subscribeMarkedFrameworks() {
	for _, info := range markEach[msg.FrameworkInfo](&s.markers, "framework") {
		s.completeFramework(&info)

		stream, err := s.client.Subscribe(s.t.Context(), msg.Subscribe{Framework: info})
		if err != nil { // a refusal, which may be in the log
			continue
		}
		s.t.Cleanup(func() { _ = stream.Close() })
	}
}

func (s *sweep) completeFramework(info *msg.FrameworkInfo) {
	info.Name = cmp.Or(info.Name, "marked")
	info.User = cmp.Or(info.User, s.user)
	if info.Roles == nil {
		info.Roles = []role.Name{role.Default}
	}

	for _, group := range info.Constraints[role.Default] {
		for i, c := range group.Attributes {
			group.Attributes[i] = offer.Constraint{Name: cmp.Or(c.Name, "A"), Is: offer.Equals, Value: cmp.Or(c.Value, "a")}
		}
	}
}
