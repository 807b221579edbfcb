package queue_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

// An autoscaler follows docs/queue/embedding.md. The cloud delivers one machine at a time, and more slowly than idle ones are removed.
// All jobs run, few machines are bought, and in the end none is left.
func TestPropertyAutoscalingComesToAnEnd(t *testing.T) {
	wasteful := long.Tolerate(t, 0, 3) // AgentsNeeded is an estimate; about 1 of 2,000 clouds buys more
	eachSeed(t, 300, 8, func(seed uint64) {
		r := rand.New(rand.NewPCG(seed, 60))
		guaranteed := 8 * r.IntN(3)
		cfg := queue.Config{Behind: queue.Behind(seed % 3)}
		if guaranteed > 0 {
			cfg.Quota = []quota.Config{quotaOf("idle", fmt.Sprint("cpus:", guaranteed), "")}
		}
		f, total := newFloor(t, cfg), resource.MustParse("cpus:8")
		kinds := []offer.AgentSpec{{Total: total}, {ID: "special", Total: total}}
		enough := guaranteed / 8
		for range 1 + r.IntN(6) {
			members := 1 + r.IntN(4)
			change := count(members)
			if r.IntN(4) == 0 {
				members, change = 1, func(j *queue.Job) { j.Hosts = []offer.AgentID{"special"} }
			}
			f.add(1, someRoles[r.IntN(3)], 2<<r.IntN(3), minutes(1+r.IntN(30)), change)
			enough += members
		}
		bought := 0
		for minute := 0; len(f.Jobs())+len(f.Agents()) > 0; minute++ {
			require.Less(t, minute, 1000, "seed %d: %+v\n%+v", seed, f.Jobs(), f.Agents())
			for i, n := range f.AgentsNeeded(kinds...) {
				if n > 0 && minute%20 == 10*i {
					bought++
					f.must(f.AddAgent(f.now, offer.AgentSpec{ID: []offer.AgentID{agentID(bought), "special"}[i], Total: total}))
				}
			}
			f.pass(time.Minute)
			for _, a := range f.Agents() {
				if a.Idle && !a.Needed && f.now.Sub(a.IdleSince) >= minutes(5) {
					f.must(f.RemoveAgent(f.now, a.Agent.ID))
				}
			}
		}
		assert.LessOrEqual(wasteful, bought, enough+guaranteed/8, "seed %d", seed)
	})
}

func TestAgentsNeededForNamedHosts(t *testing.T) {
	r, total := newRig(t, queue.Config{}), resource.MustParse("cpus:4")
	r.submit("gang", "a", "cpus:4", count(2), func(j *queue.Job) { j.Hosts = []offer.AgentID{"m1", "m2"} })
	kind := func(id offer.AgentID) offer.AgentSpec { return offer.AgentSpec{ID: id, Total: total} }
	m1, m2, other := kind("m1"), kind("m2"), kind("m3")
	require.Equal(t, []int{0, 1, 1}, r.AgentsNeeded(other, m1, m2))
	require.Equal(t, []int{0, 0}, r.AgentsNeeded(other, m1), "one of its hosts does not help")
	require.NoError(t, r.AddAgent(0, m1))
	require.NoError(t, r.AddAgent(0, other))
	require.Equal(t, []int{0, 1}, r.AgentsNeeded(m1, m2))
	require.True(t, r.Agents()[0].Needed)
	require.False(t, r.Agents()[1].Needed)
}
