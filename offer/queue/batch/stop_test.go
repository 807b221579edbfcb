package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
)

// An agent has 4 cpus. Jobs of one cpu run there when an urgent job comes.
func TestStopsOnlyWhatIsNeeded(t *testing.T) {
	for name, want := range map[string]struct {
		cfg                     batch.Config
		protected               bool
		running, needs, victims int
		startsAfter             time.Duration
	}{
		"free room suffices": {running: 2, needs: 2},
		"free room counts":   {running: 3, needs: 2, victims: 1},
		"full":               {running: 4, needs: 3, victims: 3},
		"protected":          {running: 4, needs: 1, protected: true, startsAfter: 90 * time.Second},
		"too young":          {running: 4, needs: 1, victims: 1, cfg: batch.Config{Queue: queue.Config{MinRun: time.Minute}}, startsAfter: 50 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bothRules(t, func(t *testing.T, c *site) {
				want.cfg.Queue.Reclaim = queue.ForPriority
				b := c.team("b", want.cfg, msg.FrameworkInfo{})
				for i := range want.running {
					b.submit(queue.Job{ID: queue.JobID(fmt.Sprint(i)), Protected: want.protected}, one, 100*time.Second)
				}
				c.Advance(10 * time.Second)
				submitted := c.Elapsed()
				b.submit(queue.Job{ID: "urgent", Priority: 1}, fmt.Sprint("mem:64;cpus:", want.needs), 10*time.Second)
				c.Advance(4 * time.Minute)
				require.Len(t, b.ended, want.running+1)
				starts := 0
				for id, last := range b.ended {
					require.Equal(t, msg.TaskFinished, last.State)
					starts += len(c.starts[string(id)])
				}
				require.Equal(t, want.victims, starts-len(b.ended))
				require.InDelta(t, want.startsAfter.Seconds()+2, (c.starts["urgent"][0] - submitted).Seconds(), 2.5)
			}, offertest.WithAgents(1, "cpus:4;mem:1024"))
		})
	}
}
