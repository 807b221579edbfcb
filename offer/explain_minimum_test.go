package offer_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
)

func TestALowerMinimumIsAdvisedOnlyIfItHelps(t *testing.T) {
	withCPU := offer.Shape{Unit: resources("cpus:1;mem:64").Quantities(), Count: 1}
	onlyMem := offer.Shape{Unit: resources("mem:64").Quantities(), Count: 1}

	for _, x := range []struct {
		shapes []offer.Shape
		want   string
	}{
		{[]offer.Shape{withCPU}, "which do not fit$"},
		{[]offer.Shape{withCPU, {Unit: onlyMem.Unit}}, "which do not fit$"},
		{[]offer.Shape{withCPU, onlyMem}, "a lower MinAllocatable$"},
	} {
		s := ours(t, func(r *offer.Rules) { *r = offer.DefaultRules(offer.V2) })
		s.framework("F", "r")
		s.agent("A1", "cpus:4;mem:1024", "used=F/r/cpus:4;mem:256")
		s.ok(s.a.SetHint(s.now, "F", "r", &offer.Hint{Shapes: x.shapes}))

		s.gate(offer.GateTooLittle, "F", "r", "A1")
		require.Regexp(t, x.want, s.a.Explain("F", "r", "A1").Reason)
	}
}
