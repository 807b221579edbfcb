//go:build unix

package mesosv1_test

import (
	"net/http"
	"runtime"
	"runtime/pprof"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// A master and an agent that stop leave no goroutine, though schedulers, operators and executors are still subscribed.
func TestStopLeavesNoGoroutine(t *testing.T) {
	long.Only(t, "waits for idle processes to end")
	http.DefaultClient.CloseIdleConnections()
	before := runtime.NumGoroutine()
	t.Run("cluster", func(t *testing.T) {
		c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{ExecutorShutdownGrace: tick})
		c.launch(msg.ExecutorInfo{ID: "e", Command: idle}, "")
		c.subscribe("")
		for range 3 {
			require.Equal(t, 200, request(t, "POST", c.master+path, subscribe).StatusCode)
			require.Equal(t, 200, request(t, "POST", c.master+"/api/v1", `{"type":"SUBSCRIBE"}`).StatusCode)
		}
		require.Greater(t, runtime.NumGoroutine(), before+10)
		c.stop()
	})
	http.DefaultClient.CloseIdleConnections()
	for deadline := time.Now().Add(waitFor); runtime.NumGoroutine() > before; time.Sleep(tick) {
		if time.Now().After(deadline) {
			_ = pprof.Lookup("goroutine").WriteTo(t.Output(), 1)
			t.Fatalf("%d goroutines are left", runtime.NumGoroutine()-before)
		}
	}
}
