//go:build unix

package stricttest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// The tests of this file check that real servers choose the right form for each client.

var oneCPU = resource.MustParse("cpus:1")

// client uses a cluster with the rules V2. It sends no header of Proffer.
type client struct {
	*testing.T
	encoding      string // of answers and events
	master, agent string // URLs
}

func eachClient(t *testing.T, test func(c client)) {
	for _, encoding := range encodings {
		t.Run(encoding, func(t *testing.T) {
			cluster := must(daemon.StartLocal(t.Context(), daemon.LocalConfig{
				Server:    daemon.Server{Listen: "127.0.0.1:0", Hostname: "localhost"},
				Worker:    daemon.Worker{Resources: "cpus:4;mem:1024"},
				Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)},
			}))
			defer cluster.Stop(context.Background())

			status := cluster.Status()
			test(client{t, encoding, status.URL, status.Agents[0].URL})
		})
	}
}

func (c client) post(url, streamID, body string) *http.Response {
	request := must(http.NewRequestWithContext(c.Context(), http.MethodPost, url, strings.NewReader(body)))
	request.Header.Set("Content-Type", wire.JSON)
	request.Header.Set("Accept", c.encoding)
	request.Header.Set("Mesos-Stream-Id", streamID)

	answer := must((&http.Client{Timeout: time.Minute}).Do(request))
	c.Cleanup(func() { answer.Body.Close() })
	require.Less(c, answer.StatusCode, 300, body)

	return answer
}

// ask makes a call at a master or an agent, and reads the answer strictly.
func (c client) ask(url, answerType, call string) {
	answer := c.post(url+"/api/v1", "", call)
	_, err := readStrictly(answerType, c.encoding, must(io.ReadAll(answer.Body)))
	require.NoError(c, err, call)
}

// follow subscribes an operator. It returns a function that reads strictly up to an event of a type.
func (c client) follow() (await func(kind string)) {
	events := bufio.NewReader(c.post(c.master+"/api/v1", "", `{"type":"SUBSCRIBE"}`).Body)
	return func(kind string) {
		for {
			event, err := readStrictly("master.Event", c.encoding, nextRecord(events))
			require.NoError(c, err)
			if typeOf(event) == kind {
				return
			}
		}
	}
}

func nextRecord(stream *bufio.Reader) []byte {
	var size int
	must(fmt.Fscanln(stream, &size))

	record := make([]byte, size)
	must(io.ReadFull(stream, record))
	return record
}

// scheduler is one subscription of a framework.
type scheduler struct {
	client
	info     msg.FrameworkInfo
	streamID string
	events   *bufio.Reader
	lenient  bool // it has asked for additions
}

func (c client) subscribe(id offer.FrameworkID) *scheduler {
	s := &scheduler{client: c, info: msg.FrameworkInfo{ID: id, Name: "web", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour}}
	s.info.Constraints = offer.Constraints{"web": {{AtLeast: oneCPU.Quantities()}}}

	answer := s.call(msg.Subscribe{Framework: s.info})
	s.streamID = answer.Header.Get("Mesos-Stream-Id")
	s.events = bufio.NewReader(answer.Body)
	s.info.ID = await[msg.Subscribed](s).Framework

	return s
}

func (s *scheduler) call(m msg.Message) *http.Response {
	body := must(wire.EncodeCall(wire.JSON, s.info.ID, m))
	return s.post(s.master+"/api/v1/scheduler", s.streamID, string(body))
}

// await returns the next event of type E.
func await[E msg.Message](s *scheduler) E {
	for {
		record := nextRecord(s.events)
		if !s.lenient {
			_, err := readStrictly("scheduler.Event", s.encoding, record)
			require.NoError(s, err)
		}

		if event, is := must(wire.DecodeEvent(s.encoding, record)).(E); is {
			return event
		}
	}
}

func (s *scheduler) nextOffer() msg.Offer { return await[msg.Offers](s).Offers[0] }

// exchange declines an offer, and returns the next one.
func (s *scheduler) exchange(o msg.Offer) msg.Offer {
	s.call(msg.Decline{Offers: []msg.OfferID{o.ID}})
	s.call(msg.Revive{})
	return s.nextOffer()
}

// firstState returns the state with which the Go client's Follow begins.
func (c client) firstState() (state master.StateResult) {
	enough := errors.New("enough")
	operator := mesosv1.Client{URL: c.master, Protobuf: c.encoding == wire.Protobuf}
	err := operator.Follow(c.Context(), func(first master.StateResult) error {
		state = first
		return enough
	}, nil)
	require.ErrorIs(c, err, enough)

	return state
}

func TestLifeOfATask(t *testing.T) {
	eachClient(t, func(c client) {
		awaitEvent := c.follow()
		s := c.subscribe("")

		o := s.nextOffer()
		task := msg.TaskInfo{ID: "job", Agent: o.Agent, Resources: oneCPU, Command: &msg.CommandInfo{Shell: true, Value: "sleep 60"}}
		s.call(msg.Accept{Offers: []msg.OfferID{o.ID}, Operations: []msg.Operation{msg.Launch(task)}})

		for status := (msg.TaskStatus{}); status.State != msg.TaskRunning; {
			status = await[msg.Update](s).Status
			require.False(c, status.State.Terminal(), status.Message)
			s.call(msg.Acknowledge{Task: task.ID, Agent: o.Agent, UUID: status.UUID})
		}

		for _, call := range masterReads() {
			c.ask(c.master, "master.Response", callOf(call.Kind, ""))
		}

		sandbox := fmt.Sprintf("/frameworks/%s/executors/job/runs/latest", s.info.ID)
		fields := map[string]string{
			"LIST_FILES": fmt.Sprintf(`"path":%q`, sandbox),
			"READ_FILE":  fmt.Sprintf(`"path":%q,"offset":0`, sandbox+"/stdout"),
		}
		for _, kind := range typesOf("agent.Response") {
			c.ask(c.agent, "agent.Response", callOf(kind, fields[kind]))
		}

		require.Empty(c, c.firstState().Tasks.Tasks[0].Command, "events have no commands, even extended ones")

		s.call(msg.Teardown{})
		awaitEvent("FRAMEWORK_REMOVED")
	})
}

func TestHintAsksOnlyForItsOwnSubscription(t *testing.T) {
	eachClient(t, func(c client) {
		s := c.subscribe("")
		o := s.nextOffer()

		// A hint without shapes asks for nothing.
		hint := &offer.Hint{Unit: oneCPU.Quantities(), Count: 1}
		s.call(msg.SetHint{Role: "web", Hint: hint})
		o = s.exchange(o)

		// One with shapes does, also beyond an update of the framework.
		s.lenient = true
		hint.Shapes = []offer.Shape{{Unit: hint.Unit, Count: 1}}
		s.call(msg.SetHint{Role: "web", Hint: hint})
		s.call(msg.UpdateFramework{Framework: s.info})
		require.True(c, s.exchange(o).KeepsRoom)

		// Operators see the open offer. Only the Go client asks for additions.
		c.ask(c.master, "master.Response", callOf("GET_STATE", ""))
		c.follow()("SUBSCRIBED")

		row := c.firstState().Frameworks.Frameworks[0]
		require.True(c, row.Offers[0].KeepsRoom)
		require.Equal(c, s.info.Constraints, row.Info.Constraints)

		c.subscribe(s.info.ID).nextOffer()
	})
}
