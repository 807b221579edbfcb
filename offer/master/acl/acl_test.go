package acl_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

func parse(t require.TestingT, text string) *acl.Rules {
	rules, err := acl.Parse([]byte(text))
	require.NoError(t, err, text)
	return rules
}

// Each kind of request has its own list. The rules of a list look at one field of the request.
func TestKinds(t *testing.T) {
	row := func(call msg.OperatorCall, r master.Request) master.Request {
		r.Action, r.Call, r.Framework = master.View, call, "f"
		return r
	}
	read := func(call msg.OperatorCall) master.Request { return master.Request{Action: master.View, Call: call} }
	kinds := map[string]struct {
		objects string // the field that they look at; its values have "x"
		request master.Request
	}{
		"register_frameworks": {"roles", master.Request{Action: master.RegisterFramework, Role: "x"}},
		"run_tasks":           {"users", master.Request{Action: master.RunTask, Role: "r", User: "x"}},
		"teardown_frameworks": {"framework_principals", master.Request{Action: master.TeardownFramework, Owner: "x"}},
		"reserve_resources":   {"roles", master.Request{Action: master.ReserveResources, Role: "x"}},
		"unreserve_resources": {"reserver_principals", master.Request{Action: master.UnreserveResources, Role: "r", Owner: "x"}},
		"create_volumes":      {"roles", master.Request{Action: master.CreateVolume, Role: "x"}},
		"destroy_volumes":     {"creator_principals", master.Request{Action: master.DestroyVolume, Role: "r", Owner: "x"}},
		"resize_volumes":      {"roles", master.Request{Action: master.ResizeVolume, Role: "x"}},
		"update_weights":      {"roles", master.Request{Action: master.UpdateWeight, Role: "x"}},
		"update_quotas":       {"roles", master.Request{Action: master.UpdateQuota, Role: "x"}},

		"get_quotas":      {"roles", row(msg.GetQuota{}, master.Request{Role: "x"})},
		"view_roles":      {"roles", row(msg.GetRoles{}, master.Request{Role: "x"})},
		"view_frameworks": {"users", row(msg.GetFrameworks{}, master.Request{User: "x"})},
		"view_executors":  {"users", row(msg.GetExecutors{}, master.Request{User: "x"})},
		"view_tasks":      {"users", row(msg.GetTasks{}, master.Request{User: "x"})},

		"view_flags":                   {"flags", read(msg.GetFlags{})},
		"get_endpoints":                {"paths", read(msg.GetMetrics{})},
		"get_maintenance_schedules":    {"machines", read(msg.GetMaintenanceSchedule{})},
		"get_maintenance_statuses":     {"machines", read(msg.GetMaintenanceStatus{})},
		"register_agents":              {"agents", master.Request{Action: master.RegisterAgent}},
		"deactivate_agents":            {"agents", master.Request{Action: master.DeactivateAgent}},
		"reactivate_agents":            {"agents", master.Request{Action: master.ReactivateAgent}},
		"drain_agents":                 {"agents", master.Request{Action: master.DrainAgent}},
		"mark_agents_gone":             {"agents", master.Request{Action: master.MarkAgentGone}},
		"update_maintenance_schedules": {"machines", master.Request{Action: master.UpdateMaintenance}},
		"start_maintenances":           {"machines", master.Request{Action: master.StartMaintenance}},
		"stop_maintenances":            {"machines", master.Request{Action: master.StopMaintenance}},

		"access_sandboxes": {"users", master.Request{Action: acl.AccessSandbox, User: "x"}},
	}
	_, err := acl.Parse([]byte(`{"unknown":[]}`))
	_, listed, _ := strings.Cut(err.Error(), "there are ")
	require.Len(t, strings.Split(listed, ", "), len(kinds), "a kind has no test")
	for list, k := range kinds {
		for _, objects := range []string{`{"type":"ANY"}`, `{"values":["x"]}`} {
			named := strings.Contains(objects, "values")
			text := fmt.Sprintf(`{"permissive":false,%q:[{"principals":{"values":["ann"]},%q:%s}]}`, list, k.objects, objects)
			if slices.Contains([]string{"flags", "machines", "agents", "paths"}, k.objects) && named {
				_, err := acl.Parse([]byte(text))
				require.ErrorIs(t, err, acl.ErrInvalid, text)
				continue
			}
			rules, request := parse(t, text), k.request
			request.Principal = "ann"
			require.NoError(t, rules.Authorize(request), text)
			request.Principal = "bob"
			require.ErrorContains(t, rules.Authorize(request), "no rule of "+list, text)
			if named {
				request = master.Request{Action: request.Action, Principal: "ann", Role: "y", User: "y", Owner: "y", Framework: request.Framework, Call: request.Call}
				require.ErrorContains(t, rules.Authorize(request), "no rule of "+list, text)
			}
		}
		request := k.request
		require.NoError(t, parse(t, `{}`).Authorize(request), list)
	}
}

// A stream of events cannot hide anything, so only principals that may see everything can subscribe.
func TestEventsAreForThoseWhoSeeAll(t *testing.T) {
	follow := master.Request{Action: master.View, Principal: "ann", Call: msg.SubscribeEvents{}}
	for text, allowed := range map[string]bool{
		`{}`:                   true,
		`{"permissive":false}`: false,
		`{"view_tasks":[{"principals":{"values":["bob"]},"users":{"type":"NONE"}}]}`:                                                                 true,
		`{"view_tasks":[{"principals":{"type":"NONE"},"users":{"values":["root"]}}]}`:                                                                false,
		`{"view_tasks":[{"principals":{"values":["ann"]},"users":{"type":"ANY"}},{"principals":{"type":"NONE"},"users":{"type":"ANY"}}]}`:            true,
		`{"view_tasks":[{"principals":{"values":["ann"]},"users":{"values":["web"]}},{"principals":{"type":"NONE"},"users":{"type":"ANY"}}]}`:        false,
		`{"run_tasks":[{"principals":{"type":"NONE"},"users":{"type":"ANY"}}],"view_flags":[{"principals":{"type":"NONE"},"flags":{"type":"ANY"}}]}`: true,
	} {
		require.Equal(t, allowed, parse(t, text).Authorize(follow) == nil, text)
	}
	require.NoError(t, parse(t, `{"permissive":false}`).Authorize(master.Request{Action: master.View, Call: msg.GetTasks{}}),
		"the read itself is allowed; it leaves rows out")
}

// If the framework of files is unknown, only principals that may read the files of all users can read them.
func TestSandboxesOfUnknownUsers(t *testing.T) {
	for text, allowed := range map[string]bool{
		`{}`:                   true,
		`{"permissive":false}`: false,
		`{"permissive":false,"access_sandboxes":[{"principals":{"values":["ann"]},"users":{"type":"ANY"}}]}`:   true,
		`{"permissive":false,"access_sandboxes":[{"principals":{"values":["ann"]},"users":{"values":["x"]}}]}`: false,
		`{"access_sandboxes":[{"principals":{"type":"NONE"},"users":{"values":["root"]}}]}`:                    false,
	} {
		err := parse(t, text).Authorize(master.Request{Action: acl.AccessSandbox, Principal: "ann"})
		require.Equal(t, allowed, err == nil, "%s: %v", text, err)
	}
}

// set and rule are rules in the form of a test.
type set struct {
	Type   string   `json:"type,omitempty"`
	Values []string `json:"values,omitempty"`
}

type rule struct {
	Principals set `json:"principals"`
	Roles      set `json:"roles"`
}

func (s set) matches(name string) bool {
	for _, v := range s.Values {
		above, below := strings.CutSuffix(v, "/%")
		if v == name || below && strings.HasPrefix(name, above+"/") {
			return true
		}
	}
	return s.Type != ""
}

// The first rule that matches decides, and permissive if there is none.
func TestFirstMatchDecides(t *testing.T) {
	sets := func(values ...string) *rapid.Generator[set] {
		return rapid.OneOf(
			rapid.SampledFrom([]set{{Type: "ANY"}, {Type: "NONE"}}),
			rapid.Map(rapid.SliceOfN(rapid.SampledFrom(values), 1, 3), func(v []string) set { return set{Values: v} }),
		)
	}
	principals, roles := sets("ann", "bob"), sets("*", "eng", "eng/%", "eng/web", "eng/web/%", "ops")
	rapid.Check(t, func(t *rapid.T) {
		permissive := rapid.Bool().Draw(t, "permissive")
		list := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) rule {
			return rule{principals.Draw(t, "principals"), roles.Draw(t, "roles")}
		}), 0, 5).Draw(t, "rules")
		principal := rapid.SampledFrom([]string{"", "ann", "bob", "eve"}).Draw(t, "principal")
		asked := rapid.SampledFrom([]role.Name{"*", "eng", "eng/web", "eng/web/a", "engine", "ops"}).Draw(t, "role")

		want := permissive
		for _, r := range list {
			if r.Principals.matches(principal) && r.Roles.matches(string(asked)) {
				want = r.Principals.Type != "NONE" && r.Roles.Type != "NONE"
				break
			}
		}
		text, err := json.Marshal(map[string]any{"permissive": permissive, "register_frameworks": list})
		require.NoError(t, err)
		err = parse(t, string(text)).Authorize(master.Request{Action: master.RegisterFramework, Principal: principal, Role: asked})
		require.Equal(t, want, err == nil, "%s: %v", text, err)
	})
}

// Every invalid file is refused, with the place of the error and what to do.
func TestInvalidFiles(t *testing.T) {
	for text, want := range map[string]string{
		``:                                `an object expected`,
		`{} {}`:                           `the end expected`,
		`{"permissive":"no"}`:             `permissive: byte 14: true or false expected`,
		`{"run_task":[]}`:                 `byte 1: "run_task" is not a kind of request that a master checks: remove it, or correct its name`,
		`{"run_tasks":[],"run_tasks":[]}`: `there twice`,
		`{"run_tasks":[{"principals":{"type":"ANY"},"roles":{"type":"ANY"}}]}`:                     `use one of principals, users`,
		`{"run_tasks":[{"principals":{"type":"ANY"}}]}`:                                            `run_tasks[0].users: it is missing or empty: write {"type":"ANY"}`,
		`{"run_tasks":[{"principals":{"type":"admin"},"users":{"type":"ANY"}}]}`:                   `run_tasks[0].principals: there is no type "admin"`,
		`{"run_tasks":[{"principals":{"type":"ANY","values":["a"]},"users":{"type":"ANY"}}]}`:      `use type ANY or values, not both`,
		`{"run_tasks":[{"principals":{"values":["a",""]},"users":{"type":"ANY"}}]}`:                `run_tasks[0].principals.values[1]: it is empty`,
		`{"run_tasks":[{"principals":{"values":["a\u200b"]},"users":{"type":"ANY"}}]}`:             `invisible`,
		`{"update_weights":[{"principals":{"type":"ANY"},"roles":{"values":["eng/"]}}]}`:           `update_weights[0].roles.values[0]: invalid role`,
		`{"update_weights":[{"principals":{"type":"ANY"},"roles":{"values":["/%"]}}]}`:             `invalid role`,
		`{"drain_agents":[{"principals":{"type":"ANY"},"agents":{"values":["S1"]}}]}`:              `single ones cannot be named here`,
		`{"get_endpoints":[{"principals":{"type":"ANY"},"paths":{"values":["/logging/toggle"]}}]}`: `only /metrics/snapshot is: remove it`,
	} {
		_, err := acl.Parse([]byte(text))
		require.ErrorIs(t, err, acl.ErrInvalid, text)
		require.ErrorContains(t, err, want, text)
	}
}

// A read asks this for each role, inside the master's loop.
func BenchmarkRuleForEachUser(b *testing.B) {
	var list strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&list, `{"principals":{"values":["user%d"]},"roles":{"values":["team%d"]}},`, i, i)
	}
	rules := parse(b, `{"view_roles":[`+list.String()+`{"principals":{"type":"ANY"},"roles":{"type":"NONE"}}]}`)

	foreignRole := master.Request{Action: master.View, Call: msg.GetRoles{}, Principal: "user1", Role: "team2"}
	for b.Loop() {
		require.Error(b, rules.Authorize(foreignRole))
	}
}

// Its author wants to restrict others, and each piece of advice must work.
func TestListThatOnlyAllowsIsRefused(t *testing.T) {
	const forAnn = `{"principals":{"values":["ann"]},"users":{"values":["ann"]}}`
	const refusing = `{"principals":{"type":"NONE"},"users":{"type":"ANY"}}`
	runs := func(rules *acl.Rules, who string) bool {
		return rules.Authorize(master.Request{Action: master.RunTask, Principal: who, User: who}) == nil
	}

	_, err := acl.Parse([]byte(`{"run_tasks":[` + forAnn + `]}`))
	require.ErrorIs(t, err, acl.ErrInvalid)
	require.ErrorContains(t, err, refusing)
	require.ErrorContains(t, err, `"permissive": true`)

	strict := parse(t, `{"run_tasks":[`+forAnn+`,`+refusing+`]}`)
	require.True(t, runs(strict, "ann"))
	require.False(t, runs(strict, "bob"))
	require.NoError(t, strict.Authorize(master.Request{Action: master.RegisterAgent, Principal: "agents"}))

	require.True(t, runs(parse(t, `{"run_tasks":[`+forAnn+`], "permissive": true}`), "bob"))
	require.True(t, runs(parse(t, `{"run_tasks":[{"principals":{"type":"ANY"},"users":{"type":"ANY"}}]}`), "bob"))
}
