package quota_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

var (
	siteRoles = []role.Name{"a", "a-b", "a/x", "a/x/1", "a/x/2", "a/y", "b", "b/x", "c"} // parents first
	siteNames = []string{"seats", "slots"}                                               // an offer needs no minimum of these
)

// A site is one machine with reservations, tasks and quota. It has an allocator, and the state that an own scheduler would keep.
type site struct {
	t    *testing.T
	upTo func(n int) int // draws from 0 to n

	allocator *offer.Allocator
	left      resource.Resources
	shares    *drf.Shares
	tree      quota.Tree
}

func newSite(t *testing.T, upTo func(int) int) *site {
	s := &site{t: t, upTo: upTo, shares: drf.NewShares(resource.Quantities{})}
	s.left = resource.MustParse(fmt.Sprintf("seats:%d;slots:%d", 1+upTo(40), 1+upTo(40)))
	for range upTo(3) {
		owner := s.role()
		reserved := resource.MustParse(fmt.Sprintf("%s(%s):%d", siteNames[upTo(1)], owner, 1+upTo(4)))
		s.left = s.left.Add(reserved)
		require.NoError(t, s.shares.Grant(owner, reserved.ScalarQuantities()))
	}

	var err error
	s.allocator, err = offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})
	require.NoError(t, err)
	require.NoError(t, s.allocator.AddAgent(0, offer.AgentSpec{ID: "m", Total: s.left}))
	require.NoError(t, s.allocator.AddFramework(0, offer.FrameworkSpec{ID: "old", Roles: siteRoles}))
	require.NoError(t, s.allocator.Suppress(0, "old"))

	for range upTo(6) {
		s.startTask()
	}
	s.setQuota()
	return s
}

func (s *site) role() role.Name { return siteRoles[s.upTo(len(siteRoles)-1)] }

func (s *site) startTask() {
	r := s.role()
	taken, fits := s.left.Fit(r, quantities(s.t, fmt.Sprintf("seats:%d;slots:%d", 1+s.upTo(4), s.upTo(4))))
	if !fits {
		return
	}

	s.left = s.left.SubSaturating(taken)
	require.NoError(s.t, s.shares.Grant(r, taken.Unreserved().ScalarQuantities()))
	require.NoError(s.t, s.allocator.Charge(0, offer.Allocation{Framework: "old", Role: r, Agent: "m"}, taken))
}

// setQuota forces, so roles can be over their limits, and guarantees can exceed the machine.
func (s *site) setQuota() {
	guarantees, limits := map[role.Name]string{}, map[role.Name]string{}
	for _, name := range siteNames {
		below := map[role.Name]int{}
		for _, r := range slices.Backward(siteRoles) {
			guarantee := below[r] + s.upTo(5)*(s.upTo(2)/2)
			guarantees[r] += fmt.Sprintf("%s:%d;", name, guarantee)
			if s.upTo(2) == 0 {
				limits[r] += fmt.Sprintf("%s:%d;", name, guarantee+s.upTo(8))
			}

			parent, _ := r.Parent()
			below[parent] += guarantee
		}
	}

	var list []quota.Config
	for _, r := range siteRoles {
		list = append(list, config(s.t, string(r), guarantees[r], limits[r]))
	}
	s.tree = forced(s.t, list...)
	require.NoError(s.t, s.allocator.SetQuota(0, list, true))
}

// offered returns the unreserved resources that the allocator gives to a framework of role r that takes everything.
func (s *site) offered(r role.Name) (sum resource.Quantities) {
	require.NoError(s.t, s.allocator.AddFramework(0, offer.FrameworkSpec{ID: "new", Roles: []role.Name{r}}))

	var now offer.Time
	for range 4 {
		var batch offer.Batch
		now = now.Add(time.Second)
		s.allocator.Poll(now, &batch)

		for _, o := range batch.Offers {
			sum = sum.Add(o.Resources.Unreserved().ScalarQuantities())
			_, err := s.allocator.Answer(now, offer.Reply{Used: o.Resources}, o.ID)
			require.NoError(s.t, err)
		}
	}
	return sum
}

// admit also checks that Admit asks about no role twice.
func (s *site) admit(r role.Name, need resource.Quantities) error {
	asked := map[role.Name]bool{}
	return s.tree.Admit(r, need, s.left.Unreserved().ScalarQuantities(), func(of role.Name) resource.Quantities {
		require.False(s.t, asked[of], "consumed(%q) is called twice", of)
		asked[of] = true
		return s.shares.Held(of)
	})
}

// docs/roles.md §5: Admit allows all that the allocator offers, and not a thousandth more.
func TestAdmitAgreesWithTheAllocator(t *testing.T) {
	random := long.Rand(t)
	refusals, sites := 0, long.Or(t, 5_000, 200)
	for range sites {
		s := newSite(t, func(n int) int { return random.IntN(n + 1) })
		r := s.role()
		offered := s.offered(r)
		require.NoError(t, s.admit(r, offered), "%v is left, with the quota\n%v", s.left, s.tree)

		for _, name := range siteNames {
			more := offered.Add(quantities(t, name+":0.001"))
			if !s.left.Unreserved().ContainsQuantities(more) {
				continue
			}

			err := s.admit(r, more)
			require.ErrorContains(t, err, name, "%s is offered only %v of %v, with the quota\n%v", r, offered, s.left, s.tree)
			require.NotContains(t, err.Error(), `""`, "it must name a role")
			refusals++
		}
	}
	require.Greater(t, refusals, sites)
}
