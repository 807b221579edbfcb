package mesosv1_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// readOnlyPage returns an embedded page. The test fails if its master is asked for anything but a read.
func readOnlyPage(t *testing.T) http.Handler {
	network := inproc.NewLive(inproc.Config{})
	node, err := host.OpenMaster(t.Context(), network, master.Config{Authorize: func(r master.Request) error {
		if r.Action != master.View {
			t.Errorf("the master got %T", r.Call)
		}
		return nil
	}})
	require.NoError(t, err)

	var running sync.WaitGroup
	running.Go(func() { _ = node.Run(t.Context()) })
	page := console.Embed(node, console.Options{})
	t.Cleanup(func() {
		require.NoError(t, page.Close())
		running.Wait()
		require.NoError(t, network.Close())
	})

	require.NoError(t, node.Operate(t.Context(), "", msg.GetMaster{})) // it waits for the lead
	return page
}

func statusAndText(h http.Handler, method, path, body string) string {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")

	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return fmt.Sprint(w.Code, " ", w.Body)
}

// The calls come from the schema. A new write fails here until it has valid fields, and is refused.
func TestEmbeddedPageRefusesEveryCallThatWrites(t *testing.T) {
	const (
		agent = `"agent_id":{"value":"a"}`
		disk  = `{"name":"disk","type":"SCALAR","scalar":{"value":1}}`
	)
	fields := map[string]string{
		"UPDATE_WEIGHTS":              `"weight_infos":[{"role":"a","weight":2}]`,
		"UPDATE_QUOTA":                `"quota_configs":[{"role":"a"}]`,
		"TEARDOWN":                    `"framework_id":{"value":"f"}`,
		"UPDATE_MAINTENANCE_SCHEDULE": `"schedule":{}`,
		"START_MAINTENANCE":           `"machines":[{"hostname":"h"}]`,
		"STOP_MAINTENANCE":            `"machines":[{"hostname":"h"}]`,
		"DRAIN_AGENT":                 agent,
		"DEACTIVATE_AGENT":            agent,
		"REACTIVATE_AGENT":            agent,
		"MARK_AGENT_GONE":             agent,
		"RESERVE_RESOURCES":           agent + `,"resources":[` + disk + `]`,
		"UNRESERVE_RESOURCES":         agent + `,"resources":[` + disk + `]`,
		"CREATE_VOLUMES":              agent + `,"volumes":[` + disk + `]`,
		"DESTROY_VOLUMES":             agent + `,"volumes":[` + disk + `]`,
		"GROW_VOLUME":                 agent + `,"volume":` + disk + `,"addition":` + disk,
		"SHRINK_VOLUME":               agent + `,"volume":` + disk + `,"subtract":{"value":1}`,
	}

	page := readOnlyPage(t)
	kinds := mesosv1.TypeNamed("master.Call").Fields().ByName("type").Enum().Values()
	for i := range kinds.Len() {
		kind := string(kinds.Get(i).Name())
		call := fmt.Sprintf(`{"type":%q}`, kind)
		want := "^501 This master does not serve"

		switch {
		case kind == "SUBSCRIBE": // a read without an end
			continue
		case strings.HasPrefix(kind, "GET_"):
			call = fmt.Sprintf(`{"type":%q,%q:{}}`, kind, strings.ToLower(kind))
			want += "|^200"
		case fields[kind] != "":
			call = fmt.Sprintf(`{"type":%q,%q:{%s}}`, kind, strings.ToLower(kind), fields[kind])
			want = "^403 .*AllowChanges"
		}

		require.Regexp(t, want, statusAndText(page, "POST", "/api/v1", call), kind)
		require.Regexp(t, want, statusAndText(page, "POST", "/master/api/v1/", call), kind)
	}
}

func TestEmbeddedPageRefusesEveryLegacyWrite(t *testing.T) {
	bodies := map[string]string{
		"/weights":              `[{"role":"a","weight":2}]`,
		"/quota":                `{"role":"a","guarantee":[]}`,
		"/maintenance/schedule": `{}`,
		"/machine/down":         `[{"hostname":"h"}]`,
		"/machine/up":           `[{"hostname":"h"}]`,
		"/reserve":              "slaveId=a&resources=[]",
		"/unreserve":            "slaveId=a&resources=[]",
		"/create-volumes":       "slaveId=a&volumes=[]",
		"/destroy-volumes":      "slaveId=a&volumes=[]",
		"/teardown":             "frameworkId=f",
	}

	page := readOnlyPage(t)
	for path, writes := range mesosv1.LegacyWrites() {
		for _, method := range []string{"GET", "POST", "PUT", "PATCH", "DELETE"} {
			want := "^(200|405)"
			if slices.Contains(writes, method) {
				want = "^403 .*AllowChanges"
			}

			require.Regexp(t, want, statusAndText(page, method, path, bodies[path]), "%s %s", method, path)
			require.Regexp(t, want, statusAndText(page, method, "/master"+path, bodies[path]), "%s %s", method, path)
		}
	}
}

func TestNobodyJoinsThroughAnEmbeddedPage(t *testing.T) {
	const subscribe = `{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"u","name":"n"}}}`

	page := readOnlyPage(t)
	for _, path := range []string{"/api/v1/scheduler", "/master/api/v1/scheduler/", "/api/proffer/link", "/api/proffer/leader"} {
		require.Regexp(t, "^40[34] .*only operators", statusAndText(page, "POST", path, subscribe), path)
	}

	_, err := host.OpenMaster(t.Context(), mesosv1.Wrap(nil, mesosv1.Options{}), master.Config{})
	require.ErrorContains(t, err, "no inner transport")
}

func TestNotFoundNamesOnlyWhatIsServed(t *testing.T) {
	network := inproc.NewLive(inproc.Config{})
	defer network.Close()

	answer := statusAndText(mesosv1.Wrap(network, mesosv1.Options{}), "POST", "/api/v1", "{}")
	require.Regexp(t, "^404 .*Options.Ask", answer)
	require.NotContains(t, answer, "Operators POST")

	require.NotContains(t, statusAndText(readOnlyPage(t), "GET", "/nothing", ""), "Schedulers POST")
}
