package quota_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// docs/roles.md §4: a tree that grew and shrank role by role is the one that a single update makes. With all of it copied each
// time this test takes a minute.
func TestManySmallUpdates(t *testing.T) {
	long.Only(t, "makes very many updates")
	const n = 9000
	one, facts := quantities(t, "cpus:1"), quota.Facts{Capacity: quantities(t, "cpus:9000")}
	name := func(i int) role.Name { return role.Name(fmt.Sprintf("r%d", i*7919%n)) }
	var tree quota.Tree
	var all []quota.Config
	for i := range n {
		c := quota.Config{Role: name(i), Guarantees: one}
		next, err := tree.Update([]quota.Config{c}, facts)
		require.NoError(t, err)
		tree = next
		if i%3 == 0 {
			all = append(all, c)
		}
	}
	_, err := tree.Update([]quota.Config{{Role: "more", Guarantees: one}}, facts)
	require.ErrorIs(t, err, quota.ErrOvercommit)
	for i := range n {
		if i%3 != 0 {
			next, err := tree.Update([]quota.Config{{Role: name(i)}}, facts)
			require.NoError(t, err)
			tree = next
		}
	}
	whole, err := quota.Tree{}.Update(all, facts)
	require.NoError(t, err)
	require.Equal(t, n/3, tree.Len())
	require.Equal(t, whole, tree)
}

// docs/roles.md §4: whatever the updates were, the tree is what its roles say, and so is every refusal.
func TestUpdatesAgreeWithOneUpdate(t *testing.T) {
	names := []role.Name{"a", "a/b", "a/b/c", "a/d", "a/e", "b", "b/x", "c", "a-b", "a.b"}
	rapid.Check(t, func(t *rapid.T) {
		var tree quota.Tree
		for range 20 {
			var list []quota.Config
			for _, n := range rapid.SliceOfNDistinct(rapid.SampledFrom(names), 1, 4, rapid.ID).Draw(t, "names") {
				g, err := resource.NewQuantities(resource.Quantity{Name: "cpus", Amount: resource.Scalar(rapid.IntRange(0, 4).Draw(t, "cpus"))})
				require.NoError(t, err)
				list = append(list, quota.Config{Role: n, Guarantees: g})
			}
			next, err := tree.Update(list, quota.Facts{Force: true})

			merged := map[role.Name]quota.Config{}
			for c := range tree.All() {
				merged[c.Role] = c
			}
			for _, c := range list {
				merged[c.Role] = c
			}
			var all []quota.Config
			for _, c := range merged {
				all = append(all, c)
			}
			want, wantErr := quota.Tree{}.Update(all, quota.Facts{Force: true})
			require.Equal(t, wantErr, err)
			if err == nil {
				require.Equal(t, want, next)
				tree = next
			}
		}
	})
}

// docs/roles.md §4: forced guarantees beyond what an amount can hold are still added up right when they are gone.
func TestForcedGuaranteesBeyondAnAmount(t *testing.T) {
	all := func(from, to int, amount string) (list []quota.Config) {
		for i := from; i < to; i++ {
			list = append(list, quota.Config{Role: role.Name(fmt.Sprint("r", i)), Guarantees: quantities(t, amount)})
		}
		return list
	}
	n := int(math.MaxInt64/quota.CeilingBytes) + 2
	tree, err := quota.Tree{}.Update(all(0, n, "mem:"+quota.CeilingBytes.String()), quota.Facts{Force: true})
	require.NoError(t, err)
	tree, err = tree.Update(all(1, n, ""), quota.Facts{Force: true})
	require.NoError(t, err)
	facts := quota.Facts{Capacity: quantities(t, "mem:1")}
	_, err = tree.Update(all(1, 2, "mem:1"), facts)
	require.ErrorIs(t, err, quota.ErrOvercommit, "one of them is left")
	tree, err = tree.Update(all(0, 1, ""), facts)
	require.NoError(t, err)
	tree, err = tree.Update(all(1, 2, "mem:1"), facts)
	require.NoError(t, err)
	require.Equal(t, 1, tree.Len())
}
