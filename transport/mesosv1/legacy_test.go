package mesosv1_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// docs/http.md §1
func TestLegacyReads(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	runTask(t, c)
	const (
		slave     = `"slaves":[{"id":"M-S0","hostname":"127.0.0.1","pid":"slave(1)@127.0.0.1:5051"`
		framework = `"frameworks":[{"id":"M-0000","name":"f","user":"u","hostname":"h"`
		task      = `"tasks":[{"id":"t1","name":"server","framework_id":"M-0000","executor_id":"sleep","slave_id":"M-S0","state":"TASK_RUNNING"`
	)
	for at, want := range map[string][]string{
		"/state":                             {`"leader":"master@127.0.0.1:`, slave, framework, task, `"flags":{"agent_ping_timeout":"15s"`, `"activated_slaves":1`, `"orphan_tasks":[]`},
		"/state-summary":                     {slave, framework, `"TASK_RUNNING":1`, `"framework_ids":["M-0000"]`, `"slave_ids":["M-S0"]`},
		"/slaves":                            {slave, `"used_resources":{"cpus":1.1,"gpus":0,"mem":64,"disk":0,"ports":"[1000-1001]"}`, `"recovered_slaves":[]`},
		"/slaves?slave_id=nobody":            {`{"slaves":[],"recovered_slaves":[]}`},
		"/master/frameworks/":                {framework, task, `"completed_frameworks":[]`},
		"/frameworks?framework_id=nobody":    {`"frameworks":[]`},
		"/tasks":                             {task},
		"/tasks/?task_id=t1&framework_id=no": {`{"tasks":[]}`},
		"/tasks?limit=0":                     {`{"tasks":[]}`},
		"/tasks?limit=-1&order=asc":          {task},
		"/tasks?offset=1":                    {`{"tasks":[]}`},
		"/roles":                             {`"roles":[{"name":"web","weight":1,"resources":{"cpus":`, `"consumed":{"cpus":1.1,`, `"frameworks":["M-0000"]`},
		"/flags":                             {`{"flags":{"agent_ping_timeout":"15s"`},
		"/metrics/snapshot?timeout=5secs":    {`"master/elected":1,`},
		"/weights":                           {`[]`},
		"/quota":                             {`{"infos":[],"configs":[]}`},
		"/maintenance/schedule":              {`{}`},
		"/maintenance/status":                {`{}`},
	} {
		t.Run(at, func(t *testing.T) {
			answer := masterID.ReplaceAllString(document(t, "GET", c.URL+at, ""), "M")
			require.True(t, json.Valid([]byte(answer)))
			for _, part := range want {
				require.Contains(t, answer, part)
			}
		})
	}
	require.Contains(t, document(t, "POST", c.URL+"/tasks/?task_id=t1", ""), `"id":"t1"`) // as mesos-compose does
	requireStatus(t, 400, "not a whole number", request(t, "GET", c.URL+"/tasks?limit=x", ""))
	answer := request(t, "PUT", c.URL+"/state", "")
	requireStatus(t, 405, "not possible", answer)
	require.Equal(t, "GET", answer.Header.Get("Allow"))
}

// What mesos-dns and mesos_exporter cannot do without (mesosv1/clients.md).
func TestStateForOtherPrograms(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	runTask(t, c)
	type sums struct {
		CPUs, Mem, Disk *float64
		Ports           string
	}
	var state struct {
		Leader string
		Slaves []struct {
			ID, PID, Hostname string
			Attributes        map[string]any
			Resources         sums
			Used              sums `json:"used_resources"`
			Unreserved        sums `json:"unreserved_resources"`
		}
		Frameworks []struct {
			PID       *string
			Active    bool
			Name      string
			Completed []any `json:"completed_tasks"`
			Tasks     []struct {
				ID, Name, State string
				Slave           string `json:"slave_id"`
				Framework       string `json:"framework_id"`
				Resources       sums
				Discovery       struct{ Name, Visibility string }
				Statuses        []struct {
					State     string
					Timestamp float64
					Container struct {
						Networks []struct {
							IPs []struct {
								IP string `json:"ip_address"`
							} `json:"ip_addresses"`
						} `json:"network_infos"`
					} `json:"container_status"`
				}
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(document(t, "GET", c.URL+"/master/state", "")), &state))
	require.Equal(t, "master@"+strings.TrimPrefix(c.URL, "http://"), state.Leader)
	slave := state.Slaves[0]
	_, address, _ := strings.Cut(slave.PID, "@")
	_, err := net.ResolveTCPAddr("tcp4", address)
	require.NoError(t, err, "mesos-dns refuses the whole document")
	for _, r := range []sums{slave.Resources, slave.Used, slave.Unreserved} {
		require.NotNil(t, r.CPUs)
		require.NotNil(t, r.Mem)
		require.NotNil(t, r.Disk)
		require.Regexp(t, `^\[\d+-\d+\]$`, r.Ports)
	}
	f := state.Frameworks[0]
	require.Nil(t, f.PID, "mesos-dns refuses the whole document")
	require.True(t, f.Active)
	require.NotNil(t, f.Completed)
	task := f.Tasks[0]
	require.Equal(t, []string{"t1", "server", "TASK_RUNNING", slave.ID, "www"}, []string{task.ID, task.Name, task.State, task.Slave, task.Discovery.Name})
	require.Equal(t, "127.0.0.1", task.Statuses[0].Container.Networks[0].IPs[0].IP)
	require.NotZero(t, task.Statuses[0].Timestamp)

	figures := map[string]float64{}
	require.NoError(t, json.Unmarshal([]byte(document(t, "GET", c.URL+"/metrics/snapshot", "")), &figures))
	names, err := os.ReadFile("testdata/exporter-metrics.txt") // mesos_exporter asks for these, and logs those that are missing
	require.NoError(t, err)
	var missing []string
	for _, name := range strings.Fields(string(names)) {
		if _, ok := figures[name]; !ok {
			missing = append(missing, name)
		}
	}
	require.Equal(t, strings.Fields(`allocator/event_queue_dispatches
		allocator/mesos/allocation_run_latency_ms/max allocator/mesos/allocation_run_latency_ms/min allocator/mesos/allocation_run_latency_ms/p50
		allocator/mesos/allocation_run_latency_ms/p90 allocator/mesos/allocation_run_latency_ms/p95 allocator/mesos/allocation_run_latency_ms/p99
		allocator/mesos/allocation_run_latency_ms/p999 allocator/mesos/allocation_run_latency_ms/p9999 allocator/mesos/event_queue_dispatches
		master/event_queue_dispatches master/messages_authenticate master/messages_deactivate_framework master/messages_resource_request
		registrar/log/ensemble_size registrar/log/recovered registrar/registry_size_bytes registrar/state_fetch_ms`), missing, "Proffer has no such thing")
	require.Equal(t, 1.0, figures["master/messages_status_update"])
}

// Agents and frameworks within the master's program may lack an address, and the capability for several roles.
func TestStateOfPartsWithoutHTTP(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(_ context.Context, _ string, call msg.OperatorCall) (master.Result, error) {
		if call != (msg.GetState{}) {
			return nil, nil
		}
		f := master.FrameworkReport{Info: msg.FrameworkInfo{ID: "f", Roles: []role.Name{"a", "b"}}}
		return master.StateResult{
			Agents:     master.AgentsResult{Agents: []master.AgentRow{{AgentReport: master.AgentReport{Info: msg.AgentInfo{ID: "a"}}}}},
			Frameworks: master.FrameworksResult{Frameworks: []master.FrameworkRow{{FrameworkReport: f}}},
		}, nil
	}})
	state := document(t, "GET", c.URL+"/state", "")
	require.Contains(t, state, `"pid":"slave(1)@127.0.0.1:5051"`)
	require.Contains(t, state, `"roles":["a","b"]`)
	require.Contains(t, read(t, "POST", c.URL+"/api/v1", `{"type":"GET_STATE"}`), `"roles":["a","b"]`)
}

// docs/http.md §1
func TestLegacyWrites(t *testing.T) {
	c := newCluster(t, "cpus:8;disk:100", mesosv1.Options{})
	o := newOperator(t, c)
	form := func(id, name, list string) string { return url.Values{"slaveId": {id}, name: {list}}.Encode() }
	reserved := `[{"name":"disk","type":"SCALAR","scalar":{"value":10},"reservations":[{"type":"DYNAMIC","role":"dev","principal":"ops"}]}]`
	volume := `[{` + strings.Replace(plainVolume, "%d", "5", 1) + `,` + volumeDisk + `}]`
	agent := o.master + "-S0"
	for _, x := range []struct {
		method, at, body string
		status           int
		read, want       string // what a GET has afterwards, or the error
	}{
		{"PUT", "/weights", `[{"role":"dev","weight":2.0}]`, 200, "/weights", `[{"role":"dev","weight":2}]`},
		{"PUT", "/weights", `[{"role":"dev","weight":-2.0}]`, 400, "", "dev"},
		{"POST", "/weights", ``, 405, "", "not possible"},
		{"POST", "/quota", `{"role":"app","guarantee":[{"name":"cpus","type":"SCALAR","scalar":{"value":99}}]}`, 409, "", "capacity"},
		{"POST", "/quota", `{"role":"app","guarantee":[{"name":"cpus","type":"SCALAR","scalar":{"value":99}}],"force":true}`, 200,
			"/quota", `{"infos":[{"role":"app","guarantee":[{"name":"cpus","type":"SCALAR","scalar":{"value":99},"role":"*"}]`},
		{"POST", "/quota", `{"role":"app","guarantee":[]}`, 400, "", "has quota already"},
		{"POST", "/quota", `{"role":"dev"}`, 400, "", `"guarantee" is missing`},
		{"DELETE", "/quota/app", ``, 200, "/quota", `{"infos":[],"configs":[]}`},
		{"DELETE", "/quota/dev/a", ``, 400, "", "role \"dev/a\" has no quota"},
		{"POST", "/reserve", form(agent, "resources", reserved), 202, "/slaves", `"reserved_resources":{"dev":{"cpus":0,"gpus":0,"mem":0,"disk":10}}`},
		{"POST", "/reserve", form(agent, "resources", strings.Replace(reserved, "10", "1000", 1)), 409, "", "needs"},
		{"POST", "/reserve", form("nobody", "resources", reserved), 400, "", "no such agent"},
		{"POST", "/reserve", form(agent, "volumes", reserved), 400, "", `"resources" is missing`},
		{"POST", "/reserve", form(agent, "resources", `[{}]`), 400, "", ""},
		{"POST", "/create-volumes", form(agent, "volumes", volume), 202, "/slaves", `"persistence":{"id":"v"`},
		{"POST", "/destroy-volumes", form(agent, "volumes", volume), 202, "/slaves", `"disk":10}}`},
		{"POST", "/unreserve", form(agent, "resources", reserved), 202, "/slaves", `"reserved_resources":{}`},
		{"POST", "/maintenance/schedule", `{"windows":[{"machine_ids":[{"hostname":"h1"}],"unavailability":{"start":{"nanoseconds":1}}}]}`, 200, "/maintenance/status", `"draining_machines":[{"id":{"hostname":"h1"}}]`},
		{"POST", "/maintenance/schedule", `{"windows":[{}]}`, 400, "", "missing"},
		{"POST", "/machine/down", `[{"hostname":"h1"}]`, 200, "/maintenance/status", `"down_machines":[{"hostname":"h1"}]`},
		{"POST", "/machine/down", `[{"hostname":"h2"}]`, 400, "", "h2"},
		{"POST", "/machine/up", `{"hostname":"h1"}`, 400, "", "A list"},
		{"POST", "/machine/up", `[{"hostname":"h1"}]`, 200, "/maintenance/schedule", `{}`},
		{"GET", "/machine/up", ``, 405, "", "not possible"},
		{"POST", "/teardown", `frameworkId=nobody`, 400, "", "no such framework"},
		{"POST", "/teardown", ``, 400, "", `"frameworkId" is missing`},
	} {
		answer := request(t, x.method, o.url+x.at, x.body, credential)
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.Equal(t, x.status, answer.StatusCode, "%s %s %s: %s", x.method, x.at, x.body, text)
		if x.read != "" {
			text = []byte(document(t, "GET", c.URL+x.read, ""))
		}
		require.Contains(t, string(text), x.want, "%s %s %s", x.method, x.at, x.body)
	}
}

// Who may set quota but not see it neither overwrites what is there nor hears that there is none.
func TestLegacyQuotaUnseen(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	refuse := func(r master.Request) error {
		if r.Action == master.View {
			return errors.New("not for you")
		}
		return nil
	}
	api, node, err := wrapped(ctx, inproc.NewLive(inproc.Config{}), master.Config{Authorize: refuse}, mesosv1.Options{})
	require.NoError(t, err)
	go func() { _ = node.Run(ctx) }()
	require.Eventually(t, node.Leading, waitFor, tick)
	s := httptest.NewServer(api)
	defer s.Close()
	const set = `{"role":"app","guarantee":[{"name":"cpus","type":"SCALAR","scalar":{"value":9}}],"force":true}`
	requireStatus(t, 400, "has no quota", request(t, "DELETE", s.URL+"/quota/app", ""))
	requireStatus(t, 200, "", request(t, "POST", s.URL+"/quota", set))
	requireStatus(t, 400, "has quota already", request(t, "POST", s.URL+"/quota", set))

	// The guarantee that remains exceeds the cluster.
	requireStatus(t, 200, "", request(t, "POST", s.URL+"/quota", strings.Replace(set, "app", "other", 1)))
	requireStatus(t, 200, "", request(t, "DELETE", s.URL+"/quota/app", ""))
}

// A standby sends to the leader. Only its figures and settings are its own.
func TestLegacyAtStandby(t *testing.T) {
	leader := ""
	standby := httptest.NewServer(mesosv1.Wrap(inproc.NewLive(inproc.Config{}), mesosv1.Options{
		Leader: func() string { return leader },
		Ask: func(context.Context, string, msg.OperatorCall) (master.Result, error) {
			return master.MetricsResult{Metrics: []master.Metric{{Name: "master/elected"}}}, nil
		},
	}))
	defer standby.Close()
	require.Equal(t, `{"master/elected":0}`, document(t, "GET", standby.URL+"/metrics/snapshot", ""))
	requireStatus(t, 503, "Try again soon", request(t, "GET", standby.URL+"/redirect", ""))
	leader = "10.0.0.2:5050"
	for at, want := range map[string]string{"/redirect": "//10.0.0.2:5050", "/master/redirect": "//10.0.0.2:5050", "/state?a=b": "//10.0.0.2:5050/state?a=b"} {
		answer := request(t, "GET", standby.URL+at, "")
		requireStatus(t, 307, "", answer)
		require.Equal(t, want, answer.Header.Get("Location"))
	}
	requireStatus(t, 404, "", request(t, "GET", standby.URL+"/redirect/redirect", ""))

	c := newCluster(t, "cpus:1", mesosv1.Options{})
	require.Equal(t, strings.TrimPrefix(c.URL, "http:"), request(t, "GET", c.URL+"/redirect", "").Header.Get("Location"))
}

// GET /metrics has the figures of a master in the format of Prometheus.
func TestPrometheus(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	runTask(t, c)
	text := prometheusText(t, c.URL)
	require.Contains(t, text, "\nproffer_master_tasks_running 1\n")
	require.Contains(t, text, "\nproffer_role_allocated{role=\"web\",resource=\"cpus\"} 1.1\n")
	requireStatus(t, 405, "not possible", request(t, "POST", c.URL+"/metrics", ""))
	require.Contains(t, document(t, "GET", c.URL+"/metrics/snapshot", ""), `"master/elected":1`)

	standby := httptest.NewServer(mesosv1.Wrap(inproc.New(inproc.Config{}), mesosv1.Options{Ask: func(_ context.Context, _ string, call msg.OperatorCall) (master.Result, error) {
		if _, isMetrics := call.(msg.GetMetrics); !isMetrics {
			return nil, master.ErrNotLeading
		}
		return master.MetricsResult{Metrics: []master.Metric{{Name: "master/elected"}}}, nil
	}}))
	defer standby.Close()
	require.Equal(t, "# HELP proffer_master_elected 1 if this master leads, else 0.\n# TYPE proffer_master_elected gauge\nproffer_master_elected 0\n", prometheusText(t, standby.URL))
}

func prometheusText(t *testing.T, url string) string {
	t.Helper()
	answer := request(t, "GET", url+"/metrics", "")
	require.Equal(t, 200, answer.StatusCode)
	require.Equal(t, "text/plain; version=0.0.4; charset=utf-8", answer.Header.Get("Content-Type"))
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return string(text)
}

func TestLegacyQuotaKeepsALimitOfZero(t *testing.T) {
	const (
		oneCPU  = `{"name":"cpus","type":"SCALAR","scalar":{"value":1}}`
		noCPUs  = `{"name":"cpus","type":"SCALAR","scalar":{"value":0}}`
		noGPUs  = `{"name":"gpus","type":"SCALAR","scalar":{"value":0}}`
		noPorts = `{"name":"ports","type":"RANGES","ranges":{"range":[]}}`
	)

	c := newCluster(t, "cpus:8", mesosv1.Options{})
	for want, entries := range map[string][]string{
		`{"cpus":{"value":1},"gpus":{"value":0}}`: {noGPUs, oneCPU, noGPUs},
		`{"gpus":{"value":0}}`:                    {noGPUs},
		`{"cpus":{"value":2}}`:                    {oneCPU, noCPUs, oneCPU, noPorts},
	} {
		body := `{"role":"app","force":true,"guarantee":[` + strings.Join(entries, ",") + `]}`
		requireStatus(t, 200, "", request(t, "POST", c.URL+"/quota", body))
		require.Contains(t, document(t, "GET", c.URL+"/quota", ""), `"limits":`+want)
		requireStatus(t, 200, "", request(t, "DELETE", c.URL+"/quota/app", ""))
	}
}
