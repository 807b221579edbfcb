package offertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/transport/inproc"
)

// A kind of fault that random runs can draw is in a plan, too.
//
// docs/frameworks.md
func TestPlansHaveEveryKind(t *testing.T) {
	r := &trial{c: New(t)}
	r.conducts = []*conduct{{r: r, home: "scheduler-1"}}
	var planned []inproc.Kind
	for r.cfg.seed = range uint64(plannedRuns) {
		for _, f := range r.planFaults() {
			planned = append(planned, f.Kind)
		}
	}
	require.Subset(t, planned, trialKinds)
}
