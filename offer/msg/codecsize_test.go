package msg_test

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// fillOddly gives random values to some fields of v.
func fillOddly(r *rand.Rand, v reflect.Value) {
	text := []string{"cpus", "mem", "cpus", "gpus", "ports", strings.Repeat("<", 900), "\xff", "\x00"}[r.IntN(8)]
	switch x := v.Addr().Interface().(type) {
	case *resource.Resources:
		*x, _ = resource.Parse(text+[]string{":1", ":0.5", "(a):1", ":[1-2]", ":[1-70000]"}[r.IntN(5)], resource.ForeignNames())
		return
	case *resource.Quantities:
		*x = resource.SumQuantities(resource.Quantity{Name: text, Amount: resource.Scalar(r.Int64() >> r.IntN(64))})
		return
	case *msg.Action:
		*x = []msg.Action{oddValue[msg.LaunchTasks](r), oddValue[msg.LaunchGroup](r), msg.Change{}, &msg.LaunchTasks{}}[r.IntN(4)]
		return
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(text)
	case reflect.Int, reflect.Int64:
		v.SetInt(-r.Int64())
	case reflect.Uint8:
		v.SetUint(r.Uint64N(20))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillOddly(r, v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fillOddly(r, v.Index(0))
		fillOddly(r, v.Index(1))
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() && r.IntN(v.NumField()) < 3 {
				fillOddly(r, v.Field(i))
			}
		}
	}
}

func oddValue[T any](r *rand.Rand) (x T) {
	fillOddly(r, reflect.ValueOf(&x).Elem())
	return x
}

func TestCheckAgreesWithTheCodec(t *testing.T) {
	r := long.Rand(t)
	for range long.Or(t, 2000, 100) {
		for _, m := range []msg.Message{oddValue[msg.Accept](r), oddValue[msg.RunTasks](r), oddValue[msg.SetHint](r), oddValue[msg.Subscribe](r),
			oddValue[msg.ExecutorUpdate](r), oddValue[msg.Reconcile](r)} {
			limit := 1 << (10 + r.IntN(12))
			text, want := msg.Marshal(m, msg.CodecBounds{Bytes: limit})
			if want == nil {
				_, want = msg.Unmarshal(text)
			}
			size, err := msg.CodecBounds{Bytes: limit}.Check(m)
			require.Equal(t, want == nil, err == nil, "%v", want)
			require.GreaterOrEqual(t, size, len(text))
		}
	}
}
