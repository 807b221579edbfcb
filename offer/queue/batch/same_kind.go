package batch

import (
	"reflect"
	"slices"

	"github.com/proffer-go/proffer/offer"
)

// sameKind reports whether two shapes differ at most in Count and Running. It runs for each job, so it avoids reflection where it can.
func sameKind(x, y offer.Shape) bool {
	sameSize := x.Unit.Equal(y.Unit) && x.Members == y.Members && x.Apart == y.Apart
	sameTime := x.TimeLimit == y.TimeLimit && x.Service == y.Service && x.Waited == y.Waited
	sameAgents := slices.Equal(x.Hosts, y.Hosts) && slices.Equal(x.Avoid, y.Avoid)
	sameFixtures := slices.Equal(x.Volumes, y.Volumes) && slices.Equal(x.Ports, y.Ports)
	sameConstraints := sameGroups(x.Constraints, y.Constraints) && sameGroups(x.Prefer, y.Prefer)
	samePlaces := sameAgents && sameFixtures && sameConstraints

	return x.ID == y.ID && sameSize && sameTime && samePlaces
}

func sameGroups(x, y []offer.ConstraintGroup) bool {
	return len(x)+len(y) == 0 || reflect.DeepEqual(x, y)
}
