package framework_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

var rulesV2 = offertest.WithRules(offer.DefaultRules(offer.V2))

func totalOf(c *offertest.Cluster) (sum resource.Resources) {
	for _, a := range c.Snapshot().Agents {
		sum = sum.Add(a.Total)
	}
	return sum
}

// releasing releases all that its role has reserved.
type releasing struct{ framework.NopScheduler }

func (releasing) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		framework.Answer(d, framework.Reply{Operations: framework.Release(o.Resources.ReservedTo(o.Role))}, o)
	}
}

// Misfits and restarts reserve nothing, and Release restores the agent.
func TestLaunchReservedReservesExactlyOneTask(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 150, 8)) {
		r := rand.New(rand.NewPCG(seed, 0))
		c := offertest.New(t, rulesV2, offertest.WithAgents(1, fmt.Sprintf(
			"cpus:8;cpus(a/b):%d;cpus(a):%d;mem:999;disk:500;disk(a/b):%d;ports:[1-9]", r.IntN(2), r.IntN(2), 100*r.IntN(2))))
		before := totalOf(c)

		volume := framework.Volume{ID: "data", MiB: 100, Shared: r.IntN(2) == 0}
		task := needing(0, "cpus:3;mem:64")
		if r.IntN(2) == 0 {
			task = msg.TaskInfo{Resources: resource.MustParse("cpus:2;mem:64")}
			task.Executor = &msg.ExecutorInfo{ID: "e", Resources: resource.MustParse("cpus:1")}
		}

		waits := false
		s := &planning{plan: func(p *framework.Planner) {
			require.False(t, p.LaunchReserved(needing(8, "cpus:4"), framework.Volume{ID: "huge", MiB: 999}))
			require.False(t, p.LaunchReserved(needing(9, "cpus:99"), framework.Volume{ID: "small", MiB: 1}))
			p.Port()
			waits = waits && !p.LaunchReserved(task, volume)
		}}
		d := c.Scheduler(inRole("a/b"), s)

		for _, id := range []msg.TaskID{"1", "2", "3"} {
			task.ID, waits = id, true
			require.NoError(t, d.Revive())
			c.Advance(2 * time.Second)
			require.Empty(t, c.Task(id).Info.Resources.Unreserved().Names())
			require.Equal(t, resource.MustParse("cpus:3;mem:64;disk:100;ports:[1-1]").Quantities().String(),
				totalOf(c).Reserved().Quantities().String(), "seed %d", seed)
			c.Finish(id)
		}
		require.Empty(t, s.faults)

		d.Stop(false)
		c.Scheduler(inRole("a/b"), releasing{})
		c.Advance(10 * time.Second)
		require.Equal(t, before.String(), totalOf(c).String(), "seed %d", seed)
	}
}

// answered is a driver that keeps the operations of an answer.
type answered struct {
	framework.Driver
	operations []msg.Operation
}

func (*answered) Decline(msg.Filters, ...msg.OfferID) error { return nil }

func (d *answered) Accept(_ []msg.OfferID, ops []msg.Operation, _ msg.Filters) error {
	d.operations = ops
	return nil
}

func TestLaunchReservedDoesNothingIfItCannotReserve(t *testing.T) {
	cpus := resource.MustParse("cpus:1")
	revocable, err := resource.New(resource.Resource{Name: "cpus", Scalar: resource.Whole(1), Revocable: true})
	require.NoError(t, err)

	for wantErr, o := range map[string]msg.Offer{
		"FrameworkInfo.Roles": {Role: "*", Resources: cpus},
		"revocable":           {Role: "a", Resources: revocable},
		"<nil>":               {Role: "a", Resources: cpus, TimeLimit: time.Hour},
	} {
		task := needing(1, "")
		task.Resources, task.MaxCompletion = o.Resources, time.Minute
		d := &answered{}
		require.True(t, framework.Plan(d, o).Launch(task))

		p := framework.Plan(d, o)
		require.False(t, p.LaunchReserved(task))
		require.Contains(t, fmt.Sprint(p.Answer()), wantErr)
		require.Empty(t, d.operations)
	}
}

// The disks are made to measure, so an assignment exists, and usually only one.
func TestVolumesFitInAnyOrder(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 2000, 50)) {
		r := rand.New(rand.NewPCG(seed, 0))
		sizes := []int{300, 0, 0} // the first is the agent's own disk, which also has the sandbox
		var volumes []framework.Volume
		for i := range 2 + r.IntN(3) {
			volumes = append(volumes, framework.Volume{ID: fmt.Sprint("v", i), MiB: 100 + r.IntN(800)})
			sizes[r.IntN(len(sizes))] += volumes[i].MiB
		}

		o := msg.Offer{Role: "a", Resources: resource.MustParse(fmt.Sprint("disk:", sizes[0]))}
		for i, size := range sizes[1:] {
			o.Resources = o.Resources.Add(resource.MustParse(fmt.Sprintf(
				`[{"name":"disk","type":"SCALAR","scalar":{"value":%d},"disk":{"source":{"type":"PATH","path":{"root":"/%d"}}}}]`, size, i)))
		}

		var answers [2]answered
		for i := range answers {
			r.Shuffle(len(volumes), func(a, b int) { volumes[a], volumes[b] = volumes[b], volumes[a] })
			p := framework.Plan(&answers[i], o)
			require.False(t, p.Launch(needing(1, "disk:301"), volumes...))
			require.True(t, p.Launch(needing(1, "disk:300"), volumes...), "%v on %v", volumes, sizes)
			require.NoError(t, p.Answer())
		}
		require.Equal(t, answers[0], answers[1])
		require.Len(t, answers[0].operations, 2*len(volumes)+1, "a reservation and a creation for each volume, and the launch")
	}
}
