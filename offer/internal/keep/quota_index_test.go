package keep

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestQuotaIndexFindsWhatASearchFinds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k := &Keeper{}
		for _, role := range rapid.SliceOfDistinct(rapid.Int32Range(BeyondGuarantees, 8), rapid.ID).Draw(t, "roles with a claim") {
			k.quotaClaims = append(k.quotaClaims, quotaClaim{role: role})
		}
		k.quotaIndex = indexByRole(k.quotaClaims)

		c := &client{}
		c.Roles = rapid.SliceOfDistinct(rapid.Int32Range(1, 12), rapid.ID).Draw(t, "roles of the client")

		var want []quotaClaim
		for _, q := range k.quotaClaims {
			if q.role == BeyondGuarantees || slices.Contains(c.Roles, q.role) {
				want = append(want, q)
			}
		}
		require.Equal(t, want, slices.Collect(k.quotaClaimsOver(c)))
	})
}

func TestCheckVerifiesTheQuotaIndex(t *testing.T) {
	for named, corrupt := range map[string]func(*Keeper){
		"the index lacks":       func(k *Keeper) { slices.Reverse(k.quotaClaims) },
		"that has ended":        func(k *Keeper) { k.quotaClaims = k.quotaClaims[:1] },
		"does not count for it": func(k *Keeper) { k.quotaClaims[0].shape.client.Roles = []int32{4} },
	} {
		s := &shape{client: &client{Client: Client{Roles: []int32{3}}}}
		k := &Keeper{quotaClaims: []quotaClaim{{shape: s, role: 3}, {shape: s, role: BeyondGuarantees}}}
		k.quotaIndex = indexByRole(k.quotaClaims)
		require.NoError(t, k.Check(nil, nil))

		corrupt(k)
		require.ErrorContains(t, k.Check(nil, nil), named)
	}
}
