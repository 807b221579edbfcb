package queue_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// All roles have backlogs on one agent, and Ann repeats a long job for all of it. She pays for its run time, and still gets to run it.
func TestPropertyLongWideJobsLeaveOthersMostOfTheirShares(t *testing.T) {
	// In 590 cases, the others got at least .68 of their shares. Ann had five or six jobs, rarely four, and never fewer.
	fewJobs := long.Tolerate(t, 0, 1)
	eachSeed(t, 12, 2, func(seed uint64) {
		const steps, cpus = 1500, 8
		random := rand.New(rand.NewPCG(seed, 85))
		roles := []role.Name{"ann", "bob", "cy", "di"}[:3+seed%2]
		f := newFloor(t, queue.Config{}, "cpus:8")

		var wide queue.JobID
		pause, wideJobs, ofOthers := 0, 0, 0
		for step := range steps {
			for _, name := range roles {
				for f.waiting[name] <= cpus {
					f.add(1, name, 1, minutes(2+random.IntN(5)))
				}
			}

			if _, exists := f.Status(wide); !exists {
				pause++
			}
			if pause == 4 {
				wide = f.add(1, "ann", cpus, minutes(90+random.IntN(20)), priority(9))
				wideJobs++
				pause = 0
			}

			if step%100 == 0 {
				f.Queue = f.Fork()
			}
			f.pass(time.Minute)
			for _, name := range roles[1:] {
				ofOthers += f.cpus(name)
			}
		}

		fair := float64(steps*cpus*(len(roles)-1)) / float64(len(roles))
		require.Greater(t, float64(ofOthers)/fair, .6, "seed %d", seed)
		assert.GreaterOrEqual(fewJobs, wideJobs, 4, "seed %d", seed)
	})
}

// Ann's job runs for ten hours. She owes only for the time in which Bob has waited for what it holds.
func TestAWideRunIsChargedWhileOthersWaitForIt(t *testing.T) {
	const indebted = "such a job of its role has recently kept other roles waiting"
	withGPU := func(j *queue.Job) { j.Needs = scalars(4, 0, 1) }
	allCPUs := func(*queue.Job) {}

	for name, c := range map[string]struct {
		needs          func(*queue.Job)
		bobWaits, debt time.Duration
	}{
		"all the time":     {allCPUs, 10 * time.Hour, 10 * time.Hour},
		"in the last hour": {allCPUs, time.Hour, time.Hour},
		"not for that GPU": {withGPU, 10 * time.Hour, 0},
	} {
		f := newFloor(t, queue.Config{}, "cpus:8;gpus:1")
		f.add(1, "ann", 8, 10*time.Hour, c.needs)
		f.settle()
		f.pass(10*time.Hour - c.bobWaits)
		f.add(9, "bob", 1, 100*time.Hour)
		f.settle()
		f.pass(c.bobWaits)

		next := f.add(1, "ann", 8, time.Hour, c.needs)
		if c.debt > 0 {
			f.pass(c.debt - time.Second)
			require.Contains(t, f.Explain(next), indebted, name)
		}

		f.pass(time.Second)
		require.Equal(t, queue.TooFull, f.Why(next).Cause, name)
		require.NotContains(t, f.Explain(next), indebted, name)
	}
}

// Ann has a backlog of jobs for the larger of two agents. They must not follow each other because her debt has made them late.
func TestADebtDoesNotHurryTheNextWideJob(t *testing.T) {
	f := newFloor(t, queue.Config{Weights: []role.Weight{{Role: "bob", Weight: 3}}}, "cpus:8", "cpus:7")
	random := rand.New(rand.NewPCG(1, 86))

	const steps = 3000
	ofAnn := 0
	for range steps {
		for f.waiting["bob"] < 15 {
			f.add(1, "bob", 1, minutes(1+random.IntN(3)))
		}
		f.add(2-f.waiting["ann"], "ann", 8, minutes(100))

		f.pass(time.Minute)
		ofAnn += f.cpus("ann")
	}

	const fair = 15. / 4
	require.Less(t, float64(ofAnn)/steps, 1.15*fair)
}

// Ann has a backlog of jobs for the whole machine. Her debt counts only if Bob uses a quarter of it meanwhile.
func TestAWideJobIsNotDeferredOnAnIdleMachine(t *testing.T) {
	for bobsJobs := 1; bobsJobs <= 7; bobsJobs++ {
		f := newFloor(t, queue.Config{}, "cpus:16")
		cpus := f.serve(rand.New(rand.NewPCG(1, 87)), 10*time.Hour, slices.Concat(
			slices.Repeat([]caller{{role: "ann", cpus: 16, runs: 20 * time.Minute}}, 2),
			slices.Repeat([]caller{{role: "bob", cpus: 1, runs: 2 * time.Minute}}, bobsJobs),
		))

		if bobsJobs < 4 {
			require.Greater(t, cpus["ann"]+cpus["bob"], 11., "%d jobs", bobsJobs)
			require.Positive(t, cpus["bob"], "%d jobs", bobsJobs)
		} else {
			require.Greater(t, cpus["bob"], .4*float64(bobsJobs), "%d jobs", bobsJobs)
		}
	}
}

// Bob works in bursts, and on average wants half of the machine. In each lull he keeps one job running, so Ann's job does not fit.
func TestAShortLullDoesNotCancelTheDebtForARun(t *testing.T) {
	f := newFloor(t, queue.Config{}, "cpus:16")
	f.add(1, "ann", 16, time.Hour)
	f.settle()
	f.add(1, "ann", 16, time.Hour)
	f.add(1, "bob", 1, 10*time.Minute)
	f.add(14, "bob", 1, time.Minute)
	f.pass(time.Hour)

	burst := func() int {
		f.pass(time.Minute)
		f.pass(time.Minute)
		f.add(14, "bob", 1, time.Minute)
		f.settle()
		return f.cpus("bob")
	}
	require.Equal(t, 15, burst())
	require.Equal(t, 15, burst())

	for range 20 {
		f.add(1, "bob", 1, 2*time.Minute)
		f.pass(time.Minute)
	}
	require.Equal(t, 16, f.cpus("ann"), "Bob has now been a light tenant for long")
}

// Among a thousand roles, a run costs no more than among a hundred.
func TestTheDebtForARunIsBoundedInACrowd(t *testing.T) {
	const indebted = "such a job of its role has recently kept other roles waiting"

	f := newFloor(t, queue.Config{}, "cpus:8")
	f.add(1, "ann", 8, time.Minute)
	f.settle()
	for i := range 1000 {
		f.add(1, role.Name(fmt.Sprint("role", i)), 1, 100*time.Hour)
	}
	f.pass(time.Minute)

	next := f.add(1, "ann", 8, time.Minute)
	f.pass(98 * time.Minute)
	require.Contains(t, f.Explain(next), indebted)

	f.pass(2 * time.Minute)
	require.NotContains(t, f.Explain(next), indebted)
}

// With one slot, every job is wide. The time for each must not grow with the number of roles.
func BenchmarkOneSlotForManyRoles(b *testing.B) {
	for _, roles := range []int{100, 5000} {
		b.Run(fmt.Sprint(roles), func(b *testing.B) {
			q, err := queue.New(queue.Config{})
			require.NoError(b, err)

			var now offer.Time
			slot := scalars(1, 0, 0)
			require.NoError(b, q.AddAgent(now, offer.AgentSpec{ID: "gate", Total: slot}))

			submit := func(id queue.JobID) {
				require.NoError(b, q.Submit(now, queue.Job{ID: id, Role: role.Name(id), Needs: slot}))
			}
			for i := range roles {
				submit(queue.JobID(fmt.Sprint("role", i)))
			}

			var out queue.Batch
			for b.Loop() {
				q.Poll(now, &out)
				id := out.Start[0].Job

				now = now.Add(time.Second)
				require.NoError(b, q.Finish(now, id))
				submit(id)
			}
		})
	}
}
