package runner

import "math"

// The queue orders jobs by one integer. This file packs three things into it, from the most important: the user's priority, the order
// of submission, and whether a command has been tried before.

const (
	// MaxPriority limits a user's priority, in both directions.
	MaxPriority = 1000
	// priorityStep is the distance of two such priorities in Run.Priority.
	priorityStep = math.MaxInt / 4 / (MaxPriority + 1)
)

// InOrder returns the Run.Priority for a user's priority and a place in the order of submission.
func InOrder(priority, place int) int { return priority*priorityStep - min(place, priorityStep-1) }

// jobPriority returns the priority of a command in the queue. One that has been tried comes first in its run: it has waited longest.
func (r *Run) jobPriority(tries int) int { return 2*r.Priority + min(tries, 1) }
