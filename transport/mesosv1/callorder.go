package mesosv1

import (
	"github.com/proffer-go/proffer/offer/msg"
)

// A subject is something that calls are about. Calls about one subject reach the master in the order in which they were made.
type subject struct {
	kind subjectKind
	id   string
}

type subjectKind uint8

const (
	theSubscription subjectKind = iota
	allOffers
	allExecutors
	oneOffer
	oneTask
	oneAgent
	oneOperation
)

// A topic is a subject of a call. Calls that follow each other need no order if they have the same company, unless that is alone.
type topic struct {
	subject
	company company
}

type company uint8

const (
	alone company = iota
	anyCalls
	offerAnswers
	kills
	executorCalls
)

// topicsOf says which calls must keep their order. Each call is one HTTP request, so two calls that are under way at once can arrive
// in any order. These orders matter:
//
//   - The calls about one task. A kill or a reconciliation must not overtake the launch. Two acknowledgements stay in order. A new
//     task must not overtake the acknowledgement that frees its id.
//   - The calls about one offer, and those about one operation.
//   - The launches, messages and shutdowns for one agent, because the first launch starts the executor that the others need.
//   - Kills, against messages and shutdowns for executors. A kill need not name its agent.
//   - Suppress, revive and hints, against each other and against all answers to offers: revive removes the filters of earlier
//     answers only. The same holds for changes of reservations and volumes, which other launches may depend on.
//   - Everything else waits for all earlier calls, and all later calls wait for it: the subscription comes first and a teardown
//     last. An update of the framework and a reconciliation of all tasks are of this kind, too.
//
// An executor's calls are all of the last kind. Its agent is on the same machine, so it gains nothing from more connections.
//
// callQueue adds one more order: an acknowledgement waits for the calls that were made since its update arrived, unless they only
// concern offers. So if a connection breaks, the scheduler either gets the update again, or what it did about it has arrived.
func topicsOf(call msg.Message) []topic {
	t := append(make(topics, 0, 4), topic{subject{kind: theSubscription}, anyCalls})
	switch c := call.(type) {
	case msg.Acknowledge:
		t.add(oneTask, string(c.Task))
	case msg.AcknowledgeOperation:
		t.add(oneOperation, string(c.Operation))
	case msg.Kill:
		t.add(oneTask, string(c.Task))
		t.share(allExecutors, kills)
	case msg.Accept:
		t.answer(c.Offers, c.Operations)
	case msg.Decline:
		t.answer(c.Offers, nil)
	case msg.AcceptInverse:
		t.answer(c.Offers, nil)
	case msg.DeclineInverse:
		t.answer(c.Offers, nil)
	case msg.Suppress, msg.Revive, msg.SetHint:
		t.share(allOffers, alone)
	case msg.ToExecutor:
		t.add(oneAgent, string(c.Executor.Agent))
		t.share(allExecutors, executorCalls)
	case msg.ShutdownExecutor:
		t.add(oneAgent, string(c.Executor.Agent))
		t.share(allExecutors, executorCalls)
	case msg.Reconcile:
		for _, r := range c.Tasks {
			t.add(oneTask, string(r.Task))
		}
	}
	if len(t) == 1 {
		t[0].company = alone
	}
	return t
}

type topics []topic

func (t *topics) add(kind subjectKind, id string) { *t = append(*t, topic{subject{kind, id}, alone}) }

func (t *topics) share(kind subjectKind, with company) {
	*t = append(*t, topic{subject{kind: kind}, with})
}

// answer adds the topics of an answer to offers.
func (t *topics) answer(offers []msg.OfferID, operations []msg.Operation) {
	for _, id := range offers {
		t.add(oneOffer, string(id))
	}
	with := offerAnswers
	for _, op := range operations {
		if op.ID != "" {
			t.add(oneOperation, string(op.ID))
		}
		tasks := op.Tasks()
		if len(tasks) == 0 {
			with = alone
		}
		for _, task := range tasks {
			t.add(oneTask, string(task.ID))
			t.add(oneAgent, string(task.Agent))
		}
	}
	t.share(allOffers, with)
}
