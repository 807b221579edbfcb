package quota_test

import (
	"fmt"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

type holdings map[role.Name]string

func (h holdings) shares(t *testing.T) *drf.Shares {
	s := drf.NewShares(resource.Quantities{})
	for r, text := range h { // sums do not depend on the order
		require.NoError(t, s.Grant(r, quantities(t, text)))
	}
	return s
}

// docs/roles.md §5
func TestAdmit(t *testing.T) {
	tree := forced(t,
		config(t, "eng", "cpus:10", "cpus:14;mem:100"), config(t, "eng/db", "cpus:4", ""), config(t, "eng/web", "cpus:3", "cpus:5"),
		config(t, "ops", "cpus:4", "gpus:0"))

	for name, c := range map[string]struct {
		role       role.Name
		need, free string
		held       holdings
		want       error
		says       string
	}{
		"beside its siblings' guarantees": {role: "eng/ml", need: "cpus:7", free: "cpus:99"}, // 14 - 4 - 3
		"into its siblings' guarantees": {role: "eng/ml", need: "cpus:8", free: "cpus:99", want: quota.ErrHeadroom,
			says: `role "eng/ml" needs cpus:8, but the limit of "eng" leaves 14, and 7 must stay free for guarantees such as that of "eng/db"`},
		"into its children's guarantees": {role: "eng", need: "cpus:8", free: "cpus:99", want: quota.ErrHeadroom, says: `"eng/db"`},

		"beside other guarantees": {role: "*", need: "cpus:2", free: "cpus:16"}, // 16 - 10 - 4
		"into other guarantees": {role: "*", need: "cpus:2.001", free: "cpus:16", want: quota.ErrHeadroom,
			says: `role "*" needs cpus:2.001, but the cluster has 16 free, and 14 must stay free for guarantees such as that of "eng"`},
		"its guarantee on a small cluster":          {role: "ops", need: "cpus:4", free: "cpus:5"},
		"its parent's guarantee on a small cluster": {role: "eng/ml", need: "cpus:3", free: "cpus:5"}, // 10 - 4 - 3
		"beyond its guarantee on a small cluster":   {role: "ops", need: "cpus:5", free: "cpus:5", want: quota.ErrHeadroom, says: `"eng"`},

		"over its own limit": {role: "eng/web", need: "cpus:3", free: "cpus:99", held: holdings{"eng/web/ci": "cpus:3"},
			want: quota.ErrOverLimit, says: `role "eng/web" needs cpus:3, but "eng/web" has a limit of 5 and consumes 3`},
		"over a tighter limit above": {role: "eng/web", need: "cpus:6", free: "cpus:99", held: holdings{"eng/db": "cpus:13"},
			want: quota.ErrOverLimit, says: `"eng" has a limit of 14 and consumes 13`},
		"a limit comes before headroom": {role: "eng/ml", need: "cpus:8;mem:101", want: quota.ErrOverLimit, says: "mem:101"},
		"a limit of 0":                  {role: "ops/ml", need: "gpus:1", free: "gpus:8", want: quota.ErrOverLimit, says: `"ops"`},

		"over the limit of another resource": {role: "eng", need: "disk:1", held: holdings{"eng": "mem:200"}},
		"nothing":                            {role: "eng", held: holdings{"eng": "cpus:200"}},
		"more than is free, without quota":   {role: "new", need: "mem:999;ports:2"},
		"an invalid role":                    {role: "eng ", need: "mem:999", want: role.ErrInvalid, says: `"eng "`},
	} {
		t.Run(name, func(t *testing.T) {
			consumed := c.held.shares(t).Held
			if c.held == nil {
				consumed = nil
			}

			err := tree.Admit(c.role, quantities(t, c.need), quantities(t, c.free), consumed)
			require.ErrorIs(t, err, c.want)
			if c.want != nil {
				require.ErrorContains(t, err, c.says)
			}
		})
	}

	require.NoError(t, quota.Tree{}.Admit("a", quantities(t, "cpus:1"), resource.Quantities{}, nil))
}

func TestAdmitDoesNotOverflow(t *testing.T) {
	most := resource.SumQuantities(resource.Quantity{Name: "mem", Amount: math.MaxInt64})
	one, ceiling := quantities(t, "mem:1"), resource.SumQuantities(resource.Quantity{Name: "mem", Amount: quota.CeilingBytes})

	tree := forced(t, config(t, "a", "mem:1", "mem:9"))
	require.ErrorIs(t, tree.Admit("a", most, most, func(role.Name) resource.Quantities { return most }), quota.ErrOverLimit)
	require.ErrorIs(t, tree.Admit("b", most, most, nil), quota.ErrHeadroom)

	var list []quota.Config
	for i := range math.MaxInt64/quota.CeilingBytes + 2 {
		list = append(list, quota.Config{Role: role.Name(fmt.Sprintf("r%d", i)), Guarantees: ceiling})
	}
	tree = forced(t, list...)
	require.ErrorIs(t, tree.Admit("b", one, most, nil), quota.ErrHeadroom)
	require.NoError(t, tree.Admit("r0", one, one, nil))
}

func TestAdmitWithoutGuaranteesLooksOnlyAtThePath(t *testing.T) {
	list := []quota.Config{config(t, "ml", "gpus:1", ""), config(t, "team-7/web", "", "cpus:9")}
	for i := range 1_000 {
		list = append(list, config(t, fmt.Sprint("team-", i), "", "cpus:9"))
	}
	tree, need := forced(t, list...), quantities(t, "cpus:1;mem:1")

	var asked []role.Name
	require.NoError(t, tree.Admit("team-7/web/ci", need, need, func(r role.Name) resource.Quantities {
		asked = append(asked, r)
		return need
	}))
	require.Equal(t, []role.Name{"team-7/web", "team-7"}, asked)
	require.Zero(t, testing.AllocsPerRun(10, func() { _ = tree.Admit("team-7/web/ci", need, need, nil) }))
}

func TestAdmitWithClearHeadroomLooksOnlyAtThePath(t *testing.T) {
	tree := tenantQuotas(t, 100, "cpus:2", "")
	for name, c := range map[string]struct{ need, free string }{
		"within the own guarantee": {"cpus:2", "cpus:2"},
		"beside all guarantees":    {"cpus:3", "cpus:205"}, // 3 + 100 × 2 + 2 for "system"
	} {
		var asked []role.Name
		require.NoError(t, tree.Admit("tenant-5", quantities(t, c.need), quantities(t, c.free), func(r role.Name) resource.Quantities {
			asked = append(asked, r)
			return resource.Quantities{}
		}))
		require.Equal(t, []role.Name{"tenant-5"}, asked, name)
	}
}

// Admit needs one account in memory for each role that it may visit, so its allocations show the visits without a clock.
func TestAdmitDoesNotVisitRolesWithOnlyALimit(t *testing.T) {
	need, free := quantities(t, "cpus:1"), quantities(t, "cpus:1") // so little that Admit must read the guarantee
	consumed := holdings{"system": "cpus:2"}.shares(t).Held
	allocatedBytes := func(tenants int) uint64 {
		tree := tenantQuotas(t, tenants, "", "cpus:4")
		return bytesOf(t, func() error { return tree.Admit("tenant-5", need, free, consumed) })
	}

	require.Less(t, allocatedBytes(2_000), allocatedBytes(10)+1_000)
}

// The speed of Admit must not cost a second copy of the guarantees.
func TestUpdateOfAGuaranteeCostsAsMuchAsOfALimit(t *testing.T) {
	allocatedBytes := func(guarantee, limit string) uint64 {
		tree := tenantQuotas(t, 2_000, guarantee, limit)
		update := []quota.Config{config(t, "tenant-5", guarantee, limit)}
		return bytesOf(t, func() error {
			_, err := tree.Update(update, quota.Facts{Force: true})
			return err
		})
	}

	require.Less(t, allocatedBytes("cpus:2", ""), allocatedBytes("", "cpus:2")*5/4)
}

// bytesOf returns the least that one of several calls has allocated, because the runtime also allocates.
func bytesOf(t *testing.T, call func() error) uint64 {
	least := uint64(math.MaxUint64)
	for range 5 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := call()
		runtime.ReadMemStats(&after)

		require.NoError(t, err)
		least = min(least, after.TotalAlloc-before.TotalAlloc)
	}
	return least
}

// There are enough roles for several chunks. Each old tree is checked at the end, because later updates must not change it.
func TestAdmitFollowsGuaranteesThatComeAndGo(t *testing.T) {
	type version struct {
		tree       quota.Tree
		guaranteed int
	}

	random := long.Rand(t)
	guarantees := make([]int, 300)
	var latest version
	var versions []version
	for range long.Or(t, 2_000, 400) {
		i, guarantee := random.IntN(len(guarantees)), random.IntN(3)
		limit := []string{"", "cpus:9"}[random.IntN(2)]
		update := config(t, fmt.Sprint("team-", i), fmt.Sprint("cpus:", guarantee), limit)

		tree, err := latest.tree.Update([]quota.Config{update}, quota.Facts{Force: true})
		require.NoError(t, err)

		latest = version{tree, latest.guaranteed - guarantees[i] + guarantee}
		guarantees[i] = guarantee
		versions = append(versions, latest)
	}

	fits, tooMuch := quantities(t, "cpus:1"), quantities(t, "cpus:1.001")
	for _, v := range versions {
		free := quantities(t, fmt.Sprint("cpus:", v.guaranteed+1))
		require.NoError(t, v.tree.Admit("other", fits, free, nil))
		if v.guaranteed > 0 {
			require.ErrorIs(t, v.tree.Admit("other", tooMuch, free, nil), quota.ErrHeadroom)
		}
	}
	require.Equal(t, forced(t, slices.Collect(latest.tree.All())...), latest.tree)
}
