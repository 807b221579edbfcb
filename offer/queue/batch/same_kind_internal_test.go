package batch

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/randmsg"
	"github.com/proffer-go/proffer/offer"
)

func TestSameKindAgreesWithReflection(t *testing.T) {
	random := long.Rand(t)
	for range 500 {
		x := randmsg.Value[offer.Shape](random)
		y := x
		changed := reflect.ValueOf(&y).Elem().Field(random.IntN(reflect.TypeOf(y).NumField()))
		randmsg.Fill(random, changed)
		if changed.Kind() == reflect.Slice && changed.Len() == 0 {
			continue // an empty list means the same as none
		}

		got := sameKind(x, y)
		y.Count = x.Count
		y.Running = x.Running
		require.Equal(t, reflect.DeepEqual(x, y), got, "add new fields to sameKind: %+v and %+v", x, y)
	}
}
