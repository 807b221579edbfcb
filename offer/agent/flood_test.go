package agent_test

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// returning plays an agent that loses its master's link at lost, and can reach it again at back: dials before that fail at once, or
// hang if they do. It returns when the agent asks to be admitted, for a time in which nobody answers.
func returning(t *testing.T, n uint64, lost, back, end offer.Time, hang bool) (asked []offer.Time) {
	cfg := config()
	binary.LittleEndian.PutUint64(cfg.Entropy[:], n+1)
	m, err := agent.New(cfg)
	require.NoError(t, err)
	now, link := offer.Time(0), msg.Link(1)
	step := func(in msg.Input) { require.NoError(t, m.Step(now, in)) }
	step(msg.Leader{Master: "m"})
	step(msg.LinkUp{Link: link, Peer: "m"})
	now, _ = m.NextDeadline()
	step(msg.Tick{})
	step(msg.Envelope{Link: link, Body: msg.AgentRegistered{Agent: "S1", PingTimeout: 75 * time.Second}})
	var rd agent.Ready
	m.Ready(&rd)
	now = lost
	step(msg.LinkDown{Link: link, Peer: "m"})
	for {
		at, on := m.NextDeadline()
		if !on || at > end {
			return asked
		}
		now = max(now, at)
		step(msg.Tick{})
		for m.Ready(&rd) {
			for range rd.Sends {
				asked = append(asked, now)
			}
			if len(rd.Dials) == 0 {
				continue
			}
			if now < back && hang {
				now = back
			}
			if now < back {
				step(msg.LinkDown{Peer: "m"})
				continue
			}
			link++
			step(msg.LinkUp{Link: link, Peer: "m"})
		}
	}
}

// docs/failures.md §5: however many agents come back together, they spread over the seconds that they have. After a partition a master
// hears of no more than 3,000 of 10,000 in a second. One that is slow to answer is not asked again and again.
func TestAgentsThatComeBackTogether(t *testing.T) {
	const agents = 1_000
	for _, c := range []struct {
		name   string
		outage time.Duration
		hang   bool
		last   time.Duration // when the last one asks, after contact is back
		most   int           // of a hundred that ask in one second
	}{
		{"links that break", 0, false, 3 * time.Second, 55},
		{"a partition", 30 * time.Second, false, 8 * time.Second, 30},
		{"a partition that nobody notices", 30 * time.Second, true, 2 * time.Second, 55},
		{"a quarter of an hour", 15 * time.Minute, false, 20 * time.Second, 12},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.outage > 0 {
				long.Only(t, "plays a long outage for a thousand agents")
			}
			t.Parallel()
			lost := offer.Time(10 * time.Second)
			back := lost.Add(c.outage)
			seconds, all := [70]int{}, 0
			for n := range uint64(agents) {
				asked := returning(t, n, lost, back, back.Add(time.Duration(len(seconds))*time.Second-1), c.hang)
				require.LessOrEqual(t, asked[0].Sub(back), c.last)
				seconds[asked[0].Sub(back)/time.Second]++
				all += len(asked)
			}
			require.LessOrEqual(t, slices.Max(seconds[:]), agents*c.most/100, "%v", seconds)
			require.Less(t, all, agents*7, "a minute without an answer")
		})
	}
}
