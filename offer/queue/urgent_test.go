package queue_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/queue"
)

// Room is kept for an ordinary job. Then an urgent one comes, and room comes free, both before the next Poll.
func TestPropertyAJobWithKeptRoomPassesNoUrgentOne(t *testing.T) {
	random := long.Rand(t)
	for range long.Or(t, 2000, 100) {
		agents := 2 + random.IntN(3)
		r := newRig(t, queue.Config{}, slices.Repeat([]string{"cpus:4"}, agents)...)

		// Each agent runs a job of three cpus. A short job passes the ordinary one, which makes its claim firm.
		var running []queue.JobID
		for i := range agents {
			r.submit(queue.JobID(fmt.Sprint("old", i)), "ann", "cpus:3", takes(time.Duration(1+random.IntN(9))*time.Hour))
			running = append(running, r.poll()...)
		}
		r.submit("ordinary", "ann", "cpus:4")
		r.submit("short", "ann", "cpus:1", takes(time.Minute))
		require.Equal(t, []queue.JobID{"short"}, r.poll())
		r.finish("short")

		var want []queue.JobID
		for i := range 1 + random.IntN(2) {
			want = append(want, queue.JobID(fmt.Sprint("urgent", i)))
			r.submit(want[i], "ann", "cpus:4", priority(1))
		}
		want = append(want, "ordinary")

		// The jobs start in their order, and none waits beside an idle agent.
		random.Shuffle(agents, func(i, j int) { running[i], running[j] = running[j], running[i] })
		for len(want) > 0 {
			freed := 1 + random.IntN(len(running))
			r.finish(running[:freed]...)

			starts := min(freed, len(want))
			started := r.poll()
			require.ElementsMatch(t, want[:starts], started)

			want = want[starts:]
			running = append(running[freed:], started...)
		}
	}
}
