package runner

import (
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// This file has what a run needs when an agent joins again under a new id.

// absentMembers returns the launched tasks that the master cannot reach, or does not know.
func (r *Run) absentMembers() (absent []Member) {
	for _, c := range r.sortedOpen() {
		for _, m := range c.Members {
			isAbsent := m.Status.State == msg.TaskUnreachable || m.Status.State == msg.TaskUnknown
			if c.launched && !m.Ended && isAbsent {
				absent = append(absent, m)
			}
		}
	}
	return absent
}

// AbsentAgents returns the agent of each task that the master cannot reach, or does not know.
func (r *Run) AbsentAgents() (ids []offer.AgentID) {
	for _, m := range r.absentMembers() {
		ids = append(ids, m.On.Agent)
	}
	return ids
}

// GiveUpAgent ends the tasks of an absent agent that has a new id now. Nobody else would report their ends.
func (r *Run) GiveUpAgent(old offer.AgentID) {
	for _, m := range r.absentMembers() {
		if m.On.Agent == old {
			r.s.StatusUpdate(r.s.host, msg.TaskStatus{
				Task: m.Task, Agent: old, Time: r.s.now(),
				State: msg.TaskGone, Source: msg.SourceMaster, Reason: msg.ReasonAgentRemoved,
				Message: "its agent has joined again with a new id",
			})
		}
	}
}

// Redirect changes Attempt.Only of a command, if it waits in the queue.
func (r *Run) Redirect(position int, only offer.AgentID) {
	c := r.open[position]
	if c == nil || c.launched {
		return
	}

	next := c.Attempt
	next.Only = only
	r.drop(c)
	r.Again(position, next)
}
