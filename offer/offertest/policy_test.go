package offertest_test

import (
	"flag"
	"os"
	"testing"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

// Policies that fail on purpose should not leave files.
func TestMain(m *testing.M) {
	flag.Parse()
	for name, value := range map[string]string{"rapid.nofailfile": "true", "rapid.shrinktime": "50ms"} {
		if err := flag.Set(name, value); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

// The allocator's own policy has all properties, under all rules.
//
// docs/policies.md §1
func TestCheckPolicyDRF(t *testing.T) {
	offertest.CheckPolicy(t, func() offer.Policy { return nil })
}

// The other policies of this module have all properties.
//
// docs/policies.md §1
func TestCheckPolicyShipped(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	for name, p := range map[string]offer.Policy{"pack": offer.Pack(), "spread": offer.Spread(), "by units": offer.ByUnits()} {
		t.Run(name, func(t *testing.T) {
			offertest.CheckPolicy(t, func() offer.Policy { return p })
		})
	}
}

// Your own order is tested for the same properties: here the weighted lottery.
//
// docs/roles.md §3
func TestCheckConfigLottery(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	offertest.CheckConfig(t, func() offer.Config { return offer.Config{Seed: 7, NewOrderer: offer.Lottery} })
}

// An offer that a hint has cut may be below the minimum. That is no fault of the policy.
//
// docs/allocator.md §6
func TestHintedOffersMayBeSmall(t *testing.T) {
	offertest.ReplayPolicy(t, offer.Pack, `add-framework framework=f1 roles=x
hint framework=f1 role=x unit=cpus:1 n=1
add-agent agent=a1 resources=cpus:6;mem:51
advance for=1s
`)
}

// ByUnits also serves a hint from reserved resources, and a hint that names no memory.
//
// docs/policies.md §1
func TestByUnitsServesEveryHint(t *testing.T) {
	for total, unit := range map[string]string{"cpus(x):4;mem(x):512": "cpus:1;mem:128", "cpus:4;mem:512": "cpus:1"} {
		offertest.ReplayPolicy(t, offer.ByUnits,
			"add-framework framework=f1 roles=x\nhint framework=f1 role=x n=3 unit="+unit+"\nadd-agent agent=a1 resources="+total)
	}
}

// f2 comes first, and is dealt its two tasks. f1 has had its turn on m1, and must still be offered the rest.
func TestShareOutOffersWhatDealingLeaves(t *testing.T) {
	for _, policy := range []func() offer.Policy{offer.Pack, offer.ByUnits} {
		offertest.ReplayPolicy(t, policy, `
			pause
			add-agent agent=m1 resources=cpus:8;mem:8192
			add-framework framework=f1 roles=x
			charge agent=m1 framework=f1 role=x resources=cpus:1;mem:1024
			resume
			add-framework framework=f2 roles=y
			hint framework=f2 role=y unit=cpus:1;mem:1024 n=2
			decline`)
	}
}

// The last cycle leaves room on m2 that f4 may have once that cycle is over. It comes with the next cycle, whatever the policy is.
func TestKeptRoomMayTakeOneMoreCycle(t *testing.T) {
	offertest.ReplayPolicy(t, func() offer.Policy { return nil }, `
		pause
		add-agent agent=m2 resources=cpus:8;mem:8192 attributes=price:5
		add-agent agent=m5 resources=cpus:4;mem:4096 attributes=price:3
		add-framework framework=f2 roles=prod/db
		add-framework framework=f3 roles=dev,prod/db
		add-framework framework=f4 roles=dev,prod/web
		resume
		decline n=3 for=500ms
		decline n=6
		quota role=prod guarantee=cpus:2;mem:2048
		quota role=prod/db guarantee=cpus:2;mem:2048
		hint framework=f2 role=prod/db unit=cpus:4;mem:4096 n=5
		remove-agent agent=m5
		hint framework=f4 role=dev unit=cpus:2;mem:2048 n=4
		decline n=6
		decline n=3`)
}
