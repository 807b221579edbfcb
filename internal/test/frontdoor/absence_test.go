package frontdoor_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/protocol/wiring"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/transport/stream"
)

// longAbsence exceeds the failover timeout of a joined caller's framework.
const longAbsence = 6 * time.Minute

// caller is like join, but its Close may report a failure.
func (p *platform) caller() *remote {
	c, err := proffer.Join("127.0.0.1:1", nil, quiet) // it is never dialed
	require.NoError(p, err)
	p.Cleanup(func() { c.Close() })

	r := &remote{Cluster: c, platform: p}
	wiring.SetTransport(c, stream.New(r.dial))
	return r
}

// tearDown removes the only framework.
func (p *platform) tearDown(operator string) {
	server := p.server.Load().Master()

	var call msg.TeardownFramework
	require.NoError(p, server.Do(p.Context(), func(m *master.Machine) { call.Framework = m.Frameworks()[0].Info.ID }))
	require.NoError(p, server.Operate(p.Context(), operator, call))
}

func (r *remote) failure() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return r.Wait(ctx)
}

// The request that wakes a paused process comes before that process has reconnected.
func TestAJoinedCallerWorksAfterEachLongAbsence(t *testing.T) {
	onPlatform(t, func(p *platform) {
		p.worker("first")
		caller := p.caller()
		require.NoError(p, <-p.callAt(caller.Cluster, "", time.Second))

		for _, leave := range []func(time.Duration){caller.cut, caller.silence} {
			leave(longAbsence)
			time.Sleep(longAbsence - time.Second)

			woke := time.Now()
			require.NoError(p, <-p.callAt(caller.Cluster, "", time.Second))
			require.Less(p, time.Since(woke), time.Minute)
		}

		require.NoError(p, caller.failure())
		require.EqualValues(p, 3, p.starts.Load())
	})
}

func TestOnlyALongAbsenceRepeatsACallersJob(t *testing.T) {
	for absence, starts := range map[time.Duration]int{4 * time.Minute: 1, longAbsence: 2} {
		onPlatform(t, func(p *platform) {
			p.worker("first")
			caller := p.caller()
			ended := p.callAt(caller.Cluster, "row", time.Hour)

			caller.cut(absence)
			time.Sleep(absence + time.Minute)
			require.EqualValues(p, starts, p.starts.Load())
			require.EqualValues(p, 1, p.running.Load())

			require.NoError(p, caller.Close())
			require.ErrorIs(p, <-ended, batch.ErrEnded)
			time.Sleep(time.Second)
			require.Zero(p, p.running.Load(), "Close also removes a renewed framework")
		})
	}
}

func TestATeardownIsFinalForAJoinedCaller(t *testing.T) {
	for _, operator := range []string{"", "ops"} {
		for _, absence := range []time.Duration{0, longAbsence} {
			t.Run(fmt.Sprint(operator, absence), func(t *testing.T) {
				onPlatform(t, func(p *platform) {
					p.worker("first")
					caller := p.caller()
					ended := p.callAt(caller.Cluster, "", time.Hour)

					if absence > 0 {
						caller.cut(absence)
					}
					p.tearDown(operator)

					require.ErrorIs(p, <-ended, batch.ErrEnded)
					require.ErrorIs(p, caller.failure(), msg.ErrFrameworkRemoved)
					require.EqualValues(p, 1, p.starts.Load())
				})
			})
		}
	}
}
