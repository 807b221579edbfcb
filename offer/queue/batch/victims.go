package batch

import "github.com/proffer-go/proffer/offer"

// This file counts the victims that a job waits for. stop.go chooses them.

// victims records the stops that the queue wants for one job. They may not help, because another role can take the freed room.
type victims struct {
	ending int        // they were killed, and still hold their room
	due    offer.Time // by then a wish for stops has been confirmed, or the room of an ended victim has been offered
}

// awaitsVictims reports whether stops may still bring j its room.
func (j *job) awaitsVictims() bool { return j.victims.ending > 0 || j.line.now < j.victims.due }

// extendWaitForVictims follows each wish for a stop, and each end of a victim.
func (j *job) extendWaitForVictims() {
	j.victims.due = j.line.now.Add(stopDelay)
	j.line.victimsDue = j.victims.due
	j.line.wakeAt(j.victims.due)
}

func (j *job) victimEnded() {
	j.victims.ending--
	j.extendWaitForVictims()
}
