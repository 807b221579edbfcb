package queue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role/quota"
)

// A role never uses up its guarantee of memory. That gives it no more cpus, and it may still use that memory.
func TestAGuaranteeIsAMinimum(t *testing.T) {
	for name, quotas := range map[string][]quota.Config{ // any order: each case stands alone
		"others have memory left":   {quotaOf("a", "cpus:4;mem:50", "")},
		"only the owner has memory": {quotaOf("a", "cpus:4;mem:94", "")},
		"of a sub-role":             {quotaOf("a", "cpus:4;mem:50", ""), quotaOf("a/x", "cpus:2;mem:20", "")},
	} {
		f := newFloor(t, queue.Config{Quota: quotas}, "cpus:12;mem:100")
		f.add(20, "a/x", 0, 0, needs("cpus:1;mem:2"))
		f.add(20, "b", 0, 0, needs("cpus:1;mem:1"))
		f.settle()
		require.Equal(t, []int{6, 6}, []int{f.cpus("a"), f.cpus("b")}, name)
	}
}
