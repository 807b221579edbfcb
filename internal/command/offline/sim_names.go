package offline

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/scenario"
)

// unknownNames describes the first frameworks and agents that a step names, although no step adds them. Some steps ignore such a name, as
// Mesos does, so a typo would pass in silence.
func unknownNames(steps []scenario.Step) (warnings []string) {
	const most = 10
	type name struct{ kind, id string }
	known := map[name]bool{}
	eachStep(steps, func(_ int, s *scenario.Step) {
		switch s.Op {
		case "add_framework":
			known[name{"framework", string(s.Framework)}] = true
		case "add_agent":
			known[name{"agent", string(s.Agent)}] = true
		}
		for _, u := range s.Used { // as after a failover, the other side may never arrive
			known[name{"framework", string(u.Framework)}], known[name{"agent", string(u.Agent)}] = true, true
		}
	})
	eachStep(steps, func(i int, s *scenario.Step) {
		for _, n := range []name{{"framework", string(s.Framework)}, {"agent", string(s.Agent)}} {
			if n.id != "" && !known[n] && len(warnings) < most {
				known[n] = true
				warnings = append(warnings, fmt.Sprintf("step %d (%s) names %s %.100q, which no step adds; check its spelling", i, s.Op, n.kind, n.id))
			}
		}
	})
	return warnings
}

// eachStep also visits the inner steps of an atomic one, with the index of that step.
func eachStep(steps []scenario.Step, visit func(int, *scenario.Step)) {
	for i := range steps {
		visit(i, &steps[i])
		eachStep(steps[i].Ops, func(_ int, inner *scenario.Step) { visit(i, inner) })
	}
}
