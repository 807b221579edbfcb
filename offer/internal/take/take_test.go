package take_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/internal/take"
	"github.com/proffer-go/proffer/resource"
)

// The parent's reservation comes after the role's own, because siblings can use it.
func TestAmountTakesTheNearestReservationFirst(t *testing.T) {
	offered := resource.MustParse("cpus:2;cpus(eng):2;cpus(eng/web):2;mem(eng):8")
	for _, c := range []struct {
		name   string
		need   int64
		want   string
		enough bool
	}{
		{"cpus", 0, "", true},
		{"cpus", 3, "cpus(eng/web):2;cpus(eng):1", true},
		{"cpus", 7, "cpus(eng/web):2;cpus(eng):2;cpus:2", false},
		{"mem", 1, "mem(eng):1", true},
		{"gpus", 1, "", false},
	} {
		got, enough := take.Amount(offered, c.name, resource.Whole(c.need))
		require.Equal(t, c.enough, enough, "%+v", c)
		require.Equal(t, resource.MustParse(c.want).String(), got.String(), "%+v", c)
	}
}
