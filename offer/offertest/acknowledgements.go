package offertest

import (
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// watchAcknowledgements follows which updates are acknowledged at their agents. An agent's report shows only which it has sent last.
func (r *trial) watchAcknowledgements() {
	if r.acknowledged != nil {
		return
	}

	r.acknowledged = map[msg.UUID]bool{}
	r.net.Observe(func(o host.Observation) {
		switch message := o.What.(type) {
		case host.Delivered:
			if ack, ok := message.Body.(msg.StatusAck); ok {
				r.acknowledged[ack.UUID] = true
			}
		case host.Sent:
			if update, ok := message.Body.(msg.StatusUpdate); ok { // a crash may have undone the acknowledgement
				delete(r.acknowledged, update.Status.UUID)
			}
		}
	})
}

// awaitedUpdates returns the updates of tasks and operations that agents will repeat until they are acknowledged.
func (r *trial) awaitedUpdates() map[msg.UUID]bool {
	awaited := map[msg.UUID]bool{}
	for _, a := range r.c.agents {
		r.c.engine.agent(a.name, func(m *agent.Machine) {
			for _, task := range m.Tasks() {
				awaited[task.Forwarded.UUID] = !r.acknowledged[task.Forwarded.UUID]
			}
			for _, operation := range m.Operations() {
				awaited[operation.Status.UUID] = true
			}
		})
	}
	return awaited
}

// overdueUpdates names the tasks and operations whose agents have waited too long for an acknowledgement.
func (k *conduct) overdueUpdates() (late []string) {
	if len(k.unacknowledged) == 0 {
		return nil
	}

	awaited := k.r.awaitedUpdates()
	for id, d := range k.unacknowledged { // any order: the caller takes the minimum
		if awaited[id] && k.now().Sub(d.since) >= longestDebt {
			late = append(late, d.of)
		}
	}
	return late
}
