package amount_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource/resourcetest"
	"github.com/proffer-go/proffer/role"
)

// What a bundle has noted agrees with a scan of its resources.
func TestABundleKnowsItsOwners(t *testing.T) {
	s := amount.NewSizes(nil, amount.Cutting{})

	rapid.Check(t, func(t *rapid.T) {
		r := resourcetest.Resources().Draw(t, "r")
		b := s.Bundle(r)

		var owners []role.Name
		for item := range r.Reserved().Items() {
			owners = append(owners, item.Owner())
		}
		slices.Sort(owners)
		require.Equal(t, slices.Compact(slices.Clone(owners)), slices.Compact(slices.Sorted(b.Owners)))

		for _, owner := range owners {
			require.Equal(t, owner, b.OwnerFor(owner))
			require.Equal(t, owner, b.OwnerFor(owner+"/stranger"))
		}
		require.Empty(t, b.OwnerFor("stranger"))

		isPlain := r.Unreserved().Revocable().IsEmpty() && r.Unreserved().Shared().IsEmpty()
		require.Equal(t, isPlain, b.IsPlainBesideReservations())
	})
}
