package readonly_test

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/readonly"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/randmsg"
	"github.com/proffer-go/proffer/offer/msg"
)

// spoil changes all that can be changed through v.
func spoil(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		spoil(v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			spoil(v.Index(i))
		}
	case reflect.Map:
		for _, value := range v.Seq2() {
			spoil(value)
		}
		v.Clear()
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				spoil(value)
			}
		}
	}

	if v.CanSet() {
		v.SetZero()
	}
}

func checkCopies[T any](t *testing.T, shortcut func(T) T) {
	for seed := range long.Seeds(t, 60) {
		original := randmsg.Value[T](rand.New(rand.NewPCG(seed, 0)))
		want := randmsg.Value[T](rand.New(rand.NewPCG(seed, 0)))

		for _, own := range []T{readonly.Copy(original), shortcut(original)} {
			require.Equal(t, want, own)

			spoil(reflect.ValueOf(own))
			require.Equal(t, want, original, "a copy shares memory; if the field is new, add it to copy.go")
		}
	}
}

func copyMessage[M msg.Message](m M) M { return readonly.CopyMessage(m).(M) }

func TestCopiesAreEqualAndShareNothing(t *testing.T) {
	checkCopies(t, readonly.CopyTask)
	checkCopies(t, readonly.CopyStatus)
	checkCopies(t, copyMessage[msg.Accept])
	checkCopies(t, copyMessage[msg.Acknowledge])
	checkCopies(t, copyMessage[msg.SetHint])
	checkCopies(t, copyMessage[msg.Subscribe])
}
