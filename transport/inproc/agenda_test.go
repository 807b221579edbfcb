package inproc_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/inproc"
)

// Whatever their latencies, messages arrive in order of their time, then of their sending.
//
// docs/design.md §5
func TestPropertyAgendaKeepsOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var out strings.Builder
		n := inproc.New(inproc.Config{})
		sender := openScript(t, n, &out, "sender")

		links := make([]msg.Link, rapid.IntRange(2, 20).Draw(rt, "peers")) // by latency
		for latency := range links {
			peer := msg.Node(fmt.Sprint("peer-", latency))
			openScript(t, n, &out, string(peer))
			link, err := sender.port.Dial(peer)
			require.NoError(rt, err)

			n.Poll(0)
			n.Slow("sender", peer, time.Duration(latency))
			links[latency] = link
		}

		var now offer.Time
		due := map[offer.Time][]string{}
		for step := range rapid.IntRange(1, 300).Draw(rt, "steps") {
			next, isPending := n.NextDeadline()
			require.Equal(rt, len(due) > 0, isPending)

			if !isPending || rapid.IntRange(0, 2).Draw(rt, "send") < 2 {
				latency := rapid.IntRange(0, len(links)-1).Draw(rt, "latency")
				require.NoError(rt, sender.port.Send(say(links[latency], fmt.Sprint(step))))
				at := now.Add(time.Duration(latency))
				due[at] = append(due[at], fmt.Sprint(step))
				continue
			}

			now = slices.Min(slices.Collect(maps.Keys(due)))
			require.Equal(rt, now, next)
			out.Reset()
			n.Poll(now)
			require.Equal(rt, due[now], lastWords(out.String()))
			delete(due, now)
		}
	})
}

// lastWords returns the last word of each line.
func lastWords(transcript string) (words []string) {
	for line := range strings.Lines(transcript) {
		fields := strings.Fields(line)
		words = append(words, fields[len(fields)-1])
	}
	return words
}
