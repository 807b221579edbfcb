package quota_test

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// These tests show each problem that docs/own-scheduler.md names, and run its remedy.

// oneMachine returns the scheduler of Example_events with a single machine, "m".
func oneMachine(t *testing.T, all resource.Resources, quotas ...quota.Config) *scheduler {
	s := &scheduler{}
	s.restart(forced(t, quotas...), map[string]resource.Resources{"m": all}, nil)
	return s
}

// A backlog is an endless supply of equal tasks.
type backlog struct {
	team    role.Name
	need    string
	seconds int // that each task runs
}

// meanTasks serves backlogs in the fair order, and returns how many tasks each team runs on average once the start is forgotten.
func meanTasks(t *testing.T, s *scheduler, backlogs ...backlog) map[role.Name]float64 {
	const warmUp, measured = 40, 40
	fairOrder := func(a, b backlog) int { return s.shares.Compare(a.team, b.team) }
	endsAt, mean := map[int][]*task{}, map[role.Name]float64{}

	for now := range warmUp + measured {
		for _, ended := range endsAt[now] {
			s.end(ended)
		}

		waiting := slices.SortedFunc(slices.Values(backlogs), fairOrder)
		for len(waiting) > 0 {
			next := waiting[0]
			started, err := s.start(next.team, "m", quantities(t, next.need))
			if err != nil {
				waiting = waiting[1:]
				continue
			}

			endsAt[now+next.seconds] = append(endsAt[now+next.seconds], started)
			slices.SortFunc(waiting, fairOrder)
		}

		if now >= warmUp {
			for running := range s.running { // each team's sum has equal terms
				mean[running.Team] += 1.0 / measured
			}
		}
	}
	return mean
}

func TestRemedyForNamesThatAreNoRoles(t *testing.T) {
	names := []string{"Data Science", "Data%20Science", "-repo", "org/-repo", "org/repo", "org", "https://example.com/a", "..", "*", "", "a\u200bb", "\xff"}
	need := quantities(t, "cpus:1")
	s := oneMachine(t, resource.MustParse("cpus:99"))

	_, err := s.start("Data Science", "m", need)
	require.ErrorIs(t, err, role.ErrInvalid)

	escape := func(name string) role.Name { return role.Name("_" + url.PathEscape(name)) }
	for _, name := range names {
		_, err := s.start(escape(name), "m", need)
		require.NoError(t, err, name)
	}
	for _, name := range names {
		require.Equal(t, need, s.shares.Held(escape(name)), "%q shares its role with no other name", name)
	}
}

func TestRemedyForBytes(t *testing.T) {
	const gib, tib = 1 << 30, 1 << 40
	memory := func(amount resource.Scalar) resource.Quantity {
		return resource.Quantity{Name: "memory", Amount: amount}
	}
	limitOf := func(amount resource.Scalar) quota.Config {
		limits, err := resource.NewLimits(memory(amount))
		require.NoError(t, err)
		return quota.Config{Role: "web", Limits: limits}
	}

	require.NoError(t, limitOf(resource.Whole(931*gib)).Validate())
	require.ErrorIs(t, limitOf(resource.Whole(932*gib)).Validate(), quota.ErrCeiling)
	require.NoError(t, limitOf(resource.Scalar(909*tib)).Validate())
	require.ErrorIs(t, limitOf(resource.Scalar(910*tib)).Validate(), quota.ErrCeiling)
	require.Equal(t, resource.Whole(tib), quota.CeilingBytes, "for mem and disk")
	require.NotEqual(t, resource.Scalar(8*gib), quantities(t, "mem:8Gi").Get("mem"), "text has other units")

	all, err := resource.New(resource.Resource{Name: "memory", Kind: resource.KindScalar, Scalar: resource.Scalar(4 * tib)})
	require.NoError(t, err)
	s := oneMachine(t, all, limitOf(resource.Scalar(2*tib)))
	start := func(bytes int64) error {
		need, err := resource.NewQuantities(memory(resource.Scalar(bytes)))
		require.NoError(t, err)
		_, err = s.start("web", "m", need)
		return err
	}

	require.NoError(t, start(2*tib))
	require.Equal(t, 0.5, s.shares.Share("web"))
	require.ErrorIs(t, start(1), quota.ErrOverLimit, "the limit is exact to the byte")
}

func TestRemedyForAnUnknownTotal(t *testing.T) {
	const size = "cpus:1;mem:4"
	slotsOfLongTasks := func(total string) float64 {
		s := oneMachine(t, resource.MustParse("cpus:10;mem:40"))
		s.shares.SetTotal(quantities(t, total))
		return meanTasks(t, s, backlog{"long", size, 20}, backlog{"short", size, 1})["long"]
	}

	require.Greater(t, slotsOfLongTasks(""), 9.0)
	require.InDelta(t, 5, slotsOfLongTasks(size), 0.01)
}

func TestRemedyForYourOwnTieBreak(t *testing.T) {
	shares := drf.NewShares(quantities(t, "cpus:10"))
	require.NoError(t, shares.Grant("busy", quantities(t, "cpus:1")))

	arrivals := []role.Name{"busy", "c", "a", "b"}
	yourOrder := func(a, b role.Name) int { return cmp.Compare(slices.Index(arrivals, a), slices.Index(arrivals, b)) }
	flat := func(a, b role.Name) int {
		return cmp.Or(cmp.Compare(shares.Share(a), shares.Share(b)), yourOrder(a, b))
	}
	require.Equal(t, []role.Name{"a", "b", "c", "busy"}, slices.SortedFunc(slices.Values(arrivals), shares.Compare))
	require.Equal(t, []role.Name{"c", "a", "b", "busy"}, slices.SortedFunc(slices.Values(arrivals), flat))

	arrivals = []role.Name{"busy/new", "idle/b", "idle/a"}
	parentsFirst := func(a, b role.Name) int {
		parentA, _ := a.Parent()
		parentB, _ := b.Parent()
		return cmp.Or(cmp.Compare(shares.Share(parentA), shares.Share(parentB)), flat(a, b))
	}
	require.Equal(t, []role.Name{"idle/b", "idle/a", "busy/new"}, slices.SortedFunc(slices.Values(arrivals), parentsFirst))
}

func TestRemedyForOneLimitForAll(t *testing.T) {
	forDefaultRole := config(t, "*", "", "cpus:3")
	s := oneMachine(t, resource.MustParse("cpus:10"), forDefaultRole)
	require.InDelta(t, 10, meanTasks(t, s, backlog{"web", "cpus:1", 1})["web"], 0.01, "the quota of * binds no other role")

	s = oneMachine(t, resource.MustParse("cpus:10"))
	limit, need, shares := forDefaultRole.Limits, quantities(t, "cpus:1"), &s.shares
	for _, team := range []role.Name{"web", "db"} {
		for limit.ContainsQuantities(shares.Held(team).Add(need)) {
			_, err := s.start(team, "m", need)
			require.NoError(t, err)
		}
		require.Equal(t, quantities(t, "cpus:3"), shares.Held(team))
	}
}

func TestRemedyForLentGuarantees(t *testing.T) {
	all := resource.MustParse("gpus:10")
	s := oneMachine(t, all, config(t, "a", "gpus:5", ""), config(t, "b", "gpus:5", ""))
	require.Empty(t, meanTasks(t, s, backlog{"a", "gpus:6", 1}, backlog{"b", "gpus:6", 1}), "the cluster stays idle")

	s = oneMachine(t, all)
	require.InDeltaMapValues(t, map[role.Name]float64{"a": 0.5, "b": 0.5}, meanTasks(t, s, backlog{"a", "gpus:6", 1}, backlog{"b", "gpus:6", 1}), 0.01)

	weighted := func(backlogs ...backlog) map[role.Name]float64 { // in place of guarantees of 7 and 3 GPUs
		s := oneMachine(t, all)
		require.NoError(t, s.shares.SetWeight("a", 7))
		require.NoError(t, s.shares.SetWeight("b", 3))
		return meanTasks(t, s, backlogs...)
	}
	a, b := backlog{"a", "gpus:1", 2}, backlog{"b", "gpus:1", 5}
	require.InDeltaMapValues(t, map[role.Name]float64{"b": 10}, weighted(b), 0.01)
	require.InDeltaMapValues(t, map[role.Name]float64{"a": 7, "b": 3}, weighted(a, b), 0.01)
}

// docs/roles.md §3
func TestRemediesForAStarvingSubRole(t *testing.T) {
	gpusOfML := func(separator string, quotas ...quota.Config) float64 {
		name := func(parts ...string) role.Name { return role.Name(strings.Join(parts, separator)) }
		s := oneMachine(t, resource.MustParse("cpus:40;gpus:8"), quotas...)
		for range 40 { // the CPUs stay busy
			_, err := s.start(name("eng", "web"), "m", quantities(t, "cpus:1"))
			require.NoError(t, err)
		}
		return meanTasks(t, s, backlog{name("eng", "ml"), "gpus:1", 2}, backlog{"ops", "gpus:1", 3})[name("eng", "ml")]
	}

	require.Zero(t, gpusOfML("/"))
	require.InDelta(t, 4, gpusOfML("/", config(t, "eng", "gpus:4", ""), config(t, "eng/ml", "gpus:4", "")), 0.01)
	require.InDelta(t, 4, gpusOfML("-"), 0.01)
}
