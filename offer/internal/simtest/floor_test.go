package simtest_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/role"
)

const leanJob = "cpus:2;mem:1024"

// A cache holds nearly half of the memory. Each of three departments is due a third of the 64 CPUs, however many sub-roles ask for it.
func TestSubRolesGetCPUsBesideASiblingsMemory(t *testing.T) {
	for _, subRoles := range []int{1, 6} {
		l := newGPULab(t, withV2(1), 4)
		l.hold("ann", "research/cache", 3, memJob)

		kinds := []*kind{l.backlog(leanJob), l.backlog(leanJob)}
		l.enter("eve", "product", kinds[0])
		l.enter("joe", "ops", kinds[1])
		for i := range subRoles {
			kinds = append(kinds, l.backlog(leanJob))
			l.enter("bob", role.Name(fmt.Sprint("research/etl", i)), kinds[2+i])
		}

		cpus, research := l.cpusOf(kinds...), 0.
		for _, held := range cpus[2:] {
			research += held
		}
		require.Greater(t, research, 12., "%d sub-roles", subRoles)
		require.Greater(t, min(cpus[0], cpus[1]), 20., "%d sub-roles", subRoles)
	}
}
