package batch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
)

func hasReturned(c *call) bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

func TestCallGetsTheEndOfItsJob(t *testing.T) {
	cs := newCalls()
	good, bad := cs.begin("good"), cs.begin("bad")

	cs.end("submitted", msg.TaskStatus{State: msg.TaskFinished})
	cs.end("good", msg.TaskStatus{State: msg.TaskFinished, Data: []byte("42")})
	require.True(t, hasReturned(good))
	require.Equal(t, "42", string(good.result))
	require.False(t, hasReturned(bad))

	cs.end("bad", msg.TaskStatus{State: msg.TaskFinished, Reason: ReasonResultLost})
	require.ErrorAs(t, bad.err, new(*JobError))
	require.Empty(t, cs.byJob)
}

func TestJobKeepsACallAfterItsCallerHasLeft(t *testing.T) {
	cs := newCalls()
	first := cs.begin("x")
	cs.fail("x", ErrRole)
	require.ErrorIs(t, first.err, ErrRole)

	awaited := cs.byJob["x"]
	require.False(t, hasReturned(awaited))
	cs.end("x", msg.TaskStatus{State: msg.TaskKilled})
	require.True(t, hasReturned(awaited))
}

func TestCallsWaitTwoMinutesForTheNextSession(t *testing.T) {
	cs := newCalls()
	caller := cs.begin("fetched")
	cs.begin("ends")
	cs.begin("runs")
	for _, id := range cs.endSession(nil) {
		cs.leave(&job{Job: queue.Job{ID: id}})
	}
	require.ErrorIs(t, caller.err, ErrEnded)

	connected := offer.Time(time.Hour)
	require.Empty(t, cs.expire(connected), "the time between sessions does not count")
	cs.beginSession(connected)
	cs.end("ends", msg.TaskStatus{State: msg.TaskFinished})
	cs.end("fetched", msg.TaskStatus{State: msg.TaskFinished, Data: []byte("42")})
	require.Equal(t, "42", string(cs.takeLeft("fetched").result))
	require.Nil(t, cs.takeLeft("fetched"), "only one call gets a result")

	require.Empty(t, cs.expire(connected.Add(119*time.Second)))
	require.Equal(t, []queue.JobID{"runs"}, cs.expire(connected.Add(2*time.Minute)))
	require.Empty(t, cs.left)
}
