package batch

import (
	"regexp"
	"slices"
	"strings"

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
		ways = append(ways, OnAgent(host)) // also for a name: a program's own Driver may have ids of any form
		if isName(host) {
			ways = append(ways, offer.Constraint{By: offer.ByHostname, Is: offer.Equals, Value: string(host)})
		}
	}

	if groups := withOneOf(j.Constraints, ways); areValid(groups) {
		j.hostIDs = slices.DeleteFunc(slices.Clone(j.Hosts), isName)
		j.Constraints, j.Hosts = groups, nil
	}
}

// hasMixedHosts reports whether Job.Hosts had both ids and names. A hint cannot list both. So the hint lists the ids, and asks for
// leftovers to find the named workers.
func (j *job) hasMixedHosts() bool { return len(j.hostIDs) > 0 }

// describeMixedHosts returns one shape for the ids of j, and one for its names, if no worker has its function. The master then says whether
// that is all it lacks.
func (j *job) describeMixedHosts() []offer.Shape {
	if !j.hasMixedHosts() || j.function == nil || j.line.all.functions.coverage.of(j.function) != noWorker {
		return nil
	}

	byID := hintFor(j)
	byID.Count = j.Count

	isID := func(c offer.Constraint) bool { return c.Name == agentAttribute && c.Is == offer.Equals }
	hasID := func(g offer.ConstraintGroup) bool { return slices.ContainsFunc(g.Attributes, isID) }
	byName := byID
	byName.Constraints, byName.Hosts, _ = forMaster(slices.DeleteFunc(slices.Clone(j.Constraints), hasID))

	byID.ID, byName.ID = partIDs(j.shapeHash())
	return []offer.Shape{byID, byName}
}

// withoutNamesAsIDs leaves out the groups that no agent of a master can meet, unless there are no others.
func withoutNamesAsIDs(groups []offer.ConstraintGroup) []offer.ConstraintGroup {
	isNameAsID := func(c offer.Constraint) bool {
		return c.Name == agentAttribute && c.Is == offer.Equals && isName(agentOf(c))
	}
	isInVain := func(g offer.ConstraintGroup) bool { return slices.ContainsFunc(g.Attributes, isNameAsID) }
	if !slices.ContainsFunc(groups, isInVain) {
		return groups
	}

	if others := slices.DeleteFunc(slices.Clone(groups), isInVain); len(others) > 0 {
		return others
	}
	return groups
}

// agentOf undoes OnAgent.
func agentOf(c offer.Constraint) offer.AgentID {
	return offer.AgentID(strings.TrimPrefix(c.Value, OnAgent("").Value))
}

// withOneOf narrows groups: a worker must also meet at least one constraint in ways. The result repeats the groups for each way.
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
