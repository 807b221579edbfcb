package offer_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Each principal of a role gets an equal part, however many frameworks it has, and whatever their habits are.
//
// docs/roles.md §2
func TestPrincipalsShareARoleEqually(t *testing.T) {
	for seed := range uint64(long.Or(t, 40, 3)) {
		rules := offer.DefaultRules(offer.V1)
		rules.ByPrincipal = true
		w := newWorld(t, offer.Config{Seed: seed, Rules: rules})
		w.from = offer.Time(5 * time.Minute)
		w.agent("cpus:12;mem:12288")
		w.agent("cpus:12;mem:12288")
		n := w.random.IntN
		var users [3][]*tenant
		for i, principal := range []string{"ann", "bob/x", ""} {
			for range []int{1 + n(3), 10 + n(20), 1}[i] {
				users[i] = append(users[i], w.add(&tenant{
					role: "lab", principal: principal, task: oneTask, each: 1, left: endless, hinted: n(2) == 0,
					refuse: offer.NoRefusal, lasts: w.between(time.Minute, 2*time.Minute),
				}))
			}
		}
		w.a = w.a.Fork()
		w.run(12 * time.Minute)
		for _, list := range users {
			sum := 0.
			for _, f := range list {
				sum += w.mean(f)
			}
			require.InDelta(t, 8, sum, 1, "seed %d, principal %q", seed, list[0].principal)
		}
	}
}

// After a failover, agents report tasks before their framework names its principal.
//
// docs/roles.md §2
func TestAPrincipalIsChargedWithEarlierTasks(t *testing.T) {
	s := ours(t, func(r *offer.Rules) { r.ByPrincipal = true })
	s.agent("A1", "cpus:3", "used=Ann1/lab/cpus:2", "used=Bob/lab/cpus:1")
	for _, id := range []offer.FrameworkID{"Ann1", "Ann2", "Bob"} {
		s.ok(s.a.AddFramework(s.now, offer.FrameworkSpec{ID: id, Roles: []role.Name{"lab"}, Principal: string(id[:3])}))
	}
	s.agent("A2", "cpus:1")
	s.expect("A2 -> Bob/lab: cpus:1")
}

// Of equal shares, the one that has waited longest is next. A newcomer has waited least, also in a new role.
//
// docs/roles.md §2
func TestNewcomersDoNotWinEveryTie(t *testing.T) {
	for _, r := range []role.Name{"old", "new"} {
		s := ours(t)
		s.agent("A", "cpus:1", "used=Old/old/cpus:1")
		s.framework("Old", "old")
		s.framework("New", string(r))
		s.release("Old", "old", "A", "cpus:1")
		s.expect("A -> Old/old: cpus:1")
		s.accept("Old", "A", "", 0)
		s.release("Old", "old", "A", "cpus:1")
		s.expect(fmt.Sprintf("A -> New/%s: cpus:1", r))
	}
}

// Ann starts three frameworks, and Bob one. Each of them gets half of the machine.
func ExampleRules_byPrincipal() {
	rules := offer.DefaultRules(offer.V1)
	rules.ByPrincipal = true
	a, _ := offer.New(offer.Config{Rules: rules})
	_ = a.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:6")})
	for _, id := range []offer.FrameworkID{"ann-1", "ann-2", "ann-3", "bob-1"} {
		_ = a.AddFramework(0, offer.FrameworkSpec{ID: id, Roles: []role.Name{"lab"}, Principal: string(id[:3])})
		_ = a.SetHint(0, id, "lab", &offer.Hint{Unit: resource.MustParse("cpus:1").Quantities(), Count: 10})
	}
	var batch offer.Batch
	a.Poll(offer.Time(time.Second), &batch)
	for _, o := range batch.Offers {
		fmt.Println(o.Framework, o.Resources)
	}
	// Output:
	// ann-1 cpus:1
	// bob-1 cpus:3
	// ann-2 cpus:1
	// ann-3 cpus:1
}
