package master_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func hintOfCounts(first, more int) *offer.Hint {
	return &offer.Hint{
		Shapes: []offer.Shape{{Unit: cpus(3)}, {Unit: cpus(2), Count: first}},
		More:   []offer.Shape{{Unit: cpus(1), Count: more}},
	}
}

func TestWaitingTasksOfAllShapesCount(t *testing.T) {
	r := newRig(t)
	r.scheduler("s", info("ann", "bob"))
	r.say("s", msg.SetHint{Role: "ann", Hint: hintOfCounts(1, 60)})
	r.say("s", msg.SetHint{Role: "bob", Hint: hintOfCounts(math.MaxInt32, math.MaxInt32)})

	rows := read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks
	require.Equal(t, 61, rows[0].Count)
	require.Equal(t, cpus(2), rows[0].Unit)
	require.Equal(t, math.MaxInt32, rows[1].Count)

	hint := hintOfCounts(1, 60)
	hint.Unlisted = 9
	r.say("s", msg.SetHint{Role: "ann", Hint: hint})
	require.Equal(t, 70, read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks[0].Count)
}

func TestMetricsOfWaitingTasks(t *testing.T) {
	r := newRig(t, func(c *master.Config) {
		c.Authorize = func(q master.Request) error {
			if q.Action == master.View && q.Role == "hidden" {
				return errors.New("no")
			}
			return nil
		}
	})
	waiting := func() map[string]float64 {
		found := map[string]float64{}
		for _, m := range read[master.MetricsResult](r, msg.GetMetrics{}).Metrics {
			if rest, ok := strings.CutPrefix(m.Name, "master/tasks_waiting"); ok {
				found[rest] = m.Value
			}
		}
		return found
	}

	r.scheduler("s", info("hidden", "idle", "lab/ann", "lab/bob"))
	r.say("s", msg.SetHint{Role: "lab/ann", Hint: hintOfCounts(1, 2)})
	r.say("s", msg.SetHint{Role: "lab/bob", Hint: &offer.Hint{Unit: cpus(1), Count: 10}})
	r.say("s", msg.SetHint{Role: "hidden", Hint: hintOfCounts(0, 100)})
	require.Equal(t, map[string]float64{"": 113, "/lab": 13, "/lab/ann": 3, "/lab/bob": 10}, waiting())

	r.say("s", msg.Suppress{})
	require.Equal(t, map[string]float64{"": 0}, waiting())
}

func TestTasksOfADisconnectedSchedulerDoNotCountAsWaiting(t *testing.T) {
	r := newRig(t)
	lasting := info("ann")
	lasting.FailoverTimeout = time.Hour
	r.scheduler("s", lasting)
	r.say("s", msg.SetHint{Role: "ann", Hint: hintOfCounts(1, 2)})
	require.EqualValues(t, 3, r.figures()["master/tasks_waiting"])

	r.down("s")
	require.Zero(t, r.figures()["master/tasks_waiting"])
	require.Zero(t, r.figures()["master/tasks_waiting/ann"])
}

func TestRolesShareAReasonOnlyIfTheyShareReservations(t *testing.T) {
	r := newRig(t)
	r.agent("a", "cpus:1;cpus(lab):1;cpus(lab/ann):1;cpus(web):8")
	roles := []role.Name{"db", "lab/ann/x", "lab/bob"}
	r.scheduler("s", info(roles...))
	for _, name := range roles {
		r.say("s", msg.SetHint{Role: name, Hint: &offer.Hint{Unit: cpus(4), Count: 1}})
	}

	rows := read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks
	require.Contains(t, rows[0].Reason, "leave only cpus:1 ")
	require.Contains(t, rows[1].Reason, "leave only cpus:3 ")
	require.Contains(t, rows[2].Reason, "leave only cpus:2 ")
}

func TestAMissingFunctionIsNamed(t *testing.T) {
	attributes, err := resource.ParseAttributes("proffer/functions:yes;proffer/function/crop:yes")
	require.NoError(t, err)
	worker := registration("a", "cpus:4;mem:1024")
	worker.Info.Attributes = attributes

	r := newRig(t)
	r.up("a")
	r.say("a", worker)
	r.scheduler("s", info("ann"))

	onRack := offer.Constraint{Name: "rack", Is: offer.Exists}
	for function, want := range map[string]string{"resize": `has the function "resize"`, "crop": "meets its constraints"} {
		shape := offer.Shape{Unit: cpus(1), Count: 1, Constraints: []offer.ConstraintGroup{
			{Attributes: []offer.Constraint{onRack, {Name: "proffer/function/" + function, Is: offer.Exists}}},
			{Attributes: []offer.Constraint{onRack, {Name: "proffer/functions", Is: offer.NotExists}}},
		}}
		r.say("s", msg.SetHint{Role: "ann", Hint: &offer.Hint{Shapes: []offer.Shape{shape}}})
		require.Contains(t, read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks[0].Reason, want)
	}
}

// waitingCrowd returns a master with full agents, and a framework whose tasks wait in many roles.
func waitingCrowd(t tb, roles, agents int, allocator offer.Config) *rig {
	r := newRig(t, func(c *master.Config) {
		c.Allocator = allocator
		c.Bounds.Names.Roles = roles
	})
	for i := range agents {
		r.agent(fmt.Sprint("a", i), "cpus:4;mem:1024")
	}

	owner := r.scheduler("owner", info("owner"))
	for len(r.m.Tasks()) < agents {
		offers := r.offers(owner)
		require.NotEmpty(t, offers)
		for _, o := range offers {
			r.launch("owner", o, task(msg.TaskID(o.ID), o.Agent, "cpus:4;mem:1024"))
		}
	}

	var names []role.Name
	for i := range roles {
		names = append(names, role.Name(fmt.Sprintf("t%05d", i)))
	}
	r.scheduler("s", info(names...))
	for _, name := range names { // not with say, which checks the whole master each time
		hint := msg.SetHint{Role: name, Hint: hintOfCounts(1, 2)}
		require.NoError(t, r.m.Step(r.now, msg.Envelope{Link: r.links["s"], Body: hint}))
	}

	r.settle()
	return r
}

func TestTheReasonStaysTrueInACrowd(t *testing.T) {
	long.Only(t, "needs thousands of roles")

	onlyTheLast := offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return r == "owner" || g.Hostname() == "a9.example" }}
	r := waitingCrowd(t, 2000, 12, offer.Config{Policy: onlyTheLast}) // as text, S9 is the last id

	rows := read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks
	require.Len(t, rows, 2000)
	for _, row := range rows {
		require.Contains(t, row.Reason, "a9.example has only cpus:0 free")
	}
}

func BenchmarkWaitingInManyRoles(b *testing.B) {
	rules := offer.DefaultRules(offer.V2)
	rules.HalfLife = time.Hour

	for _, roles := range []int{2000, 10_000} {
		r := waitingCrowd(b, roles, 100, offer.Config{Rules: rules})

		for _, call := range []msg.OperatorCall{msg.GetWaiting{}, msg.GetMetrics{}} {
			b.Run(fmt.Sprintf("roles=%d/%T", roles, call), func(b *testing.B) {
				for b.Loop() {
					require.NoError(b, r.m.Step(r.now, msg.Operate{Call: call}))
					r.m.Ready(&r.rd)
				}
			})
		}
	}
}
