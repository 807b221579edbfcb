//go:build unix

package mesosv1_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// agentRules let ann read what the user daemon runs, bob what nobody runs, and only ops flags and metrics.
const agentRules = `{"permissive": false,
	"access_sandboxes": [{"principals": {"values": ["ann"]}, "users": {"values": ["daemon"]}}, {"principals": {"values": ["bob"]}, "users": {"values": ["nobody"]}}],
	"view_frameworks": [{"principals": {"type": "ANY"}, "users": {"type": "ANY"}}],
	"view_executors": [{"principals": {"type": "ANY"}, "users": {"type": "ANY"}}],
	"view_tasks": [{"principals": {"type": "ANY"}, "users": {"type": "ANY"}}],
	"view_flags": [{"principals": {"values": ["ops"]}, "flags": {"type": "ANY"}}],
	"get_endpoints": [{"principals": {"values": ["ops"]}, "paths": {"values": ["/metrics/snapshot"]}}]}`

// teamAgent is a root agent with agentRules, and the scheduler of a framework of the user daemon.
type teamAgent struct {
	framework.NopScheduler
	t       *testing.T
	api     mesosv1.AgentAPI
	driver  framework.Driver
	id      offer.FrameworkID
	offers  chan msg.Offer
	updates chan msg.TaskStatus
}

func (c *teamAgent) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	c.driver, c.id = d, id
}
func (c *teamAgent) ResourceOffers(_ framework.Driver, all []msg.Offer) { c.offers <- all[0] }
func (c *teamAgent) StatusUpdate(_ framework.Driver, s msg.TaskStatus)  { c.updates <- s }

func newTeamAgent(t *testing.T) *teamAgent {
	for _, name := range []string{"daemon", "nobody"} {
		if _, err := user.Lookup(name); err != nil || os.Geteuid() != 0 {
			t.Skip("this test needs root, and the user ", name)
		}
	}
	top := t.TempDir()
	require.NoError(t, os.Chmod(filepath.Dir(top), 0o711))
	ctx, cancel := context.WithCancel(context.Background())
	network := inproc.NewLive(inproc.Config{})
	m, err := host.OpenMaster(ctx, network, master.Config{})
	require.NoError(t, err)
	launcher := process.New(network, process.Options{SwitchUser: true, MaxOutput: 1 << 20})
	a, err := host.OpenAgent(ctx, network, agent.Config{WorkDir: top + "/work", Timeouts: agent.Timeouts{RegistrationBackoff: time.Millisecond},
		Info: msg.AgentInfo{Hostname: "a", IP: "127.0.0.1", Port: 1, Resources: resource.MustParse("cpus:8;mem:1024;disk:10")}}, nil, host.WithLauncher(launcher))
	require.NoError(t, err)
	rules, err := acl.Parse([]byte(agentRules))
	require.NoError(t, err)
	c := &teamAgent{t: t, offers: make(chan msg.Offer, 100), updates: make(chan msg.TaskStatus, 100),
		api: mesosv1.AgentAPI{Files: mesosv1.Sandboxes{WorkDir: top + "/work"}, Authorize: rules.Authorize, Do: a.Do}}
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(ctx) })
	running.Go(func() { _ = a.Run(ctx) })
	running.Go(func() {
		_ = host.RunScheduler(ctx, network, msg.FrameworkInfo{Name: "f", User: "daemon", Roles: []role.Name{"r"}}, c)
	})
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return c
}

func teamTask(id, user, line string) msg.TaskInfo {
	return msg.TaskInfo{ID: msg.TaskID(id), Resources: resource.MustParse("cpus:1;mem:32"), Command: &msg.CommandInfo{Value: line, Shell: true, User: user}}
}

// launch launches a task or a group, and waits until all its tasks are in a state.
func (c *teamAgent) launch(until msg.TaskState, tasks ...msg.TaskInfo) {
	timeout := time.After(time.Minute)
	for offers, left := c.offers, len(tasks); left > 0; {
		select {
		case o := <-offers:
			for i := range tasks {
				tasks[i].Agent = o.Agent
			}
			op := msg.Launch(tasks...)
			if offers = nil; len(tasks) > 1 {
				op = msg.Operation{Do: msg.LaunchGroup{Tasks: tasks,
					Executor: msg.ExecutorInfo{ID: "group", Type: msg.ExecutorDefault, Resources: resource.MustParse("cpus:1;mem:32;disk:1")}}}
			}
			require.NoError(c.t, framework.Answer(c.driver, framework.Reply{Operations: []msg.Operation{op}, RefuseFor: offer.NoRefusal}, o))
		case s := <-c.updates:
			if s.State == until {
				left--
			}
			require.True(c.t, s.State == until || !s.State.Terminal(), "%s: %v: %s", s.Task, s.State, s.Message)
		case <-timeout:
			c.t.Fatal("the tasks do not become ", until)
		}
	}
}

// get sends a GET, or a call if target is one.
func (c *teamAgent) get(principal, target string) (int, string) {
	var r *http.Request
	if strings.HasPrefix(target, "{") {
		r = httptest.NewRequest(http.MethodPost, "/api/v1", strings.NewReader(target))
		r.Header.Set("Content-Type", "application/json")
	} else {
		r = httptest.NewRequest(http.MethodGet, target, nil)
	}
	w := httptest.NewRecorder()
	c.api.ServeHTTP(w, r.WithContext(mesosv1.WithPrincipal(r.Context(), principal)))
	return w.Code, strings.TrimSpace(w.Body.String())
}

func (c *teamAgent) sandbox(executor string) string {
	return fmt.Sprintf("/frameworks/%s/executors/%s/runs/latest", c.id, executor)
}

// requireReader requires that only one principal can read a sandbox, on every route.
func (c *teamAgent) requireReader(reader, dir string) {
	c.t.Helper()
	file := url.QueryEscape(dir + "/stdout")
	for _, target := range []string{"/files/read?offset=0&path=" + file, "/files/download?path=" + file, "/files/output?offset=0&path=" + file,
		"/slave(1)/files/browse.json?path=" + url.QueryEscape(dir), "/files/download?path=" + c.api.Files.WorkDir + file,
		fmt.Sprintf(`{"type":"READ_FILE","read_file":{"path":%q,"offset":0}}`, dir+"/stdout"), fmt.Sprintf(`{"type":"LIST_FILES","list_files":{"path":%q}}`, dir),
	} {
		for _, principal := range []string{"ann", "bob", "ops"} {
			status, text := c.get(principal, target)
			require.Equal(c.t, map[bool]int{true: 200, false: 403}[principal == reader], status, "%s: %s: %s", principal, target, text)
		}
	}
}

// A sandbox belongs to the user of its command, also after the task has ended: for the API, and for other tasks. The umask is strict.
func TestSandboxesBelongToTheirUsers(t *testing.T) {
	c := newTeamAgent(t)
	defer syscall.Umask(syscall.Umask(0o077))
	const own = `cd "$MESOS_SANDBOX" && echo hello && umask 0 && echo secret > file`
	c.launch(msg.TaskFinished, teamTask("anns", "", own))
	c.launch(msg.TaskFinished, teamTask("bobs", "nobody", own))
	c.launch(msg.TaskFinished, teamTask("a", "", own+"; ln -s ../b/file link"), teamTask("b", "nobody", own))
	group := c.sandbox("group") + "/tasks/"
	for dir, reader := range map[string]string{c.sandbox("anns"): "ann", c.sandbox("bobs"): "bob", group + "a": "ann", group + "b": "bob"} {
		c.requireReader(reader, dir)
	}
	status, _ := c.get("ann", "/files/download?path="+group+"a/link")
	require.Equal(t, http.StatusBadRequest, status)
	_, text := c.get("bob", "/files/browse?path=/frameworks/"+string(c.id)+"/executors")
	require.Contains(t, text, "/bobs")
	require.NotContains(t, text, "/anns")
	status, _ = c.get("ann", "/files/download?path="+c.sandbox("later")+"/stdout")
	require.Equal(t, http.StatusNotFound, status, "a client waits for it")

	var files []string
	for _, pattern := range []string{"bobs/runs/*/file", "group/runs/*/tasks/b/file"} {
		found, _ := filepath.Glob(filepath.Join(c.api.Files.WorkDir, "frameworks/*/executors", pattern))
		require.Len(t, found, 1)
		files = append(files, found[0])
	}
	c.launch(msg.TaskFinished, teamTask("other", "", fmt.Sprintf("! cat %s && ! cat %s", files[0], files[1])))
	c.launch(msg.TaskFinished, teamTask("same", "nobody", fmt.Sprintf("cat %s %s", files[0], files[1])))

	notes, _ := filepath.Glob(filepath.Join(c.api.Files.WorkDir, "frameworks/*/executors/bobs/*.user"))
	require.NoError(t, os.Remove(notes[0]), "an older release wrote no notes")
	c.requireReader("bob", c.sandbox("bobs"))
}

// The routes of Mesos's agents obey the rules of the calls.
func TestAgentRoutes(t *testing.T) {
	c := newTeamAgent(t)
	c.launch(msg.TaskFinished, teamTask("ended", "", `printf 'h\303\251\377'`))
	c.launch(msg.TaskFailed, teamTask("bobs-ended", "nobody", "false"))
	c.launch(msg.TaskRunning, teamTask("anns", "", "sleep 300"))
	c.launch(msg.TaskRunning, teamTask("bobs", "nobody", "sleep 300"))
	for target, want := range map[string]string{"/flags": `"hostname":"a"`, `{"type":"GET_FLAGS"}`: "hostname", "/metrics/snapshot": `"slave/tasks_finished":1`,
		`{"type":"GET_METRICS","get_metrics":{}}`: "slave/cpus_used", "/metrics": "proffer_agent_tasks{state=\"running\"} 2\n"} {
		status, _ := c.get("ann", target)
		require.Equal(t, http.StatusForbidden, status, target)
		_, text := c.get("ops", target)
		require.Contains(t, text, want)
	}
	var state struct {
		Flags      map[string]string
		Frameworks []struct {
			Executors []struct {
				ID, Directory string
				Tasks         []struct{ State string }
			}
		}
	}
	_, text := c.get("ann", "/state")
	require.NoError(t, json.Unmarshal([]byte(text), &state), text)
	require.Empty(t, state.Flags)
	require.NotContains(t, text, "bobs")
	executors := state.Frameworks[0].Executors
	last := executors[len(executors)-1]
	require.Equal(t, "anns", last.ID)
	require.Equal(t, "TASK_RUNNING", last.Tasks[0].State)
	_, text = c.get("ann", "/files/browse?path="+last.Directory)
	require.Contains(t, text, `"path":"`+last.Directory+`/stdout"`)
	for query, want := range map[string]string{"": `{"data":"","offset":4}`, "&offset=1": `{"data":"é?","offset":1}`, "&offset=0&length=1": `{"data":"h","offset":0}`,
		"&offset=x": "must be a number"} {
		_, text = c.get("ann", "/files/read?path="+c.sandbox("ended")+"/stdout"+query)
		require.Contains(t, text, want)
	}
}
