package quota_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

var (
	worldTeams    = []role.Name{"db", "eng", "eng/ml", "eng/web", "hotfix", "ops"}
	worldMachines = []string{"a", "b", "c", "d"}
	tooDeep       = role.Name(strings.Repeat("x/", role.DefaultMaxDepth) + "x") // Admit and resource.Parse accept it, but Grant does not
)

// A world sends random events to the scheduler of Example_events. It keeps only the facts, and no sums.
type world struct {
	t      *testing.T
	random *rand.Rand
	s      scheduler
	seen   map[string]int // how often each outcome has occurred

	machines       map[string]resource.Resources // all their resources
	running, ended []*task
	quotas         map[role.Name]quota.Config
	weights        map[role.Name]float64
}

func newWorld(t *testing.T, random *rand.Rand, seen map[string]int) *world {
	w := &world{t: t, random: random, seen: seen, machines: map[string]resource.Resources{}}
	w.weights = map[role.Name]float64{"db": 3, "eng": 2, "hotfix": 2}
	w.quotas = map[role.Name]quota.Config{
		"eng":    config(t, "eng", "cpus:4;gpus:1", "cpus:10"),
		"eng/ml": config(t, "eng/ml", "cpus:2;gpus:1", ""),
		"hotfix": config(t, "hotfix", "cpus:4", ""),
		"ops":    config(t, "ops", "", "cpus:3;mem:12"),
	}

	w.restart()
	return w
}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }

func (w *world) drawOwner() role.Name {
	if w.random.IntN(20) == 0 {
		return tooDeep
	}
	return pick(w.random, worldTeams)
}

func (w *world) drawMachine(owners ...role.Name) resource.Resources {
	all := resource.MustParse(fmt.Sprintf("cpus:%d;mem:32;gpus:%d;ports:[1-4]", 1+w.random.IntN(8), w.random.IntN(3)))
	for _, owner := range owners {
		all = all.Add(resource.MustParse(fmt.Sprintf("cpus(%s):2;mem(%[1]s):4", owner)))
	}

	if w.random.IntN(4) == 0 {
		revocable, err := resource.New(resource.Resource{Name: "cpus", Kind: resource.KindScalar, Scalar: resource.Whole(2), Revocable: true})
		require.NoError(w.t, err)
		all = all.Add(revocable)
	}
	return all
}

func (w *world) start() {
	team, machine := w.drawOwner(), pick(w.random, worldMachines)
	need := quantities(w.t, pick(w.random, []string{"cpus:1;mem:4", "cpus:0.5;ports:1", "cpus:3;mem:2", "cpus:1;gpus:1", ""}))

	_, isUp := w.machines[machine]
	taken, fits := w.unused(machine).Fit(team, need)
	verdict := w.tree().Admit(team, taken.Unreserved().ScalarQuantities(), w.free(), w.consumed)

	started, err := w.s.start(team, machine, need)
	require.Equal(w.t, err == nil, started != nil, "a task comes only without an error")

	switch {
	case !isUp || !fits || team == tooDeep:
		require.Error(w.t, err)
	case verdict != nil:
		require.Equal(w.t, verdict, err)
		w.seen["quota refuses a task"]++
	default:
		require.NoError(w.t, err)
		w.running = append(w.running, started)
		if !taken.Reserved().IsEmpty() {
			w.seen["a task takes a reservation"]++
		}
	}
}

func (w *world) end() {
	if len(w.running) > 0 {
		chosen := pick(w.random, w.running)
		w.s.end(chosen)
		w.drop(func(t *task) bool { return t == chosen })
	}
}

// endAgain is a duplicate or late report of a task's end.
func (w *world) endAgain() {
	if len(w.ended) > 0 {
		w.s.end(pick(w.random, w.ended))
		w.seen["a task ends twice"]++
	}
}

// drop moves the running tasks that match to the ended ones, and returns them.
func (w *world) drop(matches func(*task) bool) (dropped []*task) {
	for _, t := range w.running {
		if matches(t) {
			dropped = append(dropped, t)
		}
	}

	w.running = slices.DeleteFunc(w.running, func(t *task) bool { return slices.Contains(dropped, t) })
	w.ended = append(w.ended, dropped...)
	return dropped
}

func (w *world) join() {
	owners := []role.Name{w.drawOwner(), w.drawOwner()}[:w.random.IntN(3)]
	machine, all := pick(w.random, worldMachines), w.drawMachine(owners...)

	err := w.s.join(machine, all)
	if _, isUp := w.machines[machine]; isUp || slices.Contains(owners, tooDeep) {
		require.Error(w.t, err)
		w.seen["a machine cannot join"]++
		return
	}

	require.NoError(w.t, err)
	w.machines[machine] = all
}

func (w *world) leave() {
	machine := pick(w.random, worldMachines)
	delete(w.machines, machine)

	lost := w.drop(func(t *task) bool { return t.Machine == machine })
	require.ElementsMatch(w.t, lost, w.s.leave(machine))
	w.seen["a machine leaves with a task"] += len(lost)
}

func (w *world) removeTeam() {
	team := pick(w.random, worldTeams)
	_, isMLGuaranteed := w.quotas["eng/ml"]

	err := w.s.removeTeam(team)
	switch {
	case !w.consumed(team).IsEmpty():
		require.ErrorContains(w.t, err, "still holds")
		w.seen["a team cannot go"]++
	case team == "eng" && isMLGuaranteed:
		require.ErrorIs(w.t, err, quota.ErrTree)
	default:
		require.NoError(w.t, err)
		delete(w.quotas, team)
		delete(w.weights, team)
		w.seen["a team goes"]++
		if team != "eng" { // its sub-roles keep their history
			require.Negative(w.t, w.s.shares.Compare(team, team+"-new"), "only the name sets a forgotten team apart from a new one")
		}
	}
}

// restart passes the tasks through JSON. While the program is down, a machine may vanish, or come back with other resources.
func (w *world) restart() {
	stored, err := json.Marshal(w.running)
	require.NoError(w.t, err)
	w.running = nil
	require.NoError(w.t, json.Unmarshal(stored, &w.running))

	switch machine := pick(w.random, worldMachines); w.random.IntN(4) {
	case 0:
		delete(w.machines, machine)
	case 1:
		w.machines[machine] = w.drawMachine()
	}

	w.s = scheduler{}
	lost := w.s.restart(w.tree(), w.machines, w.running)
	for team, weight := range w.weights { // weights are independent of each other
		require.NoError(w.t, w.s.shares.SetWeight(team, weight))
	}

	w.drop(func(t *task) bool { return slices.Contains(lost, t) })
	for _, t := range lost {
		_, isUp := w.machines[t.Machine]
		require.False(w.t, isUp && w.unused(t.Machine).Contains(t.Taken), "%+v is lost, but its machine has its resources", t)
	}
	w.seen["a task survives a restart"] += len(w.running)
	w.seen["a restart loses a task"] += len(lost)
}

func (w *world) tree() quota.Tree { return forced(w.t, slices.Collect(maps.Values(w.quotas))...) }

func (w *world) unused(machine string) resource.Resources {
	unused := w.machines[machine].NonRevocable()
	for _, t := range w.running {
		if t.Machine == machine {
			var err error
			unused, err = unused.Sub(t.Taken)
			require.NoError(w.t, err, "machine %s is overbooked", machine)
		}
	}
	return unused
}

func (w *world) free() (sum resource.Quantities) {
	for _, machine := range worldMachines {
		sum = sum.Add(w.unused(machine).Unreserved().ScalarQuantities())
	}
	return sum
}

// total has each port only once, but only its scalars are used.
func (w *world) total() (sum resource.Resources) {
	for _, machine := range worldMachines {
		sum = sum.Add(w.machines[machine].NonRevocable())
	}
	return sum
}

func (w *world) consumed(team role.Name) resource.Quantities {
	var allocated resource.Resources
	for _, t := range w.running {
		allocated = allocated.Add(t.Taken.Allocate(t.Team))
	}
	return consumption(team, w.total(), allocated)
}

// recount compares all books of the scheduler with the facts.
func (w *world) recount(event string) {
	same := func(book string, want, got fmt.Stringer) {
		require.Equal(w.t, want.String(), got.String(), "%s, after the event %s", book, event)
	}

	total := w.total().ScalarQuantities()
	same("free", w.free(), w.s.free)
	same("total", total, w.s.total)
	same("quota", w.tree(), w.s.quotas)

	require.Len(w.t, w.s.running, len(w.running), event)
	require.Len(w.t, w.s.unused, len(w.machines), event)
	for _, machine := range worldMachines {
		same("machine "+machine, w.unused(machine), w.s.unused[machine])
	}

	for _, team := range worldTeams {
		held := w.consumed(team)
		same("holdings of "+string(team), held, w.s.shares.Held(team))

		alone := drf.NewShares(total)
		require.NoError(w.t, alone.Grant(team, held))
		if weight, isSet := w.weights[team]; isSet {
			require.NoError(w.t, alone.SetWeight(team, weight))
		}
		require.Equal(w.t, alone.Share(team), w.s.shares.Share(team), "share of %s, after the event %s", team, event)
	}
}

// Users copy the scheduler of Example_events, so its books must be right after any sequence of events, including wrong ones.
func TestExampleSchedulerAgreesWithARecount(t *testing.T) {
	type event struct {
		name string
		send func(*world)
	}
	events := slices.Concat(
		slices.Repeat([]event{{"start", (*world).start}}, 12),
		slices.Repeat([]event{{"join", (*world).join}, {"end", (*world).end}}, 3),
		[]event{{"end again", (*world).endAgain}, {"leave", (*world).leave}, {"remove team", (*world).removeTeam}, {"restart", (*world).restart}})

	random, seen := long.Rand(t), map[string]int{}
	for range long.Or(t, 100, 10) {
		w := newWorld(t, random, seen)
		for range 150 {
			e := pick(random, events)
			e.send(w)
			w.recount(e.name)
		}
	}

	for _, outcome := range []string{
		"quota refuses a task", "a task takes a reservation", "a task ends twice", "a machine cannot join", "a machine leaves with a task",
		"a team goes", "a team cannot go", "a task survives a restart", "a restart loses a task",
	} {
		require.Positive(t, seen[outcome], outcome)
	}
}

// consumption returns the resources that count against the quota of a role and its sub-roles.
func consumption(team role.Name, total, allocated resource.Resources) resource.Quantities {
	isOwn := func(r resource.Resource) bool { return r.AllocationRole.IsWithin(team) }
	used := allocated.Unreserved().NonRevocable().Filter(isOwn)
	return total.ReservedToSubtree(team).ScalarQuantities().Add(used.ScalarQuantities())
}
