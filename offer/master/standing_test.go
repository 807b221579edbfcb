package master_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// standingsIn returns the standings among messages, in order.
func standingsIn(messages []msg.Message) (list []msg.Standing) {
	for _, m := range messages {
		if beat, _ := m.(msg.Heartbeat); beat.Standing != nil {
			list = append(list, *beat.Standing)
		}
	}
	return list
}

func TestStandingCountsTheAgentsThatANewMasterAwaits(t *testing.T) {
	first := newRig(t)
	early := first.agent("early", "cpus:4;mem:1024")
	late := first.agent("late", "cpus:4;mem:1024")
	gone := first.agent("gone", "cpus:4;mem:1024")
	first.agent("dead", "cpus:4;mem:1024")

	r := first.next()
	r.up("early")
	r.say("early", first.report(early))

	requireTold := func(workers, awaited int) {
		t.Helper()
		told := standingsIn(r.took("s"))
		require.NotEmpty(t, told)

		latest := told[len(told)-1]
		require.Equal(t, workers, latest.Workers)
		require.Equal(t, awaited, latest.AwaitedAgents)
		require.Empty(t, latest.Obstacles)
	}

	// The first standing precedes all offers.
	r.up("s")
	r.say("s", msg.Subscribe{Framework: info("*"), WantsStanding: true})
	r.settle()
	messages := r.took("s")
	require.Equal(t, []string{"Subscribed", "Heartbeat", "Heartbeat", "Offers"}, kinds(messages)[:4])
	require.Equal(t, 3, standingsIn(messages[:3])[0].AwaitedAgents)

	r.up("late")
	r.say("late", first.report(late))
	r.advance(100 * time.Millisecond)
	requireTold(2, 2)

	require.NoError(t, r.operate(msg.MarkAgentGone{Agent: gone}))
	r.advance(100 * time.Millisecond)
	requireTold(2, 1)

	r.alive(11*time.Minute, "early", "late")
	requireTold(2, 0)
}

// A task of web needs 4 cpus. Both its standing and GetWaiting name services only if they block it for good.
func TestServicesAreNamedIfTheyBlockATaskForGood(t *testing.T) {
	for name, test := range map[string]struct {
		total        string
		service, job string // tasks of db
		detail       string // of the obstacle; "": there is none
		apart        string // what the reason says of reservations
	}{
		"a service":         {total: "cpus:4;mem:1024", service: "cpus:1", detail: "it needs cpus:4, and a.example has only cpus:3 beside them"},
		"a job":             {total: "cpus:4;mem:1024", job: "cpus:1"},
		"it fits beside it": {total: "cpus:5;mem:1024", service: "cpus:1", job: "cpus:1"},
		"a service in its reservation": {
			total: "cpus:4;cpus(db):2;mem:1024", service: "cpus(db):2", job: "cpus:1",
		},
		"a service beside its reservation": {
			total: "cpus:4;cpus(db):2;mem:1024", service: "cpus:1", detail: "it needs cpus:4, and a.example has only cpus:3 beside them",
			apart: "has only cpus:3 free, apart from reservations for other roles",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r, a, db, o := cluster(t, test.total, info("db"))
			tasks := []msg.TaskInfo{task("service", a, test.service), task("job", a, test.job)}
			r.launch("s", o, slices.DeleteFunc(tasks, func(t msg.TaskInfo) bool { return t.Resources.IsEmpty() })...)
			r.say("s", msg.Suppress{})
			for _, o := range r.offers(db) {
				r.say("s", msg.Decline{Offers: []msg.OfferID{o.ID}})
			}

			services := []offer.Service{{Agent: a, Holds: resource.MustParse(test.service).Quantities()}}
			r.say("s", msg.SetHint{Role: "db", Hint: &offer.Hint{Unit: cpus(1), Services: services}})

			r.up("web")
			r.say("web", msg.Subscribe{Framework: info("web"), WantsStanding: true, Suppressed: []role.Name{"web"}})
			r.say("web", msg.SetHint{Role: "web", Hint: &offer.Hint{Shapes: []offer.Shape{{Unit: cpus(4), Count: 1, ID: 7}}}})
			r.say("web", msg.Revive{})
			r.settle()

			var want []msg.Obstacle
			if test.detail != "" {
				want = []msg.Obstacle{{Role: "web", Shape: 7, Cause: "held-by-services", Detail: test.detail}}
			}
			told := standingsIn(r.took("web"))
			require.Equal(t, want, told[len(told)-1].Obstacles)

			reason := read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks[0].Reason
			require.Contains(t, reason, "all suitable agents are busy")
			require.Equal(t, want != nil, strings.Contains(reason, "services, which never end, leave too little"), reason)
			require.Equal(t, test.apart != "", strings.Contains(reason, "reservations"), reason)
			require.Contains(t, reason, test.apart)
		})
	}
}

// Role web, with a limit of 4 cpus, asks whether a task of 4 cpus could start beside a task of db that has run for a minute.
func TestAHeldShapeIsJudgedBesideTasksThatOutlastItsWait(t *testing.T) {
	for name, test := range map[string]struct {
		total, task string
		waited      time.Duration
		isBlocked   bool
	}{
		"an older task":           {"cpus:4;mem:1024", "cpus:1", 30 * time.Second, true},
		"a younger task":          {"cpus:4;mem:1024", "cpus:1", 2 * time.Minute, false},
		"no wait":                 {"cpus:4;mem:1024", "cpus:1", 0, false},
		"a negative wait":         {"cpus:4;mem:1024", "cpus:1", -time.Second, false},
		"it fits beside the task": {"cpus:5;mem:1024", "cpus:1", 30 * time.Second, false},
		"a task in a reservation": {"cpus:4;cpus(db):1;mem:1024", "cpus(db):1", 30 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			r, a, _, o := cluster(t, test.total, info("db"))
			r.launch("s", o, task("t", a, test.task))
			r.say("s", msg.Suppress{})
			r.alive(time.Minute, "a")

			limit, err := quota.Parse("web", "", "cpus:4")
			require.NoError(t, err)
			require.NoError(t, r.operate(msg.UpdateQuota{Configs: []quota.Config{limit}}))

			question := offer.Shape{Unit: cpus(4), Count: 1, ID: 2, Hosts: []offer.AgentID{a}, Waited: test.waited}
			r.up("web")
			r.say("web", msg.Subscribe{Framework: info("web"), WantsStanding: true})
			r.say("web", msg.SetHint{Role: "web", Hint: &offer.Hint{Unit: cpus(4), Held: []offer.Shape{question}}})
			r.settle()

			told := standingsIn(r.took("web"))
			obstacles := told[len(told)-1].Obstacles
			require.Equal(t, test.isBlocked, len(obstacles) > 0, obstacles)
		})
	}
}
