package entitle

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// The largest flow equals the smallest cut: the free room of some roles' pools, and the needs of all other roles.
func TestMatchFindsTheMostRoom(t *testing.T) {
	random := rand.New(rand.NewPCG(long.Seed(t), 2))
	for range 2000 {
		var p pools
		var needs, free []int64
		for n := range int32(5) {
			p.roles, needs, free = append(p.roles, n), append(needs, random.Int64N(9)), append(free, random.Int64N(9))
			p.groups = append(p.groups, group{roles: []uint64{random.Uint64N(32)}})
		}
		least := int64(1000)
		for some := range uint64(32) {
			var cut int64
			for i, g := range p.groups {
				cut += needs[i]*int64(^some>>i&1) + free[i]*int64(min(g.roles[0]&some, 1))
			}
			least = min(least, cut)
		}
		require.Equal(t, least, p.match(needs, free), "%v of %v", needs, free)
	}
}
