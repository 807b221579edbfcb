package agent

import "github.com/proffer-go/proffer/offer/msg"

// bookkeeper is embedded by each part that changes the books. It tells the master, the journal and the host of these changes, and owns the
// agent's health and the unanswered volume effects.
type bookkeeper struct {
	books
	alarms  alarms
	out     outbox
	journal journal

	sick         string           // why the health check fails; "": it passes
	lendingFault string           // not "" from a launch that has waited in vain, until all victims have ended; the agent is sick then
	work         map[uint64]*work // volume effects without an answer
	lastWork     uint64           // number of the latest one
}

// toMaster sends b if the master has admitted the agent. Else b is dropped.
func (bk *bookkeeper) toMaster(b msg.Message) {
	if bk.master.registered {
		bk.out.send(bk.master.link, bk.markSurvivor(b))
	}
}

// tellExit tells the master that an executor has ended. During a registration it waits for the answer, because the registration
// lists the executor as running.
func (bk *bookkeeper) tellExit(e msg.ExitedExecutor) {
	if !bk.master.registered && bk.master.asked {
		bk.master.exits = append(bk.master.exits, e)
		return
	}
	bk.toMaster(e)
}

// tellTotal sends the total if it changed since the registration because of an operation from before it: the master no longer waits
// for the answer of that operation.
func (bk *bookkeeper) tellTotal() {
	if !bk.total.Equal(bk.master.told) {
		bk.master.told = bk.total
		bk.out.send(bk.master.link, msg.UpdateAgent{Total: bk.total})
	}
}

// keepAgent records the agent's identity, once it has an id.
func (bk *bookkeeper) keepAgent() { bk.journal.must(keyAgent, bk.keptAgent()) }

// ask passes a volume effect to the host.
func (bk *bookkeeper) ask(todo *work) {
	bk.lastWork++
	todo.volume.Seq = bk.lastWork
	bk.work[todo.volume.Seq] = todo
	bk.out.volume(todo.volume)
}

// takeWork removes the volume effect that the host has answered, and returns it. It returns nil if there is no such effect.
func (bk *bookkeeper) takeWork(seq uint64) *work {
	done := bk.work[seq]
	delete(bk.work, seq)
	return done
}
