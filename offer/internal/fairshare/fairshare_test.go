package fairshare_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/fairshare"
)

// The tests of this file are about docs/allocator.md §6.

func vec(cpus, mem int64) amount.Vec { return amount.Vec{N: [8]int64{cpus, mem}} }

// site is a cluster of equal agents.
type site struct {
	*fairshare.Cluster
	clients []*fairshare.Node
	wishes  []*fairshare.Wish
}

func newSite(agents int, cpus, mem int64) *site {
	share := func(v *amount.Vec) float64 {
		return max(float64(v.Get(0))/float64(cpus), float64(v.Get(1))/float64(mem)) / float64(agents)
	}
	s := &site{Cluster: fairshare.New(share, agents)}
	for i := range agents {
		s.Add(int32(i), new(vec(cpus, mem)))
	}
	return s
}

func (s *site) role(weight float64) *fairshare.Node { return s.Root.AddRole(weight, amount.Vec{}, nil) }

// client adds a client with these wishes. A wish without Tasks is endless.
func (s *site) client(up *fairshare.Node, wishes ...fairshare.Wish) *fairshare.Node {
	n := up.AddMember()
	for _, w := range wishes {
		if w.Members = max(w.Members, 1); w.Tasks == 0 {
			w.Tasks = amount.MostUnits
		}
		n.Wishes, s.wishes = append(n.Wishes, &w), append(s.wishes, &w)
	}
	s.clients = append(s.clients, n)
	return n
}

// fill returns what all wishes get.
func (s *site) fill() (got []int) {
	s.Fill(s.clients)
	for _, w := range s.wishes {
		got = append(got, w.Got)
	}
	return got
}

func cpus(n int64) fairshare.Wish { return fairshare.Wish{Unit: vec(n, 0)} }

func TestDominantSharesBecomeEqual(t *testing.T) {
	s := newSite(1, 9, 18)
	s.client(s.role(1), fairshare.Wish{Unit: vec(1, 4)})
	s.client(s.role(1), fairshare.Wish{Unit: vec(3, 1)})
	require.Equal(t, []int{3, 2}, s.fill())
}

func TestWeightsSubRolesAndPrincipals(t *testing.T) {
	s := newSite(12, 4, 100)
	team := s.role(3)
	s.client(s.role(1), cpus(4))
	s.client(team.AddRole(2, amount.Vec{}, nil), cpus(4))
	user := team.AddRole(1, amount.Vec{}, nil).AddMember()
	s.client(user, cpus(1))
	s.client(user, cpus(2))
	require.Equal(t, []int{3, 6, 6, 3}, s.fill())
	require.Equal(t, vec(12, 0), *user.Got())
}

func TestQuota(t *testing.T) {
	s := newSite(4, 4, 100)
	s.Root.AddRole(1, vec(2, 0), nil) // without a client
	s.client(s.Root.AddRole(.01, vec(9, 0), nil), cpus(4))
	s.client(s.Root.AddRole(9, amount.Vec{}, new(vec(3, 100))), cpus(1))
	s.client(s.role(1), cpus(1))
	require.Equal(t, []int{2, 3, 2}, s.fill(), "the third large job does not fit into the guarantee, whose rest stays free")
}

func TestAWishThatCannotGrowLeavesRoomForTheNext(t *testing.T) {
	s := newSite(4, 4, 100)
	rack, port, gang := cpus(1), cpus(1), cpus(2)
	rack.Allows = func(g int32) bool { return g == 3 }
	port.Tokens, gang.Members, gang.Apart = []string{"80"}, 3, true
	s.client(s.role(1), cpus(5), rack, port, gang, cpus(1))
	require.Equal(t, []int{0, 4, 3, 3, 3}, s.fill())
}

func TestServicesStayAndCount(t *testing.T) {
	s := newSite(2, 4, 100)
	web := s.client(s.role(1), cpus(1))
	s.client(s.role(1), cpus(4))
	s.Agents[0].Pin(web, new(vec(1, 0)))
	require.Equal(t, []int{3, 1}, s.fill())
}

func TestReservationsAreUsedFirstAndOnlyByTheirOwner(t *testing.T) {
	s := newSite(2, 4, 100)
	owner := s.role(1)
	s.AddEarmark(0, new(vec(2, 0)), owner)
	two := cpus(1)
	two.Tasks = 2
	s.client(owner, two).Kinds.Add(0)
	s.client(s.role(1), cpus(4), cpus(1))
	require.Equal(t, []int{2, 2, 0}, s.fill())
}

// Two jobs exclude each other. The one for which room is kept goes first, and else the one with the smaller past share.
func TestTies(t *testing.T) {
	for kept, want := range map[float64][]int{0: {0, 1}, 1: {1, 0}} {
		s := newSite(1, 4, 100)
		x, y := s.client(s.Root, cpus(3)), s.client(s.Root, cpus(3))
		x.Past, y.Past, x.Kept = .5, .4, kept
		require.Equal(t, want, s.fill())
	}
}

// With tasks of one cpu, all cpus are given away, and no client has much more for its weight than another.
func TestPropertyEqualTasks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		agents, weights := rapid.IntRange(1, 500).Draw(t, "agents"), rapid.SliceOfN(rapid.IntRange(1, 5), 1, 20).Draw(t, "weights")
		s, sum := newSite(agents, 16, 100), 0
		for _, w := range weights {
			s.client(s.role(float64(w)), cpus(1))
			sum += w
		}
		given := 0
		for i, got := range s.fill() {
			fair := float64(16*agents*weights[i]) / float64(sum)
			require.InDelta(t, fair, got, float64(weights[i])+fair/32)
			given += got
		}
		require.Equal(t, 16*agents, given)
	})
}
