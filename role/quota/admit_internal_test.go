package quota

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func TestClearHeadroomAgreesWithTheFullCheck(t *testing.T) {
	cpus := func(n int) resource.Quantities { return resource.MustParseQuantities(fmt.Sprint("cpus:", n)) }
	names := []role.Name{"a/b/c", "a/b/d", "a/b", "a/e", "a", "f/g", "f"} // children first

	rapid.Check(t, func(t *rapid.T) {
		var list []Config
		guaranteed, held := map[role.Name]int{}, map[role.Name]int{}
		for _, name := range names {
			guaranteed[name] += rapid.IntRange(0, 3).Draw(t, "guarantee")
			held[name] += rapid.IntRange(0, 2).Draw(t, "held")

			parent, _ := name.Parent()
			guaranteed[parent] += guaranteed[name]
			held[parent] += held[name]

			limit := ""
			if rapid.Bool().Draw(t, "isLimited") {
				limit = fmt.Sprint("cpus:", guaranteed[name]+rapid.IntRange(0, 5).Draw(t, "limit"))
			}

			c, err := Parse(string(name), fmt.Sprint("cpus:", guaranteed[name]), limit)
			require.NoError(t, err)
			list = append(list, c)
		}

		tree, err := Tree{}.Update(list, Facts{Force: true})
		require.NoError(t, err)
		consumed := func(name role.Name) resource.Quantities { return cpus(held[name]) }
		amount := rapid.IntRange(1, 4).Draw(t, "need")
		need := cpus(amount)

		for _, name := range append(names, "a/new", "new") {
			path, others := tree.appendPath(nil, name, consumed), tree.guaranteedBeside(name, need, consumed)
			q := request{name, "cpus", need.Get("cpus")}
			if q.checkLimits(path) != nil {
				continue
			}

			for spare := range guaranteed[cluster] + amount + 1 {
				if free := cpus(spare); tree.hasClearHeadroom(path, need, free) {
					require.NoError(t, q.checkHeadroom(path, others, free.Get("cpus")))
				}
			}
		}
	})
}
