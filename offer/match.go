package offer

import (
	"fmt"
	"slices"
)

// A Match tells which agents constraints allow, for programs that choose agents themselves. Several goroutines may use it at once.
type Match struct{ groups []*group }

// NewMatch checks and compiles groups. It uses only their Attributes. It returns [ErrConstraint] if a group also limits what is offered.
func NewMatch(groups []ConstraintGroup) (Match, error) {
	for i := range groups {
		if groups[i].narrows() {
			return Match{}, fmt.Errorf("group %d asks for something besides attributes: %w", i, ErrConstraint)
		}
	}
	a := Allocator{bounds: Bounds{}.withDefaults()}
	k, err := a.compile(groups)
	if err != nil {
		return Match{}, err
	}
	return Match{k.groups}, nil
}

// Allows reports whether the attributes of some group hold for the agent that s describes.
func (m Match) Allows(s AgentSpec) bool {
	g := agent{id: s.ID, hostname: s.Hostname, region: s.Region, zone: s.Zone, attrs: s.Attributes}
	return slices.ContainsFunc(m.groups, func(gr *group) bool { return gr.holds(&g) })
}
