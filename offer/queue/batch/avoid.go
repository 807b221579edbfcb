package batch

import (
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/agentid"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// agentAttribute tells agents apart in a queue, because host names need not be unique. A master knows it only in preferences.
const agentAttribute = agentid.Name

// OnAgent returns a constraint that only this agent meets, for the jobs of a [Scheduler].
func OnAgent(id offer.AgentID) offer.Constraint {
	return offer.Constraint{By: offer.ByAttribute, Name: agentAttribute, Is: offer.Equals, Value: agentid.Attribute(string(id)).Text}
}

func withAgentAttribute(o msg.Offer) resource.Attributes {
	own := agentid.Attribute(string(o.Agent))
	if all, err := resource.NewAttributes(slices.AppendSeq([]resource.Attribute{own}, o.Attributes.All())...); err == nil {
		return all
	}
	return o.Attributes
}

// invalid reports whether every agent would refuse the task.
func invalid(t msg.TaskStatus) bool {
	return t.State == msg.TaskError && t.Reason != msg.ReasonTaskUnauthorized
}

// After startsBeforeBlame starts of a job, a failure with any reason is the agent's fault. Before that, an executor that has ended may
// only mean that its agent was stopped.
const startsBeforeBlame = 3

// blame lets j avoid an agent that would probably fail to start it again. t has proved that a member has not started there.
func (j *job) blame(id offer.AgentID, t msg.TaskStatus) {
	atFault := t.State == msg.TaskError || t.Reason == msg.ReasonTaskInvalid ||
		t.State == msg.TaskFailed && (t.Reason == "" || t.Reason == msg.ReasonContainerLaunchFailed || j.starts >= startsBeforeBlame)
	if !atFault || taskmeta.HasLabel(t.Labels, taskmeta.ExecutorTakenLabel) || slices.Contains(j.avoids, id) {
		return
	}
	if j.cornered = j.checkRoomToAvoid(len(j.avoids)+1) != nil; !j.cornered {
		j.avoids, j.shuns = append(j.avoids, id), nil
	}
}

// checkRoomToAvoid returns an error if j would have too many constraints with so many agents to avoid.
func (j *job) checkRoomToAvoid(agents int) error {
	_, err := offer.NewMatch(j.constraintsWithout(make([]offer.AgentID, agents)))
	return err
}

// constraintsWithout returns the constraints that j was submitted with, and leaves out some agents.
func (j *job) constraintsWithout(agents []offer.AgentID) []offer.ConstraintGroup {
	groups := slices.Clone(j.Constraints)
	if len(groups) == 0 {
		groups = make([]offer.ConstraintGroup, 1)
	}
	for i := range groups {
		g := &groups[i]
		g.Attributes = slices.Clip(g.Attributes[:len(g.Attributes)-j.added])
		for _, id := range agents {
			elsewhere := OnAgent(id)
			elsewhere.Is = offer.NotEquals
			g.Attributes = append(g.Attributes, elsewhere)
		}
	}
	if len(groups) == 1 && len(groups[0].Attributes) == 0 {
		return nil
	}
	return groups
}

// constrain gives j the constraints and the shape for the agents that it avoids now. j must not be among the waiting jobs of its shape.
func (l *line) constrain(j *job) {
	agents := slices.Compact(slices.Sorted(slices.Values(slices.Concat(j.avoids, j.shuns))))
	l.unshare(j)
	j.Constraints, j.added = j.constraintsWithout(agents), len(agents)
	l.share(j)
}
