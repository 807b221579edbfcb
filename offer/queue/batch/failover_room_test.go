package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// replaceMaster returns when the agents and schedulers have found the new master.
func (l *lab) replaceMaster() {
	l.Kill(host.DefaultMaster)
	l.AddMaster(l.cfg)
	l.Advance(6 * time.Second)
}

func (l *lab) hasLargeJobMark() bool { return len(l.Master().Remembered().AgentNames) > 0 }

// docs/failures.md §7
func TestOnlyALargeJobMakesTheNextMasterWithholdRoom(t *testing.T) {
	for name, story := range map[string]struct {
		jobs, cpus int // of Ann, who comes first
		bob        work
		withholds  bool
	}{
		"nothing waits":                 {2, 1, work{cpus: 4}, false},
		"equal jobs":                    {12, 1, work{cpus: 1}, false},
		"equal jobs beside leftovers":   {4, 3, work{cpus: 3}, false},
		"a large job on a full cluster": {8, 1, work{cpus: 4}, true},
		"a large job with kept room":    {2, 3, work{cpus: 4}, true},
		"a gang":                        {8, 1, work{cpus: 1, agents: 2}, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, 1, 2)
			l.submit("ann", story.jobs, work{cpus: story.cpus, runs: time.Hour})
			story.bob.runs = time.Hour
			l.submit("bob", 1, story.bob)

			for range 2 { // the second failover comes during the wait of the first
				l.replaceMaster()
				require.Equal(t, story.withholds, l.Master().Allocator().Failover().WithholdsRoom)
			}

			if story.withholds {
				l.Advance(30 * time.Second)
			}
			waiting, err := l.Ask(msg.GetWaiting{})
			require.NoError(t, err)
			require.NotContains(t, fmt.Sprint(waiting.(master.WaitingResult).Frameworks), "failover")
		})
	}
}

func TestAJobStartsAtOnceAfterAFailoverIfTheLargeJobHasStarted(t *testing.T) {
	l := newLab(t, 1, 2)
	l.submit("ann", 8, work{cpus: 1, runs: 20 * time.Second})
	l.submit("bob", 1, work{cpus: 4, runs: time.Hour})
	require.True(t, l.hasLargeJobMark())

	l.Advance(20 * time.Second)
	l.replaceMaster()
	l.submit("ann", 1, work{cpus: 1, runs: time.Hour})
	require.Len(t, l.starts["ann"], 9)
}

func TestACrowdOfEqualCallsCostsNoCommit(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		require.NoError(f, <-f.do("first", "0s"))
		before := f.store.Revision()

		var calls []<-chan error
		for i := range long.Or(t, 1000, 40) {
			calls = append(calls, f.do(role.Name(fmt.Sprint("tenant", i%20)), fmt.Sprint(100+i*37%900, "ms")))
		}
		for _, ended := range calls {
			require.NoError(f, <-ended)
		}
		require.Equal(f, before, f.store.Revision())
	})
}

func TestLargeJobsDoNotCostACommitEach(t *testing.T) {
	l := newLab(t, 1, 1)
	l.join("ann", batch.Config{})
	l.join("bob", batch.Config{})

	commits, marked := 0, false
	for range 10 { // 50 s
		l.submit("ann", 1, work{cpus: 1, runs: 1500 * time.Millisecond})
		l.submit("bob", 1, work{cpus: 4, runs: time.Second})
		for range 4 {
			if l.hasLargeJobMark() != marked {
				marked = !marked
				commits++
			}
			l.Advance(750 * time.Millisecond)
		}
	}

	require.Len(t, l.starts["bob"], 10)
	require.Positive(t, commits)
	require.LessOrEqual(t, commits, 10)
}
