package offertest

import (
	"testing"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role"
)

// plainDRF is a filler without an allocator: the user with the lowest dominant share starts the next task.
func plainDRF(total size, _ []role.Weight, users []busyUser) error {
	share := func(u busyUser) (most float64) {
		for r := range u.task.kinds() {
			most = max(most, float64(*u.started*u.task[r])/float64(total[r]))
		}
		return most
	}

	for free := total; ; {
		next := -1
		for i, u := range users {
			if u.task.fitsInto(free) > 0 && (next < 0 || share(u) < share(users[next])) {
				next = i
			}
		}
		if next < 0 {
			return nil
		}

		*users[next].started++
		free = free.minus(users[next].task)
	}
}

// The allowance for whole tasks is also large enough with gpus, which are few and which some users do not need.
func TestDRFPassesTheCasesWithGPUsOfAnySeed(t *testing.T) {
	for seed := range long.Seeds(t, long.OrMore(t, 2000, long.Or(t, 100, 5))) {
		s := newSearch(func(m market) (taskCounts, error) { return m.play(plainDRF) })
		markets := marketsWithGPUs(seed)

		for _, c := range fairnessChecks {
			if c.property == ResourceMonotonicity {
				continue
			}
			if text := s.counterexample(markets, func(m market) loss { return c.check(s, m) }); text != "" {
				t.Errorf("seed %d, %s: %s", seed, c.property, text)
			}
		}
	}
}
