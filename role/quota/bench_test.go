package quota_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/role/quota"
)

// tenantQuotas returns one guarantee for the role "system", and equal quota for some tenants.
func tenantQuotas(t require.TestingT, tenants int, guarantee, limit string) quota.Tree {
	list := []quota.Config{config(t, "system", "cpus:2", "")}
	for i := range tenants {
		list = append(list, config(t, fmt.Sprint("tenant-", i), guarantee, limit))
	}
	return forced(t, list...)
}

func BenchmarkAdmit(b *testing.B) {
	need, free := quantities(b, "cpus:1"), quantities(b, "cpus:1000000")
	shares := drf.NewShares(free)

	for _, each := range []struct{ has, guarantee, limit string }{{"limit", "", "cpus:4"}, {"guarantee", "cpus:2", ""}} {
		for _, tenants := range []int{10, 1_000, 100_000} {
			b.Run(fmt.Sprintf("%s/%d", each.has, tenants), func(b *testing.B) {
				tree := tenantQuotas(b, tenants, each.guarantee, each.limit)

				b.ReportAllocs()
				for b.Loop() {
					if err := tree.Admit("tenant-5", need, free, shares.Held); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

// Each tenant uses its whole guarantee, and only the need is free. So Admit must read all guarantees.
func BenchmarkAdmitOnAFullCluster(b *testing.B) {
	need, held := quantities(b, "cpus:1"), quantities(b, "cpus:2")
	for _, tenants := range []int{10, 1_000, 100_000} {
		b.Run(fmt.Sprint(tenants), func(b *testing.B) {
			tree, shares := tenantQuotas(b, tenants, "cpus:2", ""), drf.NewShares(held)
			for c := range tree.All() {
				require.NoError(b, shares.Grant(c.Role, held))
			}

			b.ReportAllocs()
			for b.Loop() {
				if err := tree.Admit("tenant-5", need, need, shares.Held); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// The queues are siblings, and together want more than the total.
func BenchmarkDivide(b *testing.B) {
	for _, count := range []int64{10, 1_000, 100_000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			claims := queues{}
			for i := range count {
				claims[fmt.Sprint("q", i)] = quota.Claim{Weight: float64(1 + i%7), Demand: i * 7919 % 4000, Base: i % 500}
			}

			b.ReportAllocs()
			for b.Loop() {
				mustDivide(b, 1000*count, claims)
			}
		})
	}
}
