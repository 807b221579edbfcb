package resource_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
)

// Arithmetic skips over runs of entries in long lists. Parse sorts its entries, and so gives the expected values in another way.
func TestArithmeticOfLongLists(t *testing.T) {
	const roles = 60
	random := long.Rand(t)

	// draw gives each role a CPU with a chance of one in so many.
	draw := func(rarity int) (cpus [roles]int) {
		for i := range cpus {
			if random.IntN(rarity) == 0 {
				cpus[i] = 1
			}
		}
		return cpus
	}
	build := func(cpusOf func(role int) int) resource.Resources {
		var text strings.Builder
		for i := range roles {
			fmt.Fprintf(&text, "cpus(r%d):%d;", i, cpusOf(i))
		}
		return resource.MustParse(text.String())
	}

	for range 100 {
		many, few := draw(1+random.IntN(2)), draw(1+random.IntN(30))
		a, b := build(func(i int) int { return many[i] }), build(func(i int) int { return few[i] })

		sum := build(func(i int) int { return many[i] + few[i] })
		rest := build(func(i int) int { return max(many[i]-few[i], 0) })
		lack := build(func(i int) int { return max(few[i]-many[i], 0) })

		require.Equal(t, sum.String(), a.Add(b).String())
		require.Equal(t, rest.String(), a.SubSaturating(b).String())
		require.Equal(t, lack.IsEmpty(), a.Contains(b), "%v and %v", a, b)
	}
}

func TestRangesOfManyReservations(t *testing.T) {
	text := "cpus:1;other:[1-9];ports:[100-109]"
	for i := range 21 {
		text += fmt.Sprintf(";ports(r%d):[%d-%[2]d]", i, 110+i)
	}

	ports, found := resource.MustParse(text).Ranges("ports")
	require.True(t, found)
	require.Equal(t, "[100-130]", ports.String())

	_, found = resource.MustParse(text).Ranges("cpus")
	require.False(t, found)
}
