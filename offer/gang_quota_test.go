package offer_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

const (
	unreservedTotal = "cpus:8;mem:8192"
	reservedTotal   = "cpus(ml):8;mem:8192"
)

func underV2(t *testing.T) *stand {
	return newStand(t, offer.DefaultRules(offer.V2), offer.OrderDefault, nil)
}

// Quota leaves role ml just so many unreserved agents. On an idle cluster, its gang starts if it fits into these and its reservations,
// wherever those are in the order of agents.
func TestAGangUsesTheReservationsThatItsQuotaRequires(t *testing.T) {
	for seed := range long.Seeds(t, 120) {
		random := rand.New(rand.NewPCG(seed, 1))
		reserved, allowed := 1+random.IntN(3), 1+random.IntN(3)
		plain := allowed + 1 + random.IntN(4)

		s := underV2(t)
		if random.IntN(2) == 0 {
			s.quota("ml", "", fmt.Sprint("cpus:", 8*(reserved+allowed)))
		} else {
			s.quota("web", fmt.Sprint("cpus:", 8*(plain-allowed)), "")
		}

		for i, place := range random.Perm(reserved + plain) {
			total := unreservedTotal
			if place < reserved {
				total = reservedTotal
			}
			s.agent(offer.AgentID(fmt.Sprint("A", i)), total)
		}

		members := 2 + random.IntN(reserved+allowed)
		owner := []role.Name{"ml", "ml/vision"}[random.IntN(2)]
		s.framework("G", string(owner))
		s.shapes("G", owner, gangOf(members, "cpus:8;mem:1024"))

		if offers := s.play(time.Second); members <= reserved+allowed {
			require.Len(t, offers, members, "seed %d", seed)
		} else {
			require.Empty(t, offers, "seed %d", seed)
		}
	}
}

// The first try on reservations fails. A later one must also find the agent that has come since.
func TestAGangUsesAReservationThatComesLater(t *testing.T) {
	s := underV2(t)
	s.quota("ml", "", "cpus:16")
	s.agent("A0", "cpus(ml):1;mem:1024")
	for i := range 8 {
		s.agent(offer.AgentID(fmt.Sprint("A", i+1)), unreservedTotal)
	}

	s.framework("G", "ml")
	s.shapes("G", "ml", gangOf(2, "cpus:8;mem:1024"))
	require.Empty(t, s.play(time.Second))

	s.agent("A9", reservedTotal)
	s.quota("ml", "", "cpus:17")
	require.Len(t, s.play(time.Second), 2)
}

func TestAGangPrefersOtherAgentsToItsReservationWithinQuota(t *testing.T) {
	s := underV2(t)
	s.quota("ml", "", "cpus:24")
	s.agent("A1", reservedTotal)
	s.agent("A2", unreservedTotal, "attrs=fast:yes")
	s.agent("A3", unreservedTotal, "attrs=fast:yes")

	gang := gangOf(2, "cpus:8;mem:1024")
	gang.Prefer = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{Name: "fast", Is: offer.Equals, Value: "yes"}}}}
	s.framework("G", "ml")
	s.shapes("G", "ml", gang)

	require.ElementsMatch(t, []string{"A2 -> G/ml: cpus:8; mem:1024", "A3 -> G/ml: cpus:8; mem:1024"}, s.play(time.Second))
}

// Twenty gangs exceed what their limits leave, on an idle cluster. Only roles with reservations may pay for a second try.
func BenchmarkGangsAtTheirLimits(b *testing.B) {
	const agents, gangs = 5000, 20
	for _, hasReservations := range []bool{false, true} {
		b.Run(fmt.Sprint("reservations=", hasReservations), func(b *testing.B) {
			a, err := offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})
			require.NoError(b, err)

			for i := range agents {
				total := unreservedTotal
				if hasReservations {
					total += fmt.Sprintf(";mem(team%d):1024", i%gangs)
				}
				require.NoError(b, a.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("A", i)), Total: resources(total)}))
			}

			for i := range gangs {
				team := role.Name(fmt.Sprint("team", i))
				limit, err := quota.Parse(string(team), "", "cpus:40")
				require.NoError(b, err)
				require.NoError(b, a.SetQuota(0, []quota.Config{limit}, true))

				id := offer.FrameworkID(team)
				gang := gangOf(4, "cpus:8;mem:1024")
				gang.Count *= 2 // the first one uses most of the limit
				require.NoError(b, a.AddFramework(0, offer.FrameworkSpec{ID: id, Roles: []role.Name{team}}))
				require.NoError(b, a.SetHint(0, id, team, &offer.Hint{Shapes: []offer.Shape{gang}}))
			}

			for b.Loop() {
				var out offer.Batch
				a.Fork().Poll(offer.Time(time.Second), &out)
				require.Len(b, out.Offers, 4*gangs)
			}
		})
	}
}
