package queue_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota/quotatest"
)

type claimAmounts = map[string]float64

// divideByQueue submits each demand as jobs of one CPU, and counts those that start on one idle agent.
func divideByQueue(t *testing.T, total claimAmounts, claims []quotatest.Claim) map[string]claimAmounts {
	var config queue.Config
	roles := map[string]role.Name{}
	for _, claim := range claims {
		name := role.Name(claim.Name)
		if claim.Parent != "" {
			name = roles[claim.Parent] + "/" + name
		}

		roles[claim.Name] = name
		config.Weights = append(config.Weights, role.Weight{Role: name, Weight: claim.Weight})
		config.Quota = append(config.Quota, quotaOf(string(name), cpusAsText(claim.Guarantee), cpusAsText(claim.Limit)))
	}

	q, err := queue.New(config)
	require.NoError(t, err)
	require.NoError(t, q.AddAgent(0, offer.AgentSpec{ID: "m", Total: resource.MustParse("mem:1;" + cpusAsText(total))}))

	oneCPU := resource.MustParse("cpus:1")
	got := map[string]claimAmounts{}
	for _, claim := range claims {
		got[claim.Name] = claimAmounts{}
		jobs := min(claim.Demand["cpu"], total["cpu"]+1) // more would only wait
		for i := range int(jobs) {
			id := queue.JobID(fmt.Sprint(claim.Name, "-", i))
			require.NoError(t, q.Submit(0, queue.Job{ID: id, Role: roles[claim.Name], Needs: oneCPU, Data: got[claim.Name]}))
		}
	}

	var out queue.Batch
	q.Poll(0, &out)
	for _, start := range out.Start {
		start.Data.(claimAmounts)["cpu"]++
	}
	return got
}

func cpusAsText(a claimAmounts) string {
	amount, isListed := a["cpu"]
	if !isListed {
		return ""
	}
	return fmt.Sprintf("cpus:%.0f", amount)
}

func TestTheQueuePassesQuotatest(t *testing.T) {
	long.Only(t, "submits millions of jobs")

	divide := func(total claimAmounts, claims []quotatest.Claim) map[string]claimAmounts {
		return divideByQueue(t, total, claims)
	}
	quotatest.Check(t, divide, quotatest.Skip("several resources", "zero weights", "large"))
}

// By shares alone, a/spare would take the 20 spare CPUs while the share of a is still low, and a would end with 60.
func TestEqualDepartmentsGetEqualAmountsBesideGuarantees(t *testing.T) {
	all, forty := claimAmounts{"cpu": 100}, claimAmounts{"cpu": 40}
	got := divideByQueue(t, all, []quotatest.Claim{
		{Name: "a", Weight: 1, Guarantee: forty},
		{Name: "owner", Parent: "a", Weight: 1, Demand: all, Guarantee: forty},
		{Name: "spare", Parent: "a", Weight: 1, Demand: all},
		{Name: "b", Weight: 1, Demand: all, Guarantee: forty},
	})

	require.Equal(t, map[string]claimAmounts{"a": {}, "owner": {"cpu": 40}, "spare": {"cpu": 10}, "b": {"cpu": 50}}, got)
}
