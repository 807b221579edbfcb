package stricttest

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/dynamicpb"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // sets the seed and the number of cases
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource/resourcetest"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/sampletest"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// The tests of this file encode messages in which every field is set, and others with random gaps. So they need no change for a new field.

// sampler draws messages, and reads them in one encoding.
type sampler struct {
	t        *rapid.T
	encoding string
	full     bool
	types    []string // of the messages that it has read
}

func eachSampler(t *testing.T, test func(s *sampler)) {
	rapid.Check(t, func(t *rapid.T) {
		for _, encoding := range encodings {
			test(&sampler{t: t, encoding: encoding, full: true})
			test(&sampler{t: t, encoding: encoding})
		}
	})
}

func (s *sampler) draw(of reflect.Type) any {
	value := reflect.New(of).Elem()
	sampletest.Fill(s.t, value, s.full)
	return value.Interface()
}

func draw[T any](s *sampler) T { return s.draw(reflect.TypeFor[T]()).(T) }

func (s *sampler) frameworkForm() wire.Form {
	return wire.FormOf(draw[msg.Capabilities](s), &wire.Address{}, s.encoding)
}

func (s *sampler) operatorForm() wire.Form {
	return wire.Form{Content: s.encoding, MultiRole: true, Operator: true, Master: &wire.Address{}}
}

func (s *sampler) read(name string, data []byte) {
	message, err := readStrictly(name, s.encoding, data)
	require.NoError(s.t, err, "%s: %.300q", name, data)
	s.types = append(s.types, typeOf(message))
}

func typeOf(message *dynamicpb.Message) string {
	field := message.Descriptor().Fields().ByName("type")
	return string(field.Enum().Values().ByNumber(message.Get(field).Enum()).Name())
}

func TestEventsForSchedulers(t *testing.T) {
	eachSampler(t, func(s *sampler) {
		for _, event := range []msg.Message{
			draw[msg.Subscribed](s), draw[msg.Heartbeat](s), draw[msg.Error](s),
			draw[msg.Offers](s), draw[msg.Rescind](s), draw[msg.InverseOffers](s), draw[msg.RescindInverse](s),
			draw[msg.Update](s), draw[msg.UpdateOperation](s), draw[msg.FromExecutor](s), draw[msg.Failure](s),
		} {
			s.read("scheduler.Event", must(wire.EncodeEvent(s.frameworkForm(), event)))
		}

		require.ElementsMatch(s.t, typesOf("scheduler.Event"), s.types)
	})
}

func TestEventsForExecutors(t *testing.T) {
	eachSampler(t, func(s *sampler) {
		tasks := []msg.TaskInfo{draw[msg.TaskInfo](s)}
		for _, event := range []msg.Message{
			draw[msg.ExecutorSubscribed](s), draw[msg.Heartbeat](s), draw[msg.Error](s), draw[msg.ExecutorShutdown](s),
			msg.LaunchOnExecutor{Tasks: tasks}, msg.LaunchOnExecutor{Tasks: tasks, Group: true},
			draw[msg.KillOnExecutor](s), draw[msg.UpdateAcked](s), draw[msg.ExecutorMessage](s),
		} {
			s.read("executor.Event", must(wire.EncodeExecutorEvent(s.frameworkForm(), event)))
		}

		require.ElementsMatch(s.t, typesOf("executor.Event"), s.types)
	})
}

func TestEventsForOperators(t *testing.T) {
	eachSampler(t, func(s *sampler) {
		try := func(kind string, fields func(*wire.Object)) {
			s.read("master.Event", must(wire.EncodeAs("master.Event", nil, s.operatorForm(), func(o *wire.Object) {
				wire.Text(o, "type", &kind, wire.Must)
				wire.Message(o, strings.ToLower(kind), wire.Must, fields)
			})))
		}

		first := draw[master.EventsResult](s)
		try("SUBSCRIBED", func(o *wire.Object) { wire.FirstEvent(o, &first.State, &first.HeartbeatInterval) })

		for _, event := range wire.OperatorEvents {
			try(event.Kind, func(o *wire.Object) { event.Fields(o, s.draw(event.Of).(master.Event)) })
		}
	})
}

// masterReads returns the calls of Mesos that the master answers with a message.
func masterReads() (reads []wire.OperatorCall) {
	for _, kind := range typesOf("master.Response") {
		call := must(wire.DecodeOperatorCall(wire.JSON, []byte(callOf(kind, ""))))
		if call.Answer != nil {
			reads = append(reads, call)
		}
	}

	return reads
}

// callOf returns a call in JSON. The fields go into the message that is named like the call's type.
func callOf(kind, fields string) string {
	return fmt.Sprintf(`{"type":%q,%q:{%s}}`, kind, strings.ToLower(kind), fields)
}

func TestAnswersOfTheMaster(t *testing.T) {
	eachSampler(t, func(s *sampler) {
		for _, call := range masterReads() {
			empty, _ := call.DecodeAnswer(wire.JSON, []byte("{}")) // only its type is needed
			result := s.draw(reflect.TypeOf(empty)).(master.Result)
			s.read("master.Response", must(call.EncodeAnswer(s.operatorForm(), result)))
		}

		require.Contains(s.t, s.types, "GET_STATE")
	})
}

// Resources and attributes have encoders of their own. The other samples have no reservations or volumes.
func TestResourcesOfAllKinds(t *testing.T) {
	eachSampler(t, func(s *sampler) {
		event := msg.Offers{Offers: []msg.Offer{{
			Resources:  resourcetest.Resources().Draw(s.t, "resources"),
			Attributes: resourcetest.Attributes().Draw(s.t, "attributes"),
		}}}
		s.read("scheduler.Event", must(wire.EncodeEvent(s.operatorForm(), event)))

		form := s.frameworkForm()
		data, err := wire.EncodeEvent(form, event)
		if err == nil || form.Refinement { // the old format cannot express all reservations
			s.read("scheduler.Event", must(data, err))
		}
	})
}

// The reader of these tests does refuse our additions.
func TestAdditionsAreRefused(t *testing.T) {
	event := msg.Offers{Offers: []msg.Offer{{}}}
	for _, encoding := range encodings {
		data := must(wire.EncodeEvent(wire.Form{Content: encoding, Shapes: true}, event))
		_, err := readStrictly("scheduler.Event", encoding, data)
		require.ErrorContains(t, err, "unknown field")
	}
}
