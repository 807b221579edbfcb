package master_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

func cpus(n int) resource.Quantities {
	return resource.MustParse(fmt.Sprintf("cpus:%d", n)).Quantities()
}

func limitOf(t *testing.T, n int) resource.Limits {
	l, err := resource.ParseLimits(fmt.Sprintf("cpus:%d", n))
	require.NoError(t, err)
	return l
}

// Each situation has one obstacle. The reason must name it, and the framework must get its offer when the obstacle is gone.
func TestTheReasonForWaitingIsTheTrueOne(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 350, 35)) {
		rnd := rand.New(rand.NewPCG(seed, 29))
		size := 4 + rnd.IntN(8)
		need := 2 + rnd.IntN(size-2)
		r := newRig(t)
		r.agent("small", "cpus:1;mem:1024")
		total, i := fmt.Sprintf("cpus:%d;mem:1024", size), info("lab/ann")
		setQuota := func(c quota.Config) {
			require.NoError(t, r.operate(msg.UpdateQuota{Configs: []quota.Config{c}, Force: true}))
		}
		occupy := func(a agentID, who msg.FrameworkInfo, n int) (undo func()) {
			for _, o := range r.offers(r.scheduler("other", who)) {
				if o.Agent == a {
					r.launch("other", o, task("t", a, fmt.Sprint("cpus:", n)))
				} else {
					r.say("other", msg.Decline{Offers: []msg.OfferID{o.ID}})
				}
			}
			r.say("other", msg.Suppress{})
			return func() { r.say("other", msg.Teardown{}) }
		}
		var want string
		var never bool
		undo := func() { r.agent("larger", "cpus:20;mem:1024") }
		switch seed % 7 {
		case 0:
			r.agent("a", total)
			need, want, never = size+1, fmt.Sprintf("no agent is large enough: it needs cpus:%d, and a.example has only cpus:%d", size+1, size), true
		case 1:
			r.agent("a", fmt.Sprintf("cpus:1;cpus(db):%d;mem:1024", size))
			want, never = "reservations for other roles leave only cpus:1 of a.example", true
		case 2:
			undo, want = occupy(r.agent("a", total), info("bob"), size-1), "other tasks use the resources"
		case 3:
			r.agent("a", total)
			setQuota(quota.Config{Role: "lab", Limits: limitOf(t, need-1)})
			undo, want, never = func() { setQuota(quota.Config{Role: "lab"}) }, fmt.Sprintf(`role "lab" has a limit of cpus:%d`, need-1), true
		case 4:
			undo, want = occupy(r.agent("a", total), info("lab/bob"), 1), fmt.Sprintf(`role "lab" is at its limit of cpus:%d, and uses cpus:1`, need)
			setQuota(quota.Config{Role: "lab", Limits: limitOf(t, need)})
		case 5:
			r.agent("a", total)
			setQuota(quota.Config{Role: "db", Guarantees: cpus(size + 2 - need)})
			undo, want = func() { setQuota(quota.Config{Role: "db"}) }, "held back for the guarantees of other roles"
		case 6:
			a := r.agent("a", total)
			require.NoError(t, r.operate(msg.DeactivateAgent{Agent: a}))
			undo, want = func() { require.NoError(t, r.operate(msg.ReactivateAgent{Agent: a})) }, "a.example is large enough, but was deactivated"
		}
		f := r.scheduler("s", i)
		r.say("s", msg.SetHint{Role: "lab/ann", Hint: &offer.Hint{Unit: cpus(need), Count: 1}})
		require.Empty(t, r.offers(f), "seed %d", seed)
		rows := read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks
		require.Len(t, rows, 1, "seed %d", seed)
		require.Contains(t, rows[0].Reason, want, "seed %d", seed)
		require.Equal(t, never, rows[0].Never, "seed %d", seed)
		undo()
		require.Len(t, r.offers(f), 1, "seed %d", seed)
		require.Contains(t, read[master.WaitingResult](r, msg.GetWaiting{Framework: f}).Frameworks[0].Reason, "it has an offer")
		r.say("s", msg.Suppress{})
		require.Empty(t, read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks)
	}
}

func TestAPoolIsTheReasonOnlyIfItHasNoAgentForTheTask(t *testing.T) {
	r := newRig(t, func(c *master.Config) {
		c.Allocator.Policy = offer.Ranking{Allow: func(_ role.Name, g offer.Agent) bool { return g.Hostname() != "spot.example" }}
	})
	r.agent("spot", "cpus:4;mem:1024")
	f := r.scheduler("s", info("ann"))
	r.say("s", msg.SetHint{Role: "ann", Hint: &offer.Hint{Unit: cpus(4), Count: 2}})
	reason := func() string { return read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks[0].Reason }
	require.Contains(t, reason(), `not in the pool of role "ann"`)
	own := r.agent("own", "cpus:4;mem:1024")
	r.launch("s", r.offers(f)[0], task("t", own, "cpus:4"))
	require.Contains(t, reason(), "other tasks use the resources")
}

func TestASmallTaskIsToldThatRoomIsKept(t *testing.T) {
	r := newRig(t, func(c *master.Config) {
		c.Allocator.Rules = offer.DefaultRules(offer.V2)
		c.Allocator.Rules.KeepWhole = time.Hour
	})
	a := r.agent("a", "cpus:4;mem:1024")
	small := r.scheduler("small", info("bob"))
	r.launch("small", r.offers(small)[0], task("t", a, "cpus:2"))
	r.say("small", msg.Suppress{})
	for _, o := range r.offers(small) {
		r.say("small", msg.Decline{Offers: []msg.OfferID{o.ID}})
	}
	large := r.scheduler("large", info("ann"))
	r.say("large", msg.SetHint{Role: "ann", Hint: &offer.Hint{Unit: cpus(3), Count: 1}})
	for _, o := range r.offers(large) {
		r.say("large", msg.Decline{Offers: []msg.OfferID{o.ID}})
	}
	r.say("small", msg.SetHint{Role: "bob", Hint: &offer.Hint{Unit: cpus(1), Count: 1}})
	r.say("small", msg.Revive{})
	require.Empty(t, r.offers(small))
	rows := read[master.WaitingResult](r, msg.GetWaiting{Framework: small}).Frameworks
	require.Equal(t, "a.example has room, but it is kept for a larger task that waits, too: cpus:3 of framework \"test\" in role \"ann\". "+
		"It is due cpus:1, and holds cpus:2. No room is kept for it: it would then have more than its share", rows[0].Reason)
	rows = read[master.WaitingResult](r, msg.GetWaiting{Framework: large}).Frameworks
	require.Contains(t, rows[0].Reason, "only cpus:2 free. It is due cpus:3, and holds nothing. Room is kept for it on a.example")
	require.Regexp(t, "^all suitable agents are busy, ", rows[0].Reason, "the plain cause comes first")
}

// Each waiting run asks again and again, and Authorize runs in the master's loop.
func TestTheQuestionsAboutOneFrameworkDoNotGrowWithTheOthers(t *testing.T) {
	questionsBeside := func(others int) (asked int) {
		r := newRig(t, func(c *master.Config) {
			c.Authorize = func(master.Request) error { asked++; return nil }
		})
		r.agent("a", "cpus:1;mem:1024")

		var f frameworkID
		for i := range others + 1 {
			team := fmt.Sprint("team", i)
			f = r.scheduler(team, info(role.Name(team)))
			r.say(team, msg.SetHint{Role: role.Name(team), Hint: &offer.Hint{Unit: cpus(2), Count: 1}})
		}
		r.settle()

		asked = 0
		require.NoError(t, r.step(msg.Operate{Principal: "op", Call: msg.GetWaiting{Framework: f}, Draft: true}))
		return asked
	}

	require.Positive(t, questionsBeside(2))
	require.Equal(t, questionsBeside(2), questionsBeside(20))
}

func TestTheReasonIsAboutAnAgentThatTheTaskCanUse(t *testing.T) {
	r := newRig(t)
	r.agent("a", "cpus:4;mem:1024")
	b := r.agent("b", "cpus:4;mem:1024")
	require.NoError(t, r.operate(msg.DeactivateAgent{Agent: b}))
	f := r.scheduler("s", info("ann"))
	for host, want := range map[agentID]string{b: "b.example is large enough, but was deactivated", "gone": "meets its constraints"} {
		r.say("s", msg.SetHint{Role: "ann", Hint: &offer.Hint{Shapes: []offer.Shape{{Unit: cpus(1), Count: 1, Hosts: []agentID{host}}}}})
		for _, o := range r.offers(f) {
			r.say("s", msg.Decline{Offers: []msg.OfferID{o.ID}})
		}
		require.Contains(t, read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks[0].Reason, want)
	}
}

func TestTheReasonHasNoIDOfAnotherFramework(t *testing.T) {
	r := newRig(t)
	r.agent("a", "cpus:4;mem:1024")
	require.Len(t, r.offers(r.scheduler("first", info("bob"))), 1)
	rows := read[master.WaitingResult](r, msg.GetWaiting{Framework: r.scheduler("s", info("ann"))}).Frameworks
	require.Contains(t, rows[0].Reason, "offered to another scheduler")
}

func TestAFrameworkWithoutRolesIsToldSo(t *testing.T) {
	r := newRig(t)
	rows := read[master.WaitingResult](r, msg.GetWaiting{Framework: r.scheduler("s", info())}).Frameworks
	require.Len(t, rows, 1)
	require.Contains(t, rows[0].Reason, "no roles")
	require.True(t, rows[0].Never)
}

func TestAnOperatorCanWaitUntilTheAgentHasStoredAChange(t *testing.T) {
	reserved, err := resource.MustParse("cpus:1").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "db", Principal: new("op")})
	require.NoError(t, err)
	for name, c := range map[string]struct {
		then func(*rig, msg.UUID)
		want error
	}{
		"stored":       {func(r *rig, u msg.UUID) { r.say("a", msg.OperationUpdate{UUID: u}) }, nil},
		"failed":       {func(r *rig, u msg.UUID) { r.say("a", msg.OperationUpdate{UUID: u, Error: "disk full"}) }, master.ErrUnconfirmed},
		"link ends":    {func(r *rig, _ msg.UUID) { r.down("a") }, master.ErrUnconfirmed},
		"new link":     {func(r *rig, _ msg.UUID) { r.up("a"); r.say("a", r.report(r.m.Agents()[0].Info.ID)) }, master.ErrUnconfirmed},
		"agent silent": {func(r *rig, _ msg.UUID) { r.advance(2 * time.Minute) }, master.ErrUnconfirmed},
		"deposed":      {func(r *rig, _ msg.UUID) { _ = r.step(msg.Deposed{}) }, master.ErrResigned},
	} {
		r := newRig(t)
		a := r.agent("a", "cpus:4")
		require.NoError(t, r.step(msg.Operate{Seq: 1, Principal: "op", Call: msg.ChangeAgent{Agent: a, Op: reservation.Reserve{Resources: reserved}, Wait: true}}))
		require.Empty(t, r.answer, name)
		require.NoError(t, r.operate(msg.UpdateWeights{}), "other calls do not wait for it")
		r.answer = nil
		c.then(r, last[msg.ApplyOperation](r, "a").UUID)
		require.Len(t, r.answer, 1, name)
		require.Equal(t, uint64(1), r.answer[0].Seq)
		require.ErrorIs(t, r.answer[0].Err, c.want, name)
	}
}

func TestACommandIsShownOnlyToThoseWhoMayReadItsOutput(t *testing.T) {
	i := info("*")
	i.User = "ann"
	r, a, _, o := cluster(t, "cpus:4;mem:1024", i, func(c *master.Config) {
		c.Authorize = func(q master.Request) error {
			if q.Action == master.AccessSandbox && q.User != "ann" {
				return errors.New("no")
			}
			return nil
		}
	})
	own, other := task("own", a, "cpus:1"), task("secret", a, "cpus:1")
	own.Command = &msg.CommandInfo{Value: "echo", Arguments: []string{"echo", "it's", "x"}, Env: []msg.EnvVar{{Name: "KEY", Value: "hush"}}}
	other.Command.User = "bob"
	r.launch("s", o, own, other)
	tasks := read[master.StateResult](r, msg.GetState{}).Tasks.Tasks
	require.Equal(t, []string{"ann", `echo 'it'\''s' x`, "bob", ""}, []string{tasks[0].User, tasks[0].Command, tasks[1].User, tasks[1].Command})
}

// Only the agent with a task's volume can explain its wait, although other agents have room.
func TestReasonForWaitingIsAboutTheAgentWithTheVolume(t *testing.T) {
	r := newRig(t)
	r.agent("spare", "cpus:8;mem:1024")
	holder := r.agent("a", "cpus:2;mem:1024;disk:20")

	for id, owner := range map[string]role.Name{"data": "db", "theirs": "other"} {
		disk := resource.MustParse("disk("+string(owner)+"):10", resource.DynamicBy(""))
		require.NoError(t, r.step(msg.Operate{Call: msg.ChangeAgent{Agent: holder, Op: reservation.Reserve{Resources: disk}}}))
		require.NoError(t, r.step(msg.Operate{Call: msg.ChangeAgent{Agent: holder, Op: reservation.Create{Volumes: volume(id, 10, owner, false)}}}))
	}

	require.NoError(t, r.operate(msg.DeactivateAgent{Agent: holder}))
	r.scheduler("s", info("db"))

	reason := func(need int, volumes ...string) string {
		shape := offer.Shape{Unit: cpus(need), Count: 1, Volumes: volumes}
		r.say("s", msg.SetHint{Role: "db", Hint: &offer.Hint{Unit: cpus(need), Count: 1, Shapes: []offer.Shape{shape}}})

		row := read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks[0]
		require.False(t, row.Never, row.Reason)
		return row.Reason
	}

	require.Contains(t, reason(1, "data"), "a.example has its volume, but was deactivated")
	require.Equal(t, "a.example has its volume, but is too small: it needs cpus:4, and may use only cpus:2 there", reason(4, "data"))
	require.Equal(t, `no registered agent has its volume "lost"`, reason(1, "lost"))
	require.Equal(t, `no registered agent has its volume "theirs"`, reason(1, "theirs"))
	require.Equal(t, `no registered agent has all of its volumes ["data" "lost"]`, reason(1, "data", "lost"))
}
