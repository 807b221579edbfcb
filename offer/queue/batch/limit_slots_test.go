package batch_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/role"
)

// startsOf counts the started members of the jobs whose ids have a prefix.
func (c *site) startsOf(prefix string) (n int) {
	for id, starts := range c.starts {
		if strings.HasPrefix(id, prefix) {
			n += len(starts)
		}
	}
	return n
}

// awaitStart lets time pass until a job has started.
func (b *team) awaitStart(id queue.JobID, within time.Duration) {
	b.c.t.Helper()

	for end := b.c.Elapsed() + within; len(b.c.starts[string(id)]) == 0; b.c.Advance(time.Second) {
		require.Less(b.c.t, b.c.Elapsed(), end, "%s %s", id, b.Explain(id))
	}
}

// preemptingLabAndGuest returns one scheduler for the roles lab and guest, which thus share their semaphores.
func (c *site) preemptingLabAndGuest() *team {
	return c.team("lab", batch.Config{Queue: forPriority}, msg.FrameworkInfo{Roles: []role.Name{"guest"}})
}

func TestUrgentJobsOfTwoSizesShareASlotAtTheirLimit(t *testing.T) {
	for name, executor := range map[string]string{"commands": "", "executors": "mem:32"} {
		t.Run(name, func(t *testing.T) {
			c := newGangSite(t, 2)
			c.setQuota("cpus:6", "")
			lab := c.preemptingTeam("lab")
			lab.submitArray(6, gangSpec{id: "low", needs: one})
			c.Advance(3 * time.Second)

			lab.steps = 0
			lab.submitGang(gangSpec{id: "small", needs: one, executor: executor, priority: 1, slots: 1, runs: time.Second})
			lab.submitGang(gangSpec{id: "large", needs: two, executor: executor, priority: 1, slots: 1, runs: time.Second})

			lab.awaitStart("small", 8*time.Second)
			lab.awaitStart("large", 8*time.Second)
			require.Less(t, lab.steps, 500, "the scheduler spins")
		})
	}
}

// The limit falls after the queue has named the victims, so their room does not come back.
func TestJobWhoseVictimsDidNotHelpKeepsNoSlot(t *testing.T) {
	c := newGangSite(t, 2)
	c.setQuota("cpus:4", "")
	jobs := c.preemptingLabAndGuest()
	jobs.submitArray(2, gangSpec{id: "service", needs: one, priority: 5})
	jobs.submitArray(2, gangSpec{id: "low", needs: one})
	c.Advance(3 * time.Second)

	jobs.submitArray(2, gangSpec{id: "urgent", needs: two, priority: 1, slots: 1})
	c.Advance(time.Second / 2)
	c.setQuota("cpus:2", "")
	jobs.submitArray(40, gangSpec{id: "guest", role: "guest", needs: one, slots: 1, runs: time.Second})
	c.Advance(30 * time.Second)

	require.Zero(t, c.startsOf("urgent"))
	require.GreaterOrEqual(t, c.startsOf("guest"), 20, "one job each second, except during the preemption")
}

// That the lab has had a job of a lower priority does not mean that it still has victims.
func TestRoleThatHasPreemptedKeepsNoSlotsAtItsLimit(t *testing.T) {
	c := newGangSite(t, 3)
	c.setQuota("cpus:3", "")
	jobs := c.preemptingLabAndGuest()
	jobs.submitGang(gangSpec{id: "low", needs: one, runs: 3 * time.Second})
	jobs.submitGang(gangSpec{id: "service", needs: one, priority: 1})
	c.Advance(time.Second)

	jobs.submitArray(20, gangSpec{id: "urgent", needs: one, priority: 1, slots: 8, runs: 15 * time.Second})
	jobs.submitArray(200, gangSpec{id: "guest", role: "guest", needs: one, slots: 8, runs: time.Second})
	c.Advance(30 * time.Second)

	require.GreaterOrEqual(t, c.startsOf("guest"), 170, "the lab can use two slots, which leaves six for 30 seconds")
}
