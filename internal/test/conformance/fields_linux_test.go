package conformance_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// Frameworks read a field without a check if Mesos always sets it. So mesosv1test must set every field that the daemons set, apart from
// those whose path contains one of these. The package comment of mesosv1test names them.
var knownEmptyFields = []string{
	"url.address.port", // an agent serves no API

	// In a bubble, the master has no socket.
	"master_info.port", "master_info.address.port", "leader_info.port",

	// Nothing measures what a simulated task has used.
	"status.labels", "statuses.labels",
}

// fields collects the paths of the fields that have a value, such as "offers.offers.hostname". It keeps them by the kind of their
// document: "/state", or the type of an event. The kind of an update also has its state, source and reason.
type fields struct {
	mu    sync.Mutex
	paths map[string]map[string]bool
}

func newFields() *fields { return &fields{paths: map[string]map[string]bool{}} }

func (f *fields) add(kind string, document []byte) error {
	var value any
	if err := json.Unmarshal(document, &value); err != nil {
		return err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.paths[kind] == nil {
		f.paths[kind] = map[string]bool{}
	}
	collectPaths(f.paths[kind], "", value)
	return nil
}

// collectPaths treats all items of a list as one.
func collectPaths(paths map[string]bool, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			collectPaths(paths, path+"."+name, field)
		}
	case []any:
		for _, item := range value {
			collectPaths(paths, path, item)
		}
	default:
		if isEmpty := value == nil || value == "" || value == 0.0 || value == false; !isEmpty {
			paths[strings.TrimPrefix(path, ".")] = true
		}
	}
}

func (f *fields) addEvent(record []byte) error {
	var event struct {
		Type   string
		Update struct {
			Status struct{ State, Source, Reason string }
		}
	}
	if err := json.Unmarshal(record, &event); err != nil {
		return err
	}

	status := event.Update.Status
	return f.add(strings.TrimSpace(fmt.Sprintln(event.Type, status.State, status.Source, status.Reason)), record)
}

func (f *fields) addState(client *http.Client, url string) error {
	response, err := client.Get(url + "/state")
	if err != nil {
		return err
	}
	defer response.Body.Close()

	document, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return errors.Join(err, fmt.Errorf("/state: %s: %s", response.Status, document))
	}
	return f.add("/state", document)
}

func (f *fields) has(kind, path string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.paths[kind][path]
}

// missingIn returns the fields that other lacks, as "kind: path". It skips the kinds that other has not met, since transcripts compare those.
func (f *fields) missingIn(other *fields) (missing []string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, kind := range slices.Sorted(maps.Keys(f.paths)) {
		for _, path := range slices.Sorted(maps.Keys(f.paths[kind])) {
			if theirs := other.paths[kind]; theirs != nil && !theirs[path] {
				missing = append(missing, kind+": "+path)
			}
		}
	}
	return missing
}

func compareFields(t *testing.T, production, harness *fields) {
	require.True(t, harness.has("OFFERS", "offers.offers.hostname"), "no event was collected")
	require.True(t, harness.has("/state", "slaves.hostname"), "no state was collected")

	for _, field := range production.missingIn(harness) {
		isKnown := slices.ContainsFunc(knownEmptyFields, func(known string) bool { return strings.Contains(field, known) })
		assert.True(t, isKnown, "production sets this field, and mesosv1test leaves it empty: %s", field)
	}
}

// tap is an HTTP client that passes each event of its subscriptions to a function, before the scheduler gets it.
type tap struct {
	client *http.Client
	each   func(event []byte) error
}

func (t tap) Do(request *http.Request) (*http.Response, error) {
	response, err := t.client.Do(request)
	if err == nil && response.Header.Get("Mesos-Stream-Id") != "" {
		events := io.TeeReader(response.Body, &recordSplitter{each: t.each})
		response.Body = tappedBody{events, response.Body}
	}
	return response, err
}

type tappedBody struct {
	io.Reader
	io.Closer
}

// recordSplitter finds the records of a stream. Each has its length and a newline before it.
type recordSplitter struct {
	each func(record []byte) error
	rest []byte
}

func (s *recordSplitter) Write(data []byte) (int, error) {
	s.rest = append(s.rest, data...)
	for {
		header, body, hasHeader := bytes.Cut(s.rest, []byte("\n"))
		if !hasHeader {
			return len(data), nil
		}

		length, err := strconv.Atoi(string(header))
		if err != nil || len(body) < length {
			return len(data), err
		}

		s.rest = body[length:]
		if err := s.each(body[:length]); err != nil {
			return len(data), err
		}
	}
}

// collectInHarness plays a scene in mesosv1test.
func collectInHarness(t *testing.T, s scene, f *fields) {
	synctest.Test(t, func(t *testing.T) {
		c := mesosv1test.New(t, offertest.WithDeployment(offertest.DeployDaemons), offertest.WithAgents(1, machine),
			offertest.WithExecutor(echoProgram, newEcho))
		recordIn(t, s, offertest.DeployDaemons, httpHarness{t, c, f})
	})
}

// httpHarness is mesosv1test, in a bubble.
type httpHarness struct {
	t      *testing.T
	c      *mesosv1test.Cluster
	fields *fields
}

func (h httpHarness) do(f func(harness)) { h.c.Do(func(o *offertest.Cluster) { f(harness{o}) }) }

func (h httpHarness) clock() time.Time      { return time.Now() }
func (h httpHarness) sharedDir() string     { return "" }
func (h httpHarness) awaitReady(msg.TaskID) {}
func (h httpHarness) startAgent()           { h.do(harness.startAgent) }
func (h httpHarness) crashAgent()           { h.do(harness.crashAgent) }
func (h httpHarness) sicken(id msg.TaskID)  { h.do(func(inner harness) { inner.sicken(id) }) }

func (h httpHarness) exit(id msg.TaskID, status int) {
	h.do(func(inner harness) { inner.exit(id, status) })
}

func (h httpHarness) stopAgent() {
	h.c.StopAgent(agentName)
	h.c.Advance(stopTime)
}

func (h httpHarness) wait(d time.Duration, _ func() bool) { h.c.Advance(d) }

func (h httpHarness) restartMaster() {
	h.do(harness.restartMaster)
	h.endStep()
}

func (h httpHarness) endStep() { require.NoError(h.t, h.fields.addState(h.c.Client(), h.c.URL())) }

// noteEvent also reads the state. A daemon may be asked at any moment, so the harness must show its passing states too, such as an open offer.
func (h httpHarness) noteEvent(event []byte) error {
	_ = h.fields.addState(h.c.Client(), h.c.URL()) // an error: there is no master
	return h.fields.addEvent(event)
}

func (h httpHarness) client() *mesosv1.Client {
	return &mesosv1.Client{URL: h.c.URL(), HTTP: tap{h.c.Client(), h.noteEvent}}
}

func (h httpHarness) addScheduler(info msg.FrameworkInfo, s framework.Scheduler) {
	go func() { _ = host.RunScheduler(h.t.Context(), h.client(), info, s, quiet) }()
}

func (h httpHarness) operate(call msg.OperatorCall) error {
	_, err := h.client().Ask(h.t.Context(), call)
	return err
}

func TestComparisonFindsEmptyFields(t *testing.T) {
	collect := func(events ...string) *fields {
		f := newFields()
		splitter := &recordSplitter{each: f.addEvent}
		for _, event := range events {
			for _, char := range fmt.Appendf(nil, "%d\n%s", len(event), event) {
				_, err := splitter.Write([]byte{char})
				require.NoError(t, err)
			}
		}
		return f
	}

	production := collect(`{"type":"A","a":{"list":[{"x":1},{"y":"z"}],"port":1,"flag":true,"zero":0}}`, `{"type":"B","b":1}`)
	harness := collect(`{"type":"A","a":{"list":[{"x":2,"y":""}],"port":0,"more":1}}`)
	require.Equal(t, []string{"A: a.flag", "A: a.list.y", "A: a.port"}, production.missingIn(harness))
}
