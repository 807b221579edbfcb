package mesosv1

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
)

// roundTrip draws values of a type, and writes them in both encodings. Reading and writing again must give the same bytes.
func roundTrip(t *testing.T, api, name string, of reflect.Type, fields func(*object, any) any) {
	t.Run(api+" "+name, rapid.MakeCheck(func(t *rapid.T) {
		v := reflect.New(of).Elem()
		filler{t, rapid.Bool().Draw(t, "full")}.fill(v)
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
		for _, content := range []string{typeJSON, typeProtobuf} {
			write := func(x any) []byte {
				b, err := encodeAs(api, nil, form{content: content, multiRole: true, operator: true, master: &address{}}, func(o *object) { fields(o, x) })
				require.NoError(t, err)
				return b
			}
			first, back := write(v.Interface()), any(nil)
			require.NoError(t, decodeAs(content, api, first, func(o *object) { back = fields(o, nil) }), "%q", first)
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
		if k.answer != nil {
			var empty master.Result
			_ = decode([]byte("{}"), func(o *object) { empty = k.answer(o, field, nil) }) // only its type is needed
			roundTrip(t, "master.Response", name, reflect.TypeOf(empty), func(o *object, x any) any {
				r, _ := x.(master.Result)
				return k.answer(o, field, r)
			})
		} else if k.of != nil {
			roundTrip(t, "master.Call", name, k.of, func(o *object, x any) any {
				call, _ := x.(msg.OperatorCall)
				if op, ok := x.(reservation.Op); ok {
					call = msg.ChangeAgent{Agent: "a", Op: op}
				}
				return k.call(o, field, call)
			})
		}
	}
	for _, k := range operatorEvents {
		roundTrip(t, "master.Event", k.kind, k.of, func(o *object, x any) any {
			e, _ := x.(master.Event)
			message(o, strings.ToLower(k.kind), must, func(o *object) { e = k.fields(o, e) })
			return e
		})
	}
}
