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

// With Leftovers, a task may need less than any shape says.
func TestTheMinimumIsBlamedForWithheldLeftovers(t *testing.T) {
	unit := resources("cpus:1;mem:64").Quantities()
	listed := offer.Hint{Leftovers: true, Shapes: []offer.Shape{{Unit: unit, Count: 1}}}
	unlisted := offer.Hint{Leftovers: true, Shapes: []offer.Shape{{Unit: unit}}, Unlisted: 3}

	for _, x := range []struct {
		hint       offer.Hint
		used, want string
	}{
		{listed, "cpus:1;mem:1008", "a lower MinAllocatable$"},
		{listed, "cpus:4;mem:256", "which do not fit$"},
		{unlisted, "cpus:4;mem:256", "a lower MinAllocatable$"},
	} {
		s := ours(t)
		s.framework("F", "r")
		s.agent("A1", "cpus:4;mem:1024", "used=F/r/"+x.used)
		s.ok(s.a.SetHint(s.now, "F", "r", &x.hint))

		require.Regexp(t, x.want, s.a.Explain("F", "r", "A1").Reason)
	}
}
