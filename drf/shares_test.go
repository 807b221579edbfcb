package drf_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func amounts(text string) resource.Quantities { return resource.MustParse(text).Quantities() }

func amountOf(name string, amount resource.Scalar) resource.Quantities {
	return resource.SumQuantities(resource.Quantity{Name: name, Amount: amount})
}

func sorted(s *drf.Shares, roles ...role.Name) []role.Name {
	return slices.SortedFunc(slices.Values(roles), s.Compare)
}

var (
	// "a-b" and "a/+" sort differently as texts and as paths.
	twinRoles    = []role.Name{"*", "a", "a-b", "a/+", "a/x", "a/x/1", "a/x/2", "a/y", "ab", "b", "b/x", "c/deep/down"}
	invalidRoles = []role.Name{"", "/", "a/", "a//x", "a/.", "a b", "a/*", "a\u200b", "\xff", role.Name(strings.Repeat("x", 1025))}
)

// twinNames is the number of resources of a twin: more than a Vec has in place.
const twinNames = 11

// A twin gives the same calls to Shares and to a Sorter that has all roles as active clients.
type twin struct {
	shares  *drf.Shares
	sorter  *drf.Sorter
	version uint64
}

func newTwin(t *rapid.T) *twin {
	w := &twin{shares: drf.NewShares(resource.Quantities{}), sorter: drf.New()}
	for c, r := range twinRoles {
		require.NoError(t, w.sorter.Add(drf.Client(c), string(r), true))
	}
	return w
}

// drawAmounts returns the same small amounts in both forms.
func drawAmounts(t *rapid.T, names int) (q resource.Quantities, v *drf.Vec) {
	v = new(drf.Vec)
	for range rapid.IntRange(0, names).Draw(t, "names") {
		v.Set(rapid.IntRange(0, twinNames-1).Draw(t, "name"), rapid.Int64Range(0, 4).Draw(t, "amount"))
	}
	return named(v), v
}

func named(v *drf.Vec) (q resource.Quantities) {
	for i := range twinNames {
		q = q.Add(amountOf(fmt.Sprint("r", i), resource.Scalar(v.Get(i))))
	}
	return q
}

func drawRole(t *rapid.T) (role.Name, drf.Client) {
	c := rapid.IntRange(0, len(twinRoles)-1).Draw(t, "role")
	return twinRoles[c], drf.Client(c)
}

func (w *twin) setTotal(t *rapid.T) {
	q, v := drawAmounts(t, 2*twinNames)
	w.version++
	w.shares.SetTotal(q)
	require.NoError(t, w.sorter.SetTotals(v, w.version))
}

func (w *twin) setWeight(t *rapid.T) {
	r, _ := drawRole(t)
	weight := rapid.SampledFrom([]float64{0.5, 1, 2, 3}).Draw(t, "weight")
	require.NoError(t, w.shares.SetWeight(r, weight))
	require.NoError(t, w.sorter.SetWeight(string(r), weight))
}

func (w *twin) grant(t *rapid.T) {
	r, c := drawRole(t)
	q, v := drawAmounts(t, 3)
	require.NoError(t, w.shares.Grant(r, q))
	require.NoError(t, w.sorter.Grant(c, v))
}

func (w *twin) release(t *rapid.T) {
	r, c := drawRole(t)
	_, v := drawAmounts(t, 1)
	if rapid.Bool().Draw(t, "all") {
		*v, _ = w.sorter.Held(c)
	}

	if w.sorter.Release(c, v) == nil {
		require.NoError(t, w.shares.Release(r, named(v)))
	} else {
		require.ErrorIs(t, w.shares.Release(r, named(v)), drf.ErrNotHeld)
	}
}

// remove only releases in the Sorter, so the places among ties can differ afterwards.
func (w *twin) remove(t *rapid.T) {
	r, c := drawRole(t)
	held, _ := w.sorter.Held(c)
	w.shares.Remove(r)
	require.NoError(t, w.sorter.Release(c, &held))
}

func (w *twin) checkHoldings(t *rapid.T) {
	for c, r := range twinRoles {
		var sum drf.Vec
		isLeaf := true
		for d, sub := range twinRoles {
			if held, _ := w.sorter.Held(drf.Client(d)); sub.IsWithin(r) {
				sum.Add(&held)
				isLeaf = isLeaf && sub == r
			}
		}

		require.Equal(t, named(&sum).String(), w.shares.Held(r).String(), r)
		if isLeaf {
			require.Equal(t, w.sorter.Share(drf.Client(c)), w.shares.Share(r), r)
		}
	}
}

func TestSharesAgreeWithASorter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newTwin(t)
		t.Repeat(map[string]func(*rapid.T){
			"total": w.setTotal, "weight": w.setWeight, "grant": w.grant, "grant too": w.grant, "release": w.release,
			"": func(t *rapid.T) {
				var want []role.Name
				for c := range w.sorter.Ascend {
					want = append(want, twinRoles[c])
				}
				require.Equal(t, want, sorted(w.shares, twinRoles...))
				w.checkHoldings(t)
			},
		})
	})
}

func TestCompareIsATotalOrder(t *testing.T) {
	all := slices.Concat(twinRoles, []role.Name{"c", "c/deep", "a/x/1/new", "new"}, invalidRoles)
	rapid.Check(t, func(t *rapid.T) {
		w := newTwin(t)
		t.Repeat(map[string]func(*rapid.T){
			"total": w.setTotal, "weight": w.setWeight, "grant": w.grant, "grant too": w.grant, "release": w.release, "remove": w.remove,
			"": w.checkHoldings,
		})

		order := sorted(w.shares, all...)
		require.ElementsMatch(t, invalidRoles, order[len(all)-len(invalidRoles):])
		for i, a := range order {
			for k, b := range order {
				if got, want := w.shares.Compare(a, b), max(-1, min(i-k, 1)); got != want {
					t.Fatalf("Compare(%q, %q) is %d, but the order is %q", a, b, got, order)
				}
			}
		}
	})
}

func TestShareOfAParentHasItsSubRolesAndItsWeight(t *testing.T) {
	s := drf.NewShares(amounts("cpus:10;mem:100"))
	require.NoError(t, s.SetWeight("eng", 2))
	require.NoError(t, s.Grant("eng", amounts("cpus:1")))
	require.NoError(t, s.Grant("eng/web", amounts("cpus:4;mem:10")))

	require.Equal(t, 0.25, s.Share("eng")) // (1 + 4) / 10 / 2
	require.Equal(t, 0.4, s.Share("eng/web"))
	require.Zero(t, s.Share("eng/db"))
}

func TestRolesTakeTurnsOnOneSlotEvenWithoutATotal(t *testing.T) {
	slot := amounts("cpus:1")
	for _, total := range []resource.Quantities{slot, {}} {
		s := drf.NewShares(total)
		var served []role.Name
		for range 6 {
			next := slices.MinFunc([]role.Name{"c", "b", "a"}, s.Compare)
			require.NoError(t, s.Grant(next, slot))
			require.NoError(t, s.Release(next, slot))
			served = append(served, next)
		}
		require.Equal(t, []role.Name{"a", "b", "c", "a", "b", "c"}, served)
	}
}

func TestZeroSharesAreUsable(t *testing.T) {
	var unused, weighted, granted drf.Shares

	unused.Remove("a")
	require.Equal(t, []role.Name{"a", "a/x", "b"}, sorted(&unused, "b", "a/x", "a"))
	require.Zero(t, unused.Share("a"))
	require.True(t, unused.Held("a").IsEmpty())
	require.ErrorIs(t, unused.Release("a", amounts("cpus:1")), drf.ErrNotHeld)

	require.NoError(t, weighted.SetWeight("a", 2))

	require.NoError(t, granted.Grant("a", amounts("cpus:1")))
	granted.SetTotal(amounts("cpus:4"))
	require.Equal(t, 0.25, granted.Share("a"))
}

func TestEmptyGrantsRestoreTies(t *testing.T) {
	restarted := drf.NewShares(amounts("cpus:1"))
	for _, r := range []role.Name{"c", "a", "b"} {
		require.NoError(t, restarted.Grant(r, resource.Quantities{}))
	}
	require.Equal(t, []role.Name{"c", "a", "b"}, sorted(restarted, "a", "b", "c"))
}

func TestRemoveKeepsWeightAndSubRoles(t *testing.T) {
	s := drf.NewShares(amounts("cpus:10"))
	require.NoError(t, s.SetWeight("ops", 2))
	require.NoError(t, s.Grant("idle", resource.Quantities{}))
	for _, r := range []role.Name{"eng", "eng/web", "ops"} {
		require.NoError(t, s.Grant(r, amounts("cpus:2")))
	}

	s.Remove("eng")
	s.Remove("ops")
	s.Remove("unknown")
	require.Equal(t, "cpus:2", s.Held("eng").String())
	require.Equal(t, []role.Name{"ops", "idle", "eng"}, sorted(s, "eng", "idle", "ops"), "ops was never served now")

	require.NoError(t, s.Grant("ops", amounts("cpus:2")))
	require.Equal(t, 0.1, s.Share("ops"))
}

func TestSharesAreRebuiltFromRunningTasks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		total, _ := drawAmounts(t, 2*twinNames)
		lived, rebuilt := drf.NewShares(total), drf.NewShares(total)
		for range 30 {
			r, _ := drawRole(t)
			task, _ := drawAmounts(t, 3)
			require.NoError(t, lived.Grant(r, task))

			if rapid.Bool().Draw(t, "has ended") {
				require.NoError(t, lived.Release(r, task))
			} else {
				require.NoError(t, rebuilt.Grant(r, task))
			}
		}

		for _, r := range twinRoles {
			require.Equal(t, lived.Held(r), rebuilt.Held(r))
			require.Equal(t, lived.Share(r), rebuilt.Share(r))
		}
	})
}

func TestSharesRejectBadInputWithoutAnEffect(t *testing.T) {
	s := drf.NewShares(amounts("cpus:10;mem:10"))
	require.NoError(t, s.Grant("eng/web", amounts("cpus:2;mem:2")))
	require.NoError(t, s.Grant("ops", amounts("cpus:2")))
	before := s.Dump()

	var crowd resource.Quantities
	for i := range 1025 {
		crowd = crowd.Add(amountOf(fmt.Sprint("r", i), 1))
	}

	one := amounts("cpus:1")
	for _, c := range []struct {
		got, want error
		says      string
	}{
		{s.Release("eng/web", amounts("cpus:1;mem:3")), drf.ErrNotHeld, `mem:3 from role "eng/web", which itself holds 2`},
		{s.Release("eng/web", amounts("gpus:1")), drf.ErrNotHeld, `gpus:1 from role "eng/web", which itself holds 0`},
		{s.Release("eng", one), drf.ErrNotHeld, `cpus:1 from role "eng", which itself holds 0`},
		{s.Release("new", one), drf.ErrNotHeld, `"new"`},
		{s.Grant("new", one.Add(amountOf("mem", math.MaxInt64))), drf.ErrQuantity, `role "new": mem:`},
		{s.Grant("new", crowd), drf.ErrTooMany, `role "new": 1025 resources`},
		{s.Grant("data science", one), role.ErrInvalid, `"data science"`},
		{s.Grant("eng\u200b", one), role.ErrInvisible, "zero-width space"},
		{s.Grant(role.Name(strings.Repeat("a/", 16)+"a"), one), role.ErrTooDeep, "at most 16"},
		{s.Release("", one), role.ErrInvalid, "empty"},
		{s.SetWeight("eng/", 2), role.ErrInvalid, `"eng/"`},
		{s.SetWeight("eng", 0), drf.ErrWeight, `"eng"`},
		{s.SetWeight("eng", math.NaN()), drf.ErrWeight, `"eng"`},
		{s.SetWeight("eng", math.Inf(1)), drf.ErrWeight, `"eng"`},
	} {
		require.ErrorIs(t, c.got, c.want)
		require.ErrorContains(t, c.got, c.says)
	}
	require.Equal(t, before, s.Dump())
}

func TestSharesHoldTheLargestAmounts(t *testing.T) {
	most := amountOf("mem", math.MaxInt64)
	s := drf.NewShares(most)
	require.NoError(t, s.Grant("a", most))
	require.Equal(t, 1.0, s.Share("a"))
	require.Equal(t, most, s.Held("a"))
	require.NoError(t, s.Release("a", most))
}

func TestAskingStoresNothing(t *testing.T) {
	s := drf.NewShares(amounts("cpus:10"))
	require.NoError(t, s.Grant("eng", amounts("cpus:1")))
	before := s.Dump()

	for _, r := range append([]role.Name{"new", "eng/new"}, invalidRoles...) {
		require.NotZero(t, s.Compare(r, "eng"))
		require.True(t, s.Held(r).IsEmpty())
		require.Zero(t, s.Share(r))
		s.Remove(r)
	}
	require.NoError(t, s.Release("new", resource.Quantities{}))
	require.Equal(t, before, s.Dump())
}

func TestRolesAndResourcesThatComeAndGoTakeNoMemory(t *testing.T) {
	s := drf.NewShares(resource.Quantities{})
	cycle := func(i int) {
		r := role.Name(fmt.Sprintf("customer-%d/web", i))
		s.SetTotal(amountOf(fmt.Sprint("license-", i), 1))
		require.NoError(t, s.Grant(r, amountOf(fmt.Sprint("volume-", i), 1)))
		s.Remove(r)
	}

	cycle(0)
	cycle(1)
	few := s.Slots()
	for i := range 2_000 {
		cycle(i)
	}
	require.Equal(t, few, s.Slots())
}

func TestSharesAllocateOnlyTheResultOfHeld(t *testing.T) {
	task := amounts("cpus:1;mem:1")
	s := drf.NewShares(task)
	require.NoError(t, s.Grant("a/x", task))

	require.Equal(t, 1.0, testing.AllocsPerRun(10, func() {
		next := slices.MinFunc(twinRoles, s.Compare)
		_ = s.Share(next)
		_ = s.Grant("a/x", task)
		_ = s.Held("a")
		_ = s.Release("a/x", task)
	}))
}
