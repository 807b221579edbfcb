package queue_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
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

// No job has an estimate. The urgent one waits for an agent, or for its role's limit.
func TestPropertyUrgentWideJobStartsAsRunningJobsEnd(t *testing.T) {
	random := long.Rand(t)
	for round := range long.Or(t, 200, 10) {
		var cfg queue.Config
		if round%2 == 1 {
			cfg.Quota = []quota.Config{quotaOf("ann", "", "cpus:4")}
		}
		f := newFloor(t, cfg, slices.Repeat([]string{"cpus:4"}, 2+random.IntN(2))...)

		refill := func(int) { f.keepBusy(random, 12, "ann", 1) }
		for minute := range 100 {
			refill(minute)
			f.pass(time.Minute)
		}

		lastEnd := f.now
		for _, id := range f.running {
			lastEnd = max(lastEnd, f.began[id].Add(f.runs[id]))
		}

		urgent := f.add(1, "ann", 4, time.Minute, priority(9))
		f.minutesUntilStart(urgent, refill)
		require.LessOrEqual(t, f.began[urgent], lastEnd, "round %d", round)
	}
}

func TestUrgentWideJobLeavesOtherAgentsInUse(t *testing.T) {
	f := newFloor(t, queue.Config{}, "cpus:4", "cpus:4")
	f.add(2, "ann", 3, time.Hour)
	f.settle()

	f.add(1, "ann", 4, time.Minute, priority(9))
	f.add(5, "ann", 1, time.Hour)
	f.settle()
	require.Equal(t, 7, f.cpus("ann"))
}

// Ann and Bob have backlogs on one agent, and Ann has a recurring job for all of it. Her priorities order only her own jobs.
func TestPropertyAPriorityTakesLittleFromAnotherRole(t *testing.T) {
	eachSeed(t, 10, 1, func(seed uint64) {
		cpuMinutesOfBob := func(level int) (sum int) {
			random := rand.New(rand.NewPCG(seed, 82))
			f := newFloor(t, queue.Config{}, "cpus:8")

			var wide queue.JobID
			pause := 0
			for range 2000 {
				for _, name := range []role.Name{"ann", "bob"} {
					for f.waiting[name] < 12 {
						f.add(1, name, 1, minutes(5+random.IntN(11)))
					}
				}

				if _, exists := f.Status(wide); !exists {
					pause++
				}
				if pause == 10 {
					wide = f.add(1, "ann", 8, time.Hour, priority(level))
					pause = 0
				}

				f.pass(time.Minute)
				sum += f.cpus("bob")
			}
			return sum
		}

		require.Greater(t, cpuMinutesOfBob(9), cpuMinutesOfBob(0)*3/4, "seed %d", seed)
	})
}

// With two agents, one of them is within Ann's share. So her own backlog does not overtake her urgent job.
func TestUrgentJobWithinItsShareIsNotOvertaken(t *testing.T) {
	random := long.Rand(t)
	f := newFloor(t, queue.Config{}, "cpus:4", "cpus:4")
	refill := func(int) {
		f.keepBusy(random, 12, "ann", 1)
		f.keepBusy(random, 12, "bob", 1)
	}

	for minute := range 100 {
		refill(minute)
		f.pass(time.Minute)
	}

	urgent := f.add(1, "ann", 4, time.Minute, priority(9))
	require.LessOrEqual(t, f.minutesUntilStart(urgent, refill), 2*90, "twice the longest job")
}

// Bob's only jobs run all the time, and Ann's urgent job needs up to all the rest. So it waits only for her running jobs.
func TestPropertyPriorityCountsBesideARoleThatLacksNothing(t *testing.T) {
	eachSeed(t, 100, 12, func(seed uint64) {
		random := rand.New(rand.NewPCG(seed, 84))
		f := newFloor(t, queue.Config{}, "cpus:8;mem:1024")
		ofBob := 1 + random.IntN(2)
		f.add(ofBob, "bob", 1, 0)

		refill := func(int) { f.keepBusy(random, 12, "ann", 1) }
		for minute := range 100 {
			refill(minute)
			f.pass(time.Minute)
		}

		cpus := 8 - ofBob - random.IntN(2)
		shapes := []func(*queue.Job){
			func(*queue.Job) {},
			func(j *queue.Job) { j.Needs = scalars(cpus, 512, 0) }, // her other jobs hold no memory
			func(j *queue.Job) { j.Needs, j.Count = scalars(1, 0, 0), cpus },
		}

		urgent := f.add(1, "ann", cpus, time.Minute, priority(9), shapes[seed%3])
		require.LessOrEqual(t, f.minutesUntilStart(urgent, refill), 90, "the longest job; seed %d", seed)
	})
}
