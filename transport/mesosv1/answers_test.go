package mesosv1_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Readers that stop reading delay nobody. Their answers are dropped when together they exceed the limit.
func TestSlowReadersCostBoundedMemory(t *testing.T) {
	const size = 12 << 20 // more than the buffers of a connection hold
	large := master.TasksResult{Tasks: []master.TaskReport{{ID: "t", Name: strings.Repeat("x", size)}}}
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(context.Context, string, msg.OperatorCall) (master.Result, error) { return large, nil }})
	c.api.LimitUnsent(3 * size)
	var stalled []*http.Response
	for range 4 {
		conn, err := net.Dial("tcp", strings.TrimPrefix(c.URL, "http://"))
		require.NoError(t, err)
		defer conn.Close()
		require.NoError(t, conn.(*net.TCPConn).SetReadBuffer(256<<10))
		fmt.Fprint(conn, "GET /tasks HTTP/1.1\r\nHost: localhost\r\n\r\n")
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		stalled = append(stalled, answer)
	}
	_, err := io.Copy(io.Discard, stalled[3].Body)
	require.NoError(t, err, "the latest reader gets its whole answer")
	_, err = io.Copy(io.Discard, stalled[0].Body)
	require.Error(t, err, "the first reader was dropped")
}

// Long answers are made one at a time, and short ones do not wait for them.
func TestLongAnswersAreMadeInTurn(t *testing.T) {
	var making atomic.Int32
	begun, release := make(chan bool, 100), make(chan bool)
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(_ context.Context, _ string, call msg.OperatorCall) (master.Result, error) {
		if call == (msg.GetState{}) {
			assert.Equal(t, int32(1), making.Add(1))
			begun <- true
			<-release
			making.Add(-1)
		}
		return master.StateResult{}, nil
	}})
	client := &mesosv1.Client{URL: c.URL}
	var readers sync.WaitGroup
	defer readers.Wait()
	defer close(release)
	for range 5 {
		readers.Go(func() {
			_, err := client.Ask(t.Context(), msg.GetState{})
			assert.NoError(t, err)
		})
		readers.Go(func() {
			if answer, err := http.Get(c.URL + "/state"); assert.NoError(t, err) {
				answer.Body.Close()
			}
		})
	}
	<-begun
	for _, call := range []msg.OperatorCall{msg.GetState{Only: &msg.TaskFilter{Name: "train"}}, msg.GetMetrics{}, msg.GetWaiting{}} {
		_, err := client.Ask(t.Context(), call)
		require.NoError(t, err)
	}
}

func TestFilterOfTheStateReachesTheMaster(t *testing.T) {
	asked := make(chan msg.OperatorCall, 1)
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(_ context.Context, _ string, call msg.OperatorCall) (master.Result, error) {
		asked <- call
		return master.StateResult{}, nil
	}})
	for _, only := range []*msg.TaskFilter{nil, {}, {Framework: "f", Agent: "a", Role: "r", User: "u", Name: "n", Current: true}} {
		for _, protobuf := range []bool{false, true} {
			_, err := (&mesosv1.Client{URL: c.URL, Protobuf: protobuf}).Ask(t.Context(), msg.GetState{Only: only})
			require.NoError(t, err)
			require.Equal(t, msg.GetState{Only: only}, <-asked)
		}
	}
}
