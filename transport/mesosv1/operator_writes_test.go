package mesosv1_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// operator makes calls as the principal ops. In a call, M is the master's id.
type operator struct {
	url, master string
	protobuf    bool // what changes something is sent so
}

const credential = "Authorization: Basic b3BzOnNlY3JldA=="

func newOperator(t *testing.T, c *cluster) operator {
	t.Helper()
	access := mesosv1.Access{Credentials: []mesosv1.Credential{{Principal: "ops", Secret: "secret"}}}
	s := httptest.NewServer(access.Protect(c.api))
	t.Cleanup(s.Close)
	var id msg.MasterID
	require.NoError(t, c.node.Do(t.Context(), func(m *master.Machine) { id = m.Info().ID }))
	o := operator{url: s.URL, master: string(id)}
	require.Eventually(t, func() bool { return strings.Contains(o.read(t, "GET_AGENTS"), "M-S0") }, waitFor, tick)
	return o
}

// call makes a call and returns the status and the body.
func (o operator) call(t *testing.T, body string) (int, string) {
	t.Helper()
	body = strings.ReplaceAll(body, "M-", o.master+"-")
	var answer *http.Response
	if o.protobuf && !strings.Contains(body, `"GET_`) {
		answer = inProtobuf(t, o.url+"/api/v1", body, credential)
	} else {
		answer = request(t, "POST", o.url+"/api/v1", body, credential)
	}
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	if len(text) == 0 {
		require.Empty(t, answer.Header.Get("Content-Type")) // mesosv1/clients.md
	} else if answer.StatusCode == 200 {
		require.NoError(t, checkForm("master.Response", text))
	}
	return answer.StatusCode, masterID.ReplaceAllString(string(text), "M")
}

func (o operator) read(t *testing.T, kind string) string {
	t.Helper()
	status, text := o.call(t, `{"type":"`+kind+`"}`)
	require.Equal(t, 200, status, text)
	return text
}

// books are everything that operators can change.
func (o operator) books(t *testing.T) string {
	t.Helper()
	all := ""
	for _, kind := range []string{"GET_AGENTS", "GET_FRAMEWORKS", "GET_WEIGHTS", "GET_QUOTA", "GET_MAINTENANCE_SCHEDULE", "GET_MAINTENANCE_STATUS"} {
		all += o.read(t, kind) + "\n"
	}
	return all
}

const (
	reserve4    = `{"agent_id":{"value":"M-S0"},"resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":4},"reservations":[{"type":"DYNAMIC","role":"dev","principal":"ops"}]}]}`
	plainVolume = `"name":"disk","type":"SCALAR","scalar":{"value":%d},"reservations":[{"type":"DYNAMIC","role":"dev","principal":"ops"}]`
	volumeDisk  = `"disk":{"persistence":{"id":"v","principal":"ops"},"volume":{"container_path":"data","mode":"RW"}}`
)

// The payloads of docs/http.md §1, and the other calls that change something, one after the other.
func TestOperatorWrites(t *testing.T) {
	for _, protobuf := range []bool{false, true} {
		o := newOperator(t, newCluster(t, "cpus:16;mem:8192;disk:100", mesosv1.Options{}))
		o.protobuf = protobuf
		o.writeAll(t)
	}
}

func (o operator) writeAll(t *testing.T) {
	volume := func(size int) string { return fmt.Sprintf("{"+plainVolume+","+volumeDisk+"}", size) }
	disk := func(size int) string { return fmt.Sprintf("{"+plainVolume+"}", size) }
	const agent = `{"agent_id":{"value":"M-S0"}}`
	for _, x := range []struct {
		kind, body string // no body: the call is that of the page
		status     int
		read, want string // what a read has afterwards
	}{
		{"UPDATE_QUOTA", "", 200,
			"GET_QUOTA", `"configs":[{"role":"dev","guarantees":{"cpus":{"value":10},"mem":{"value":4096}},"limits":{"cpus":{"value":20}}}]`},
		{"UPDATE_QUOTA", `{"quota_configs":[{"role":"capped","limits":{"cpus":{"value":1}}}]}`, 200, // Peloton reads only infos
			"GET_QUOTA", `"infos":[{"role":"capped"},{"role":"dev","guarantee":[{"name":"cpus","type":"SCALAR","scalar":{"value":10}`},
		{"UPDATE_WEIGHTS", "", 200, "GET_WEIGHTS", `"weight_infos":[{"weight":2,"role":"dev"}]`},
		{"RESERVE_RESOURCES", "", 202, "GET_AGENTS", `"scalar":{"value":4},"role":"dev","reservation":{"principal":"ops"},"reservations":[{"type":"DYNAMIC","role":"dev","principal":"ops"}]`},
		{"UNRESERVE_RESOURCES", reserve4, 202, "GET_AGENTS", `"total_resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":16},"role":"*"}`},
		{"RESERVE_RESOURCES", `{"agent_id":{"value":"M-S0"},"resources":[` + disk(20) + `]}`, 202, "GET_AGENTS", `"scalar":{"value":20},"role":"dev"`},
		{"CREATE_VOLUMES", `{"agent_id":{"value":"M-S0"},"volumes":[` + volume(10) + `]}`, 202, "GET_AGENTS", `"persistence":{"id":"v"`},
		{"GROW_VOLUME", `{"agent_id":{"value":"M-S0"},"volume":` + volume(10) + `,"addition":` + disk(5) + `}`, 202, "GET_AGENTS", `"scalar":{"value":15}`},
		{"SHRINK_VOLUME", `{"agent_id":{"value":"M-S0"},"volume":` + volume(15) + `,"subtract":{"value":3}}`, 202, "GET_AGENTS", `"scalar":{"value":12}`},
		{"DESTROY_VOLUMES", `{"agent_id":{"value":"M-S0"},"volumes":[` + volume(12) + `]}`, 202, "GET_AGENTS", `"scalar":{"value":20},"role":"dev"`},
		{"UPDATE_MAINTENANCE_SCHEDULE", "", 200,
			"GET_MAINTENANCE_SCHEDULE", `"windows":[{"machine_ids":[{"hostname":"h1"}],"unavailability":{"start":{"nanoseconds":1800000000000000000},"duration":{"nanoseconds":3600000000000}}}]`},
		{"START_MAINTENANCE", `{"machines":[{"hostname":"h1"}]}`, 200, "GET_MAINTENANCE_STATUS", `"down_machines":[{"hostname":"h1"}]`},
		{"STOP_MAINTENANCE", `{"machines":[{"hostname":"h1"}]}`, 200, "GET_MAINTENANCE_STATUS", `"status":{}`},
		{"DEACTIVATE_AGENT", agent, 200, "GET_AGENTS", `"deactivated":true`},
		{"REACTIVATE_AGENT", agent, 200, "GET_AGENTS", `"deactivated":false`},
		{"DRAIN_AGENT", "", 200,
			"GET_AGENTS", `"drain_info":{"state":"DRAINED","config":{"max_grace_period":{"nanoseconds":600000000000},"mark_gone":false}}`},
		{"MARK_AGENT_GONE", agent, 200, "GET_AGENTS", `"get_agents":{}`},
		{"MARK_AGENT_GONE", agent, 200, "GET_AGENTS", `"get_agents":{}`},
	} {
		call := fmt.Sprintf(`{"type":%q,%q:%s}`, x.kind, strings.ToLower(x.kind), x.body)
		if x.body == "" {
			call = mesosv1.WorkedPayloads(t, "Operator", `{"type":"`+x.kind+`"`)[0]
		}
		status, text := o.call(t, call)
		require.Equal(t, x.status, status, "%s: %s", x.kind, text)
		require.Empty(t, text)
		require.Eventually(t, func() bool { return strings.Contains(o.read(t, x.read), x.want) }, waitFor, tick, "%s: %s", x.kind, o.read(t, x.read))
	}
}

func TestOperatorTeardown(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	s := runTask(t, c)
	status, text := newOperator(t, c).call(t, `{"type":"TEARDOWN","teardown":{"framework_id":{"value":"M-0000"}}}`)
	require.Equal(t, 200, status, text)
	require.Eventually(t, func() bool { _, err := s.Next(); return err != nil }, waitFor, tick)
}

// A call that is refused has the status of docs/http.md §3 and changes nothing, also where a part of it is fine.
func TestRefusedWritesChangeNothing(t *testing.T) {
	o := newOperator(t, newCluster(t, "cpus:2;mem:64;disk:10", mesosv1.Options{}))
	before := o.books(t)
	const nobody = `{"agent_id":{"value":"nobody"}}`
	for _, x := range []struct {
		kind, body string
		status     int
		why        string
	}{
		{"UPDATE_WEIGHTS", `{"weight_infos":[{"role":"good","weight":2},{"role":"bad","weight":-1}]}`, 400, "bad"},
		{"UPDATE_WEIGHTS", `{"weight_infos":[{"role":"good","weight":2},{"role":"a//b","weight":2}]}`, 400, "a//b"},
		{"UPDATE_WEIGHTS", `{"weight_infos":[{"role":"good","weight":2},{"role":"good","weight":3}]}`, 400, "good"},
		{"UPDATE_WEIGHTS", `{"weight_infos":[{"role":"good"}]}`, 400, `update_weights.weight_infos[0]: the field "weight" is missing`},
		{"UPDATE_WEIGHTS", `{"weight_infos":[{"role":"good","weight":"NaN"}]}`, 400, "a number is expected"},
		{"UPDATE_WEIGHTS", `{"weight_infos":[{"role":"good","weight":"Infinity"}]}`, 400, "good"},
		{"UPDATE_QUOTA", `{"quota_configs":[{"role":"good","limits":{"cpus":{"value":1}}},{"role":"big","guarantees":{"cpus":{"value":100}}}]}`, 400, "big"},
		{"UPDATE_QUOTA", `{"force":true,"quota_configs":[{"role":"r","guarantees":{"cpus":{"value":2}},"limits":{"cpus":{"value":1}}}]}`, 400, "limit below guarantee"},
		{"UPDATE_QUOTA", `null`, 400, `"update_quota" is missing`},
		{"TEARDOWN", `{"framework_id":{"value":"nobody"}}`, 400, "no such framework"},
		{"TEARDOWN", `{}`, 400, `"framework_id" is missing`},
		{"UPDATE_MAINTENANCE_SCHEDULE", `{"schedule":{"windows":[{"machine_ids":[{"hostname":"h"}]}]}}`, 400, `"unavailability" is missing`},
		{"UPDATE_MAINTENANCE_SCHEDULE", `{"schedule":{"windows":[{"unavailability":{"start":{"nanoseconds":1}}}]}}`, 400, "names no machine"},
		{"START_MAINTENANCE", `{"machines":[{"hostname":"127.0.0.1"}]}`, 400, "not"},
		{"STOP_MAINTENANCE", `{"machines":[{"hostname":"127.0.0.1"}]}`, 400, "not"},
		{"STOP_MAINTENANCE", `{}`, 400, "no machines named"},
		{"DRAIN_AGENT", nobody, 400, "no such agent"},
		{"DRAIN_AGENT", `{"agent_id":{"value":"M-S0"},"max_grace_period":"10mins"}`, 400, "drain_agent.max_grace_period: an object is expected"},
		{"DRAIN_AGENT", `{"agent_id":{"value":"M-S0"},"max_grace_period":{"seconds":-1}}`, 400, "not a valid grace period"},
		{"DRAIN_AGENT", `{"agent_id":{"value":"M-S0"},"max_grace_period":{"nanoseconds":60000000000}}`, 400, `like {"seconds": 60}`},
		{"DEACTIVATE_AGENT", nobody, 400, "no such agent"},
		{"REACTIVATE_AGENT", nobody, 400, "no such agent"},
		{"MARK_AGENT_GONE", nobody, 404, "no such agent"},
		{"RESERVE_RESOURCES", `{"agent_id":{"value":"nobody"},"resources":[]}`, 400, "no such agent"},
		{"RESERVE_RESOURCES", reserve4, 409, "needs cpus"},
		{"RESERVE_RESOURCES", strings.NewReplacer("ops", "somebody", ":4}", ":1}").Replace(reserve4), 400, "somebody"},
		{"RESERVE_RESOURCES", strings.ReplaceAll(reserve4, `:4}`, `:-4}`), 400, "reserve_resources.resources"},
		{"UNRESERVE_RESOURCES", reserve4, 409, "needs cpus"},
		{"CREATE_VOLUMES", `{"agent_id":{"value":"M-S0"},"volumes":[{"name":"disk","type":"SCALAR","scalar":{"value":1}}]}`, 400, "disk"},
		{"GROW_VOLUME", `{"agent_id":{"value":"M-S0"},"volume":{"name":"disk","type":"SCALAR","scalar":{"value":1}}}`, 400, `"addition" is missing`},
	} {
		status, text := o.call(t, fmt.Sprintf(`{"type":%q,%q:%s}`, x.kind, strings.ToLower(x.kind), x.body))
		require.Equal(t, x.status, status, "%s %s: %s", x.kind, x.body, text)
		require.Contains(t, text, x.why, "%s %s", x.kind, x.body)
	}
	require.Equal(t, before, o.books(t))
}

// What the master answers at times only (docs/http.md §3).
func TestOperatorErrors(t *testing.T) {
	var answer error
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(context.Context, string, msg.OperatorCall) (master.Result, error) { return nil, answer }})
	for _, x := range []struct {
		kind   string
		err    error
		status int
	}{
		{"MARK_AGENT_GONE", master.ErrBusy, 503},
		{"DRAIN_AGENT", master.ErrBusy, 409},
		{"DEACTIVATE_AGENT", master.ErrBusy, 503},
		{"DEACTIVATE_AGENT", master.ErrFull, 503},
		{"DEACTIVATE_AGENT", master.ErrTooLarge, 400},
		{"DEACTIVATE_AGENT", master.ErrNotLeading, 503},
		{"DEACTIVATE_AGENT", master.ErrUnauthorized, 403},
		{"DEACTIVATE_AGENT", offer.ErrNotUnused, 409},
	} {
		answer = fmt.Errorf("%w: details", x.err)
		call := fmt.Sprintf(`{"type":%q,%q:{"agent_id":{"value":"a"}}}`, x.kind, strings.ToLower(x.kind))
		requireStatus(t, x.status, "details", request(t, "POST", c.URL+"/api/v1", call))
	}
}

// A standby sends operators to the leader, as it does with schedulers.
func TestOperatorAtStandby(t *testing.T) {
	leader := ""
	standby := httptest.NewServer(mesosv1.Wrap(inproc.NewLive(inproc.Config{}), mesosv1.Options{
		Leader: func() string { return leader },
		Ask:    func(context.Context, string, msg.OperatorCall) (master.Result, error) { panic("a standby is asked") },
	}))
	defer standby.Close()
	requireStatus(t, 503, "Try again soon", request(t, "POST", standby.URL+"/api/v1", `{"type":"GET_HEALTH"}`))
	leader = "10.0.0.2:5050"
	answer := request(t, "POST", standby.URL+"/master/api/v1", `{"type":"GET_HEALTH"}`)
	requireStatus(t, 307, "", answer)
	require.Equal(t, "//10.0.0.2:5050/master/api/v1", answer.Header.Get("Location"))
}
