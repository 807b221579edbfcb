package keep

import (
	"cmp"
	"slices"
	"time"
)

// This file keeps gangs away from maintenance. A scheduler that refuses one agent of a gang's offers must decline them all, and the next
// offers would have the same agents.

// AvoidMaintenance prepares the agents for a gang of a client's hint, and overwrites the list. It leaves out those whose maintenance the
// gang would meet, unless it cannot do without them. Of the rest, those that stay up longest come first.
func (k *Keeper) AvoidMaintenance(client int32, shape int, agents []int32) []int32 {
	s := k.clients[client].shapes[shape]
	timeLeft := func(i int32) time.Duration { return k.untilMaintenance(s, k.agents[i]) }
	if !slices.ContainsFunc(agents, func(i int32) bool { return timeLeft(i) < never }) {
		return agents
	}

	slices.SortStableFunc(agents, func(x, y int32) int { return cmp.Compare(timeLeft(y), timeLeft(x)) })

	meets := func(i int32) bool { return k.meetsMaintenance(s, k.agents[i]) }
	if !slices.ContainsFunc(agents, meets) || !k.sumsToJob(s, k.tasksAtLast) {
		return agents
	}
	return slices.DeleteFunc(agents, meets)
}

// untilMaintenance returns the time until the maintenance of g begins, or never if it cannot concern a task of s that starts now.
// Without a time limit, only the scheduler knows whether the task ends in time.
func (k *Keeper) untilMaintenance(s *shape, g *agent) time.Duration {
	endsInTime := s.TimeLimit > 0 && !k.meetsMaintenance(s, g)
	if !k.hasMaintenance(g) || endsInTime {
		return never
	}
	return max(g.DownFrom-k.now(), 0)
}

// hasMaintenance reports whether g has maintenance that is not over.
func (k *Keeper) hasMaintenance(g *agent) bool {
	return g.DownFrom < g.DownUntil && k.now() < g.DownUntil
}

// tasksAtLast returns how many tasks of s fit on g once all but the long-running tasks have ended.
func (k *Keeper) tasksAtLast(s *shape, g *agent) int { return k.tasksBeside(s, g, 0) }
