package crowd

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role"
)

const gridSlots = 8

// A cell of the grid has busy tenants on gridSlots slots. The first ones are heavy, and the others have weight 1.
type cell struct {
	tenants, heavy int
	weight         float64
	unlike         bool // the jobs of a lone heavy tenant are much shorter than the others; those of a heavy class are much longer
}

func (c cell) String() string {
	jobs := "equal"
	if c.unlike {
		jobs = "unlike"
	}
	return fmt.Sprintf("%d-tenants-%d-of-weight-%v-%s-jobs", c.tenants, c.heavy, c.weight, jobs)
}

func allCells() (cells []cell) {
	for _, tenants := range []int{gridSlots / 2, gridSlots - 1, gridSlots, gridSlots + 1, 2 * gridSlots, 8 * gridSlots} {
		for _, unlike := range []bool{false, true} {
			for _, weight := range []float64{2, 3, 10} {
				cells = append(cells, cell{tenants, 1, weight, unlike})
			}
			cells = append(cells, cell{tenants, tenants / 2, 3, unlike})
		}
	}
	return cells
}

// A busyTenant always has jobs that wait.
type busyTenant struct {
	role.Weight
	takes time.Duration
	part  float64 // slots
}

func (c cell) busyTenants() []busyTenant {
	const short, usual = time.Second, 6 * time.Second
	weights := float64(c.heavy)*c.weight + float64(c.tenants-c.heavy)

	tenants := make([]busyTenant, c.tenants)
	for i := range tenants {
		isHeavy := i < c.heavy
		t := busyTenant{Weight: role.Weight{Role: tenantName(i), Weight: 1}, takes: usual}
		if isHeavy {
			t.Weight.Weight = c.weight
		}
		if c.unlike && isHeavy == (c.heavy == 1) {
			t.takes = short
		}

		t.part = gridSlots * t.Weight.Weight / weights
		tenants[i] = t
	}
	return tenants
}

// check plays the cell, until each tenant should have had some jobs.
func (c cell) check(t *testing.T, front frontEnd) {
	const warmUpJobs, measuredJobs = 4, 16

	tenants := c.busyTenants()
	with := setup{workers: gridSlots / cpusPerWorker}
	var round time.Duration // each tenant is due a job in that time
	for _, tenant := range tenants {
		with.weights = append(with.weights, tenant.Weight)
		round = max(round, tenant.takes, time.Duration(float64(tenant.takes)/tenant.part))
	}

	from := warmUpJobs * round
	until := from + measuredJobs*round
	requests := serve(t, front, with, func(s *service) {
		for _, tenant := range tenants {
			s.flood(int(tenant.part)+3, request{tenant: tenant.Role, cpus: 1, takes: tenant.takes})
			time.Sleep(50 * time.Millisecond)
		}
		time.Sleep(until)
	})

	held := meanCPUs(requests, from, until)
	for _, tenant := range tenants {
		assert.InEpsilon(t, tenant.part, held[tenant.Role], .2, "%s holds %.0f %% of its part", tenant.Role, 100*held[tenant.Role]/tenant.part)
	}
}

// meanCPUs returns what each tenant holds on average.
func meanCPUs(requests []request, from, until time.Duration) map[role.Name]float64 {
	held := map[role.Name]float64{}
	for _, r := range requests {
		ran := max(min(r.start+r.takes, until)-max(r.start, from), 0)
		held[r.tenant] += float64(r.cpus) * float64(ran) / float64(until-from)
	}
	return held
}

// isCritical reports whether rounding decides the most: there is about one slot for each tenant, and the heavy one is due less than two.
func (c cell) isCritical() bool {
	hasOneSlotEach := gridSlots-1 <= c.tenants && c.tenants <= gridSlots+1
	return hasOneSlotEach && c.weight == 2
}

// docs/roles.md: weights hold over time, within about a fifth.
func TestWeightsHoldAtEveryNumberOfTenants(t *testing.T) {
	critical := slices.DeleteFunc(allCells(), func(c cell) bool { return !c.isCritical() })

	// On a cluster the whole grid takes minutes, so it needs PROFFER_TESTS=long-and-more.
	for _, test := range []struct {
		name  string
		front frontEnd
		plain cell
		long  []cell
	}{
		{"queue", inQueue, cell{gridSlots - 1, 1, 10, true}, allCells()},
		{"pool", inPool, cell{gridSlots, 1, 2, true}, allCells()},
		{"Do", withDo, cell{gridSlots + 1, 1, 2, false}, critical},
		{"frameworks", inFrameworks, cell{gridSlots + 1, 1, 2, false}, critical},
	} {
		cells := []cell{test.plain}
		if isLong := long.Or(t, 1, 0) == 1; isLong {
			cells = test.long
		}
		if isLongest := long.OrMore(t, 1, 0) == 1; isLongest {
			cells = allCells()
		}

		for _, c := range cells {
			t.Run(test.name+"/"+c.String(), func(t *testing.T) { c.check(t, test.front) })
		}
	}
}
