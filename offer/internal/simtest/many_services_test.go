package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

// Each service is within its user's part, but together they exceed their department's half of the 32 CPUs.
func TestServicesOfManyUsersLeaveARivalItsPart(t *testing.T) {
	l := newLab(t, 1, 4, 8)
	services := func(count, cpus int) *kind {
		k := l.jobs(count, cpus, year)
		k.service, k.hintsService = true, true
		return k
	}

	rival := l.jobs(endless, 1, jobTime)
	l.join("ann", "web", services(4, 4))
	l.run(time.Minute)
	l.join("eve", "ci", rival)
	l.run(2 * jobTime)

	for i := range 16 {
		k := services(1, 1)
		k.task = resource.MustParse("cpus:0.5;mem:64")
		l.join(fmt.Sprint("user", i), "web", k)
	}
	l.run(30 * jobTime)
	require.Greater(t, l.meanOf(10*jobTime, rival)[0], 15.)
}
