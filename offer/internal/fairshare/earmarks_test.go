package fairshare

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

func TestNeighbouringEarmarksOfOneKindAreMerged(t *testing.T) {
	disk := func(size int64) (v amount.Vec) {
		v.Set(0, size)
		return v
	}

	var g Agent
	for _, kind := range []int32{1, 1, 1, 2, 1} {
		g.addEarmark(kind, new(disk(10)))
	}
	require.Equal(t, []earmark{{1, disk(30)}, {2, disk(10)}, {1, disk(10)}}, g.earmarks)
}
