package framework

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/resource/resourcetest"
)

func TestCoverAgreesWithChoose(t *testing.T) {
	fromProvider, err := resource.New(resource.Resource{Name: "disk", Kind: resource.KindScalar, Scalar: resource.Whole(5), ProviderID: "p"})
	require.NoError(t, err)
	twoProviders := resource.MustParse("cpus:4;disk:5;ports:[1-9]").Add(fromProvider)

	rapid.Check(t, func(t *rapid.T) {
		anything := resourcetest.Resources().Draw(t, "offer").Unallocate()
		for _, offered := range []resource.Resources{anything, anything.Unreserved(), twoProviders} {
			s := stock{left: offered}
			part := resourcetest.Part(offered).Draw(t, "needs")

			for _, needs := range []resource.Resources{part, part.ToUnreserved()} {
				want, wantOK := s.choose(needs)
				got, gotOK := s.cover(needs)
				require.Equal(t, wantOK, gotOK)
				require.Equal(t, want, got)
			}
		}
	})
}
