package fairshare_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/internal/fairshare"
)

// newPartition returns three agents of 8 cpus, and a role that is guaranteed 6 cpus of the first two. The guarantee leaves 10 there.
func newPartition() (_ *site, prod *fairshare.Node) {
	s := newSite(3, 8, 100)
	surplus := vec(10, 200)
	s.Agents[0].Surplus = &surplus
	s.Agents[1].Surplus = &surplus

	return s, s.Root.AddRole(1, vec(6, 0), nil)
}

func inPartition(members int, cpus int64) fairshare.Wish {
	return fairshare.Wish{Unit: vec(cpus, 0), Members: members, Allows: func(agent int32) bool { return agent < 2 }}
}

func TestAnUnusedGuaranteeStaysInItsPartition(t *testing.T) {
	s, _ := newPartition()
	s.client(s.role(1), inPartition(1, 1))

	require.Equal(t, []int{10}, s.fill())
	require.Same(t, s.Root, s.wishes[0].Limit)
}

func TestTasksPassAPartitionWithoutSurplus(t *testing.T) {
	s, _ := newPartition()
	s.client(s.role(1), cpus(2))

	require.Equal(t, []int{(10 + 8) / 2}, s.fill())
}

func TestGuaranteedTasksNeedNoSurplus(t *testing.T) {
	s, prod := newPartition()
	s.client(prod, inPartition(2, 2))
	s.client(s.role(1), inPartition(1, 1))

	require.Equal(t, []int{4, 8}, s.fill()) // the second gang of prod needs 2 of the 10 cpus
}

func TestAGangThatDoesNotFitTakesNoSurplus(t *testing.T) {
	s, _ := newPartition()
	s.client(s.role(1), inPartition(2, 6), inPartition(1, 1))

	require.Equal(t, []int{0, 10}, s.fill())
}

func TestReservationsNeedNoSurplus(t *testing.T) {
	s := newSite(2, 8, 100)
	owner := s.role(1)
	s.AddEarmark(0, new(vec(3, 0)), owner)

	surplus := vec(2, 200)
	s.Agents[0].Surplus = &surplus
	s.Agents[1].Surplus = &surplus
	s.client(owner, cpus(5)).Kinds.Add(0)

	require.Equal(t, []int{1}, s.fill())
}
