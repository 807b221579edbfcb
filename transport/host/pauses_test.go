package host

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
)

// The link of a scheduler without a failover timeout ends. Its framework stays only if the master was late itself.
func TestAMasterNoticesItsPauseBeforeItHandlesWhatPiledUp(t *testing.T) {
	for late, stays := range map[time.Duration]int{-time.Second: 0, 0: 0, minPause - 1: 0, minPause: 1, time.Hour: 1} {
		n, w := openHandMaster(t)
		w.in.Deliver(msg.Envelope{Link: 1, Body: msg.Subscribe{Framework: msg.FrameworkInfo{Roles: []role.Name{"r"}}}})
		n.Poll(1)
		n.Poll(offer.Time(time.Second))
		due, _ := n.NextDeadline()
		w.in.Down(1, transport.ErrClosed)
		n.Poll(due.Add(late))
		require.Len(t, n.Machine().Frameworks(), stays, "%v late", late)
	}
}
