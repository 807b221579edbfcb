package amount_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/resource/resourcetest"
)

// A remembered bundle equals a new one, whatever was asked before.
func TestRememberedBundlesAreRight(t *testing.T) {
	s := amount.NewSizes(nil, amount.Cutting{})

	rapid.Check(t, func(t *rapid.T) {
		r := resourcetest.Resources().Draw(t, "r")
		if rapid.Bool().Draw(t, "forget the names") {
			s.Common(r)
			s.Forget(func(int, string) bool { return false })
		}

		got, want := s.Common(r), s.Bundle(r)
		require.Equal(t, want.Res.String(), got.Res.String())
		require.Equal(t, want.Kinds, got.Kinds)
		require.True(t, want.All.Equal(&got.All) && want.Unres.Equal(&got.Unres))
	})
}

// Volumes that differ only in their paths are Equal, but an offer must show the right path.
func TestBundlesKeepTheDetailsOfDisks(t *testing.T) {
	s := amount.NewSizes(nil, amount.Cutting{})

	for _, path := range []string{"here", "there"} {
		disk := &resource.Disk{Persistence: &resource.Persistence{ID: "id"}, Volume: &resource.Volume{ContainerPath: path, Mode: resource.ReadWrite}}
		volume := firstOf(resource.MustParse("disk(a):10"))
		volume.Disk = disk
		r, err := resource.New(volume)
		require.NoError(t, err)

		got := firstOf(s.Common(r).Res)
		require.Equal(t, path, got.Disk.Volume.ContainerPath)
	}
}

func firstOf(r resource.Resources) resource.Resource {
	for e := range r.All() {
		return e
	}
	return resource.Resource{}
}
