package framework

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// Reply says how a scheduler uses offers; pass it to [Answer]. The zero value declines them.
type Reply struct {
	// Operations are executed in order, before the tasks are launched. They are not atomic: if the master rejects one, it still tries the
	// later operations and the tasks. Only an operation with an id gets a status; see [OperationHandler].
	Operations []msg.Operation
	Tasks      []msg.TaskInfo // a task without Agent runs on the agent of the offers
	// RefuseFor is the decline filter: how long the unused resources are not offered to the framework again. The default is 5 seconds. With
	// offer.NoRefusal they may be offered again at once.
	RefuseFor time.Duration
}

// Answer accepts offers with the tasks and operations of r, or declines them if r has no task and no operation. Most schedulers use [Plan]
// instead.
//
// To use several offers together, they must have the same agent and role. Declined offers may be of different agents and roles. Answer only
// reads the ID and the Agent of an offer. It returns the error of the driver's call.
//
// The resources of r must be in the offers exactly, with their reservations. [Plan] finds them for you.
func Answer(d Driver, r Reply, offers ...msg.Offer) error {
	if len(offers) == 0 {
		return fmt.Errorf("answer: %w: no offers; name at least one", ErrCall)
	}
	ids := make([]msg.OfferID, len(offers))
	for i, o := range offers {
		ids[i] = o.ID
	}
	refuse := msg.Filters{Refuse: max(r.RefuseFor, 0), None: r.RefuseFor < 0}
	if len(r.Operations)+len(r.Tasks) == 0 {
		return d.Decline(refuse, ids...)
	}
	ops := r.Operations
	if len(r.Tasks) > 0 {
		tasks := slices.Clone(r.Tasks)
		for i := range tasks {
			if tasks[i].Agent == "" {
				tasks[i].Agent = offers[0].Agent
			}
		}
		ops = append(slices.Clone(ops), msg.Launch(tasks...))
	}
	return d.Accept(ids, ops, refuse)
}
