package queue_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

const month = 30 * 24 * time.Hour

// afterOldServer returns two machines of four CPUs. A server has ended after a month, and a new one runs on each of these hosts.
// refill keeps a backlog of small jobs.
func afterOldServer(t *testing.T, hosts ...offer.AgentID) (f *floor, refill func(int)) {
	f = newFloor(t, queue.Config{}, "cpus:4", "cpus:4")
	f.add(1, "web", 1, month)
	f.settle()
	f.pass(month)

	refill = func(int) {
		for f.waiting["ci"] < 4 {
			f.add(1, "ci", 1, minutes(10+f.jobs*7%13))
		}
	}
	f.passMinutes(60, refill)

	for _, host := range hosts {
		f.add(1, "web", 1, 0, func(j *queue.Job) { j.Hosts = []offer.AgentID{host} })
	}
	for minute := 0; f.waiting["web"] > 0; minute++ {
		refill(minute)
		f.pass(time.Minute)
	}
	return f, refill
}

func (f *floor) passMinutes(count int, each func(minute int)) {
	for minute := range count {
		each(minute)
		f.pass(time.Minute)
		require.NoError(f.t, f.Check())
	}
}

func TestKeptRoomMovesAwayFromAServer(t *testing.T) {
	for delay := range 10 { // it decides which machine is kept first
		f, refill := afterOldServer(t, "n1")
		f.passMinutes(delay, refill)

		large := f.add(1, "lab", 4, time.Minute)
		require.Less(t, f.minutesUntilStart(large, refill), 6*60, "after a delay of %d", delay)
	}
}

func TestNoRoomIdlesForAGangBehindServers(t *testing.T) {
	f, refill := afterOldServer(t, "n1", "n2")
	gang := f.add(1, "lab", 4, time.Minute, count(2))

	f.passMinutes(6*60, refill)
	require.Equal(t, 6, f.cpus("ci"))

	f.Queue = f.Fork() // a copy remembers which jobs are not worth waiting for
	f.passMinutes(30, refill)
	require.Equal(t, 6, f.cpus("ci"))

	for id := range f.runs { // any order
		if f.roleOf[id] == "web" {
			f.runs[id] = time.Minute
		}
	}
	require.Less(t, f.minutesUntilStart(gang, refill), 3*60, "the servers have ended")
}

// Jobs of five hours are so rare that they look like servers at first, and one of them always runs.
func TestAStalledJobOutwaitsLongJobs(t *testing.T) {
	f, refill := afterOldServer(t)
	withLongJobs := func(minute int) {
		refill(minute)
		if minute%200 == 0 {
			f.add(1, "sim", 1, 5*time.Hour)
		}
	}

	f.passMinutes(10, withLongJobs)
	gang := f.add(1, "lab", 4, time.Minute, count(2))
	require.Less(t, f.minutesUntilStart(gang, withLongJobs), 24*60)
}
