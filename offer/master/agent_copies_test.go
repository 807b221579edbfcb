package master_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

var invitation = msg.Ping{Connected: false}

// withOriginal returns a master with the agent "a", and the report of that agent. Session 0 is that of an agent that sends none.
func withOriginal(t *testing.T, session byte) (*rig, msg.ReregisterAgent) {
	r := newRig(t)
	first := registration("a", "cpus:4;mem:1024")
	first.Session = msg.UUID{session}

	r.up("a")
	r.say("a", first)
	return r, r.report(last[msg.AgentRegistered](r, "a").Agent)
}

// claim lets a party register as the agent "a". It opens a link if the party has none.
func (r *rig) claim(party string, session byte, report msg.ReregisterAgent) error {
	if r.links[party] == 0 {
		r.seq++
		r.links[party], r.names[r.seq] = r.seq, party
		require.NoError(r.t, r.step(msg.LinkUp{Link: r.seq, Peer: "a"}))
	}

	report.Session = msg.UUID{session}
	return r.try(party, report)
}

func TestWhoTakesOverAConnectedAgent(t *testing.T) {
	for name, test := range map[string]struct {
		first, second byte
		waits         bool
	}{
		"the same process":                 {1, 1, false},
		"an agent without sessions":        {0, 0, false},
		"such an agent after a newer one":  {1, 0, false},
		"another process":                  {1, 2, true},
		"a newer agent after an older one": {0, 2, true},
	} {
		t.Run(name, func(t *testing.T) {
			r, report := withOriginal(t, test.first)
			err := r.claim("second", test.second, report)

			if test.waits {
				require.ErrorIs(t, err, master.ErrTaken)
				require.Equal(t, []msg.Message{msg.Error{Message: err.Error()}}, r.took("second"))
				require.Empty(t, r.closed)
			} else {
				require.NoError(t, err)
				require.Equal(t, []string{"a"}, r.closed)
			}
		})
	}
}

func TestCopiesAreInvitedHoweverTheOriginalEnds(t *testing.T) {
	for name, end := range map[string]func(*rig, agentID){
		"its link breaks":     func(r *rig, _ agentID) { r.down("a") },
		"it answers no pings": func(r *rig, _ agentID) { r.advance(2 * time.Minute) },
		"it says goodbye":     func(r *rig, id agentID) { r.say("a", msg.UnregisterAgent{Agent: id}) },
	} {
		t.Run(name, func(t *testing.T) {
			r, report := withOriginal(t, 1)
			for i, party := range []string{"slow", "fast", "gone"} {
				require.ErrorIs(t, r.claim(party, byte(2+i), report), master.ErrTaken)
			}
			r.down("gone")

			end(r, report.Info.ID)
			require.Contains(t, r.took("slow"), invitation)
			require.Contains(t, r.took("fast"), invitation)

			require.NoError(t, r.claim("fast", 3, report))
			require.ErrorIs(t, r.claim("slow", 2, report), master.ErrTaken)

			r.down("fast")
			require.Contains(t, r.took("slow"), invitation)
		})
	}
}

func TestOnlyTheLatestCopiesAreRemembered(t *testing.T) {
	const copies, remembered = 12, 8
	r, report := withOriginal(t, 1)
	for i := range copies {
		for range 2 { // a repeated request takes no second place
			require.ErrorIs(t, r.claim(fmt.Sprint(i), byte(2+i), report), master.ErrTaken)
		}
	}

	r.down("a")
	for i := range copies {
		invited := len(all[msg.Ping](r, fmt.Sprint(i))) == 1
		require.Equal(t, i >= copies-remembered, invited, "copy %d", i)
	}

	require.NoError(t, r.claim("0", 2, report), "a forgotten copy may still ask")
}
