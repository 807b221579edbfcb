package wire

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/sampletest"
)

// roundTrip draws values of a type, and writes them in both encodings. Reading and writing again must give the same bytes.
func roundTrip(t *testing.T, api, name string, of reflect.Type, fields func(*Object, any) any) {
	t.Run(api+" "+name, rapid.MakeCheck(func(t *rapid.T) {
		v := reflect.New(of).Elem()
		sampletest.Fill(t, v, rapid.Bool().Draw(t, "full"))
		switch x := v.Addr().Interface().(type) {
		case *msg.DrainAgent:
			x.MaxGrace %= 1e18 // longer periods are cut to 31 years
		case *reservation.Resize:
			x.Grow, x.Shrink = resource.MustParse("disk:1"), x.Shrink%1e15 // one resource, and a valid amount
		case *master.FrameworksResult:
			complete(x.Completed)
		case *master.StateResult:
			complete(x.Frameworks.Completed)
		}
		for _, content := range []string{JSON, Protobuf} {
			write := func(x any) []byte {
				b, err := EncodeAs(api, nil, Form{Content: content, MultiRole: true, Operator: true, Extended: true, Master: &Address{}}, func(o *Object) { fields(o, x) })
				require.NoError(t, err)
				return b
			}
			first, back := write(v.Interface()), any(nil)
			require.NoError(t, DecodeAs(content, api, first, func(o *Object) { back = fields(o, nil) }), "%q", first)
			require.Equal(t, string(first), string(write(back)))
		}
	}))
}

func complete(frameworks []master.FrameworkReport) {
	for i := range frameworks {
		frameworks[i].State = master.FrameworkCompleted
	}
}

func TestOperatorRoundTrip(t *testing.T) {
	for name, k := range operatorCalls {
		field := strings.ToLower(name)
		if k.Answer != nil {
			var empty master.Result
			_ = Decode([]byte("{}"), func(o *Object) { empty = k.Answer(o, field, nil) }) // only its type is needed
			roundTrip(t, "master.Response", name, reflect.TypeOf(empty), func(o *Object, x any) any {
				r, _ := x.(master.Result)
				return k.Answer(o, field, r)
			})
		} else if k.of != nil {
			roundTrip(t, "master.Call", name, k.of, func(o *Object, x any) any {
				call, _ := x.(msg.OperatorCall)
				if op, ok := x.(reservation.Op); ok {
					call = msg.ChangeAgent{Agent: "a", Op: op}
				}
				return k.call(o, field, call)
			})
		}
	}
	for _, k := range OperatorEvents {
		roundTrip(t, "master.Event", k.Kind, k.Of, func(o *Object, x any) any {
			e, _ := x.(master.Event)
			Message(o, strings.ToLower(k.Kind), Must, func(o *Object) { e = k.Fields(o, e) })
			return e
		})
	}
}
