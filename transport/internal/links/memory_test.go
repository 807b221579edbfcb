package links

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/randmsg"
	"github.com/proffer-go/proffer/offer/msg"
)

func TestMemoryOfFrequentMessagesAgreesWithReflection(t *testing.T) {
	random := long.Rand(t)
	for range 100 {
		for _, m := range []msg.Message{
			randmsg.Value[msg.Offers](random), randmsg.Value[msg.Accept](random), randmsg.Value[msg.RunTasks](random),
			randmsg.Value[msg.LaunchOnExecutor](random), randmsg.Value[msg.ExecutorUpdate](random),
			randmsg.Value[msg.StatusUpdate](random), randmsg.Value[msg.Update](random),
		} {
			require.Equal(t, valueBytes(reflect.ValueOf(m)), messageBytes(m), "add new fields to memory_frequent.go: %T %+[1]v", m)
		}
	}
}
