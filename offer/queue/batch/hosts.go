package batch

import (
	"regexp"
	"slices"

	"github.com/proffer-go/proffer/offer"
)

// agentID matches the ids that masters invent: their own id, and a number.
var agentID = regexp.MustCompile(`^[0-9a-f-]{20,}-S[0-9]+$`)

func isName(host offer.AgentID) bool { return !agentID.MatchString(string(host)) }

// resolveHosts turns Job.Hosts into constraints if it has a worker's name, because queue and master compare hosts only with ids. It
// changes nothing if the job is invalid, or would have too many constraints. Each host repeats them.
func (j *job) resolveHosts() {
	if !slices.ContainsFunc(j.Hosts, isName) || slices.Contains(j.Hosts, "") {
		return
	}

	var ways []offer.Constraint
	for _, host := range slices.Compact(slices.Sorted(slices.Values(j.Hosts))) {
		way := OnAgent(host)
		if isName(host) {
			way = offer.Constraint{By: offer.ByHostname, Is: offer.Equals, Value: string(host)}
		}
		ways = append(ways, way)
	}

	if groups := withOneOf(j.Constraints, ways); areValid(groups) {
		j.Constraints, j.Hosts = groups, nil
	}
}

// withOneOf returns constraints that allow the workers that meet groups, and one of ways. It repeats the groups for each way.
func withOneOf(groups []offer.ConstraintGroup, ways []offer.Constraint) []offer.ConstraintGroup {
	if len(groups) == 0 {
		groups = make([]offer.ConstraintGroup, 1)
	}

	narrowed := make([]offer.ConstraintGroup, 0, len(groups)*len(ways))
	for _, way := range ways {
		for _, group := range groups {
			group.Attributes = append(slices.Clip(group.Attributes), way)
			narrowed = append(narrowed, group)
		}
	}
	return narrowed
}
