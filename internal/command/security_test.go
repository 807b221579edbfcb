//go:build unix

package command

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// With the manual's rules for three teams, each does its own work. Everything else is tried, and refused.
func TestManualOfSecurity(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	rules := filesOfManual(t)["acls"]
	_, err := acl.Parse([]byte(`{"unknown": []}`))
	_, names, _ := strings.Cut(err.Error(), "there are ")
	for name := range strings.SplitSeq(names, ", ") {
		require.Contains(t, rules, `"`+name+`":`, "the manual promises the names of all rules")
	}
	dir, write := fileIn(t)
	for _, d := range []string{filepath.Dir(dir), dir} {
		require.NoError(t, os.Chmod(d, 0o711))
	}
	rules = strings.ReplaceAll(rules, `"users":{"values":["ann"]}`, `"users":{"values":["nobody"]}`) // a user that every machine has
	access := []string{"--credentials", write("credentials", "agents a\nann a\nbob b\ncho c\nops o\n"), "--acls", write("acls", rules)}
	master, words := startDaemon(t, append([]string{"master", "--registry", dir + "/registry"}, access...)...)
	url := words[1]
	agentArgs := append([]string{"agent", "--master", url, "--resources", "cpus:4;mem:1024;disk:100", "--limits=false"}, access...)
	agent, words := startDaemon(t, append(agentArgs, "--work-dir", dir+"/agent")...)
	agentID, agentURL := `"agent_id":{"value":"`+words[1]+`"}`, words[2]

	join := func(who string, info msg.FrameworkInfo) (*scheduler, error) {
		info.Name, info.Capabilities.MultiRole = "work-of-"+who, true
		stream, err := (&mesosv1.Client{URL: url, User: who, Password: who[:1]}).Subscribe(t.Context(), msg.Subscribe{Framework: info})
		return &scheduler{stream: stream, states: map[msg.TaskID]msg.TaskStatus{}}, err
	}
	call := func(who, at, kind, body string) (int, string) {
		if body != "" {
			body = fmt.Sprintf(`,%q:{%s}`, strings.ToLower(kind), body)
		}
		return postJSON(t, at+"/api/v1", `{"type":"`+kind+`"`+body+`}`, func(r *http.Request) { r.SetBasicAuth(who, who[:1]) })
	}

	for _, user := range []string{"nobody", "root"} { // as the framework's user, or as that of a command or an executor
		for _, of := range []string{"framework", "command", "executor"} {
			as := map[string]string{of: user}
			bob, err := join("bob", msg.FrameworkInfo{User: cmp.Or(as["framework"], "bob"), Roles: []role.Name{"biology/cells"}})
			require.NoError(t, err)
			o := bob.offer(t)
			task := msg.TaskInfo{ID: "t", Name: "t", Agent: o.Agent, Resources: resource.MustParse("cpus:0.1;mem:32"),
				Command: &msg.CommandInfo{Value: "true", User: as["command"] + as["executor"]}}
			if of == "executor" {
				task.Command, task.Executor = nil, &msg.ExecutorInfo{ID: "e", Command: task.Command}
			}
			bob.accept(t, o, msg.Launch(task))
			bob.until(t, func() bool { return bob.states["t"].State.Terminal() })
			require.Contains(t, bob.states["t"].Message, "run_tasks", "%s of the %s", user, of)
			require.NoError(t, bob.stream.Close())
		}
	}

	ann, err := join("ann", msg.FrameworkInfo{User: "nobody", Roles: []role.Name{"physics"}})
	require.NoError(t, err)
	defer ann.stream.Close()
	ann.launch(t, map[msg.TaskID]string{"task-of-ann": "echo secret; exec sleep 300"})
	require.Equal(t, msg.TaskRunning, ann.states["task-of-ann"].State, ann.states["task-of-ann"].Message)
	id := ann.stream.Subscribed.Framework
	teardown := `"framework_id":{"value":"` + string(id) + `"}`
	for who, sees := range map[string]bool{"ann": true, "ops": true, "bob": false, "cho": false, "agents": false} {
		for _, at := range []string{url, agentURL} {
			for _, kind := range []string{"GET_STATE", "GET_FRAMEWORKS", "GET_TASKS"} {
				_, text := call(who, at, kind, "")
				require.Equal(t, sees, strings.Contains(text, "-of-ann"), "%s: %s: %s", who, kind, text)
			}
		}
		status, text := call(who, agentURL, "READ_FILE", `"offset":0,"path":"/frameworks/`+string(id)+`/executors/task-of-ann/runs/latest/stdout"`)
		require.Equal(t, map[bool]int{true: http.StatusOK, false: http.StatusForbidden}[sees], status, "%s: %s", who, text)
		if sees {
			continue
		}
		status, text = call(who, url, "TEARDOWN", teardown)
		require.Equal(t, http.StatusForbidden, status, "%s: %s", who, text)
		for _, info := range []msg.FrameworkInfo{{Roles: []role.Name{"physics"}}, {Roles: []role.Name{"physics/a"}}, {Roles: []role.Name{"*"}}, {ID: id, Roles: []role.Name{"biology"}}} {
			info.User = "nobody"
			_, err := join(who, info)
			require.ErrorIs(t, err, mesosv1.ErrSubscription, "%s: %v", who, info)
		}
	}

	disk := func(more string) string {
		return `[{"name":"disk","type":"SCALAR","scalar":{"value":1},"reservations":[{"type":"DYNAMIC","role":"physics","principal":"WHO"}]` + more + `}]`
	}
	volume := disk(`,"disk":{"persistence":{"id":"v","principal":"WHO"},"volume":{"container_path":"v","mode":"RW"}}`)
	machines := `[{"hostname":"other"}]`
	for _, c := range [][2]string{
		{"UPDATE_WEIGHTS", `"weight_infos":[{"role":"physics","weight":9}]`},
		{"UPDATE_QUOTA", `"quota_configs":[{"role":"physics","limits":{"cpus":{"value":9}}}]`},
		{"RESERVE_RESOURCES", agentID + `,"resources":` + disk("")},
		{"CREATE_VOLUMES", agentID + `,"volumes":` + volume},
		{"DESTROY_VOLUMES", agentID + `,"volumes":` + volume},
		{"UNRESERVE_RESOURCES", agentID + `,"resources":` + disk("")},
		{"UPDATE_MAINTENANCE_SCHEDULE", `"schedule":{"windows":[{"machine_ids":` + machines + `,"unavailability":{"start":{"nanoseconds":1}}}]}`},
		{"START_MAINTENANCE", `"machines":` + machines}, {"STOP_MAINTENANCE", `"machines":` + machines},
		{"GET_MAINTENANCE_SCHEDULE"}, {"GET_MAINTENANCE_STATUS"}, {"GET_FLAGS"}, {"GET_METRICS", " "},
		{"DEACTIVATE_AGENT", agentID}, {"REACTIVATE_AGENT", agentID}, {"DRAIN_AGENT", agentID},
	} {
		for _, who := range []string{"ann", "bob", "agents"} {
			owner := map[bool]string{true: "ops", false: who}[strings.HasPrefix(c[0], "DESTROY") || strings.HasPrefix(c[0], "UNRESERVE")]
			status, text := call(who, url, c[0], strings.ReplaceAll(c[1], "WHO", owner))
			require.Equal(t, http.StatusForbidden, status, "%s: %s: %s", who, c[0], text)
		}
		status, text := call("ops", url, c[0], strings.ReplaceAll(c[1], "WHO", "ops"))
		require.Contains(t, []int{http.StatusOK, http.StatusAccepted}, status, "%s: %s", c[0], text)
	}
	for _, c := range [][3]string{{url, "MARK_AGENT_GONE", agentID}, {url, "SUBSCRIBE"}, {agentURL, "GET_FLAGS"}, {agentURL, "GET_METRICS", " "}} {
		status, text := call("bob", c[0], c[1], c[2])
		require.Equal(t, http.StatusForbidden, status, "%s: %s", c[1], text)
	}
	status, text := call("ann", url, "TEARDOWN", teardown)
	require.Equal(t, http.StatusOK, status, text)

	own, log := startLogging(t, append(agentArgs, "--listen", "127.0.0.1:0", "--work-dir", dir+"/bob", "--master-credentials", write("of-bob", "bob b"))...)
	require.Contains(t, lineWith(t, log, "refused by the master"), "register_agents")
	require.NoError(t, own.Process.Signal(syscall.SIGTERM))
	require.NoError(t, own.Wait())
	agent.finish(t)
	master.finish(t)
}

// Whatever the umask is, and however open an older release left them, the files of daemons end up closed to other users.
func TestStoredFilesArePrivate(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	dir := t.TempDir()
	for range 2 { // the second run finds open files
		ctx := t.Context()
		m, err := daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: dir + "/a/registry"})
		require.NoError(t, err)
		worker := daemon.Worker{WorkDir: dir + "/b/agent", Resources: "cpus:1;mem:64;disk:64"}
		a, err := daemon.StartAgent(ctx, daemon.AgentConfig{Masters: []string{"127.0.0.1:1"}, Worker: worker, NoLimits: true, ExecutorArguments: []string{"executor"}})
		require.NoError(t, err)
		worker.WorkDir = dir + "/c/local"
		l, err := daemon.StartLocal(ctx, daemon.LocalConfig{Worker: worker})
		require.NoError(t, err)
		require.NoError(t, errors.Join(l.Stop(ctx), a.Stop(ctx), m.Stop(ctx)))
		var files []string
		require.NoError(t, filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
			require.NoError(t, err)
			info, err := d.Info()
			require.NoError(t, err)
			switch {
			case name == dir:
			case d.IsDir() && info.Mode()&0o011 == 0:
				return fs.SkipDir
			case d.IsDir():
				require.Zero(t, info.Mode()&0o022, name)
			case !d.IsDir():
				require.Zero(t, info.Mode()&0o077, name)
				files = append(files, d.Name())
			}
			return nil
		}))
		require.Contains(t, files, "node")
		require.NoError(t, exec.Command("chmod", "-R", "go+rX", dir).Run())
	}
}

// With --switch-user a task runs as its framework's user. Who is not root is told that the flag cannot work.
func TestSwitchUser(t *testing.T) {
	s := startLocal(t, "--switch-user", "--offer-rules", "mesos+hints")
	require.NoError(t, errors.Join(os.Chmod(s.temp, 0o711), os.Chmod(filepath.Dir(s.temp), 0o711)))
	l := subscribe(t, s.master)
	l.launch(t, map[msg.TaskID]string{"who": `test "$(id -un)" = nobody`})
	l.until(t, func() bool { return l.states["who"].State.Terminal() })
	if log := s.finish(t); os.Geteuid() == 0 {
		require.Equal(t, msg.TaskFinished, l.states["who"].State, l.states["who"].Message)
		require.Empty(t, log)
	} else {
		require.Contains(t, log, "--switch-user needs root")
	}
}
