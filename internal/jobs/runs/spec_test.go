package runs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

func TestNeedsThatCannotBeReadBackAreRefused(t *testing.T) {
	most, err := resource.New(resource.Resource{Name: "x", Kind: resource.KindScalar, Scalar: resource.MaxScalar})
	require.NoError(t, err)

	s := spec{job("a", 1, 1)}
	s.Needs = most.Add(most)

	require.ErrorIs(t, s.check(listOf(s.Many, func(int) bool { return true })), resource.ErrTooLarge)
}
