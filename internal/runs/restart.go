package runs

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// A service is a run with Options.Restart. When an attempt of one of its commands ends, the command waits again.

const (
	firstPause   = time.Second
	longestPause = time.Minute
	goodTime     = 10 * time.Minute // after such an attempt, the pauses begin anew

	maxServiceCommands = 1000
)

// Attempts is the part of a Fate that only the commands of a service have.
type Attempts struct {
	Restarts int           `json:"restarts,omitempty"` // also the one that the command waits for
	Failures int           `json:"failures,omitempty"` // of the attempts before these
	Cause    string        `json:"cause,omitempty"`    // of the last restart
	Status   int           `json:"status,omitempty"`   // and the exit status then
	Ended    time.Time     `json:"ended,omitzero"`     // and its time
	Pause    time.Duration `json:"pause_ns,omitempty"` // from then to the restart
	Began    time.Time     `json:"began,omitzero"`     // the last launch
	Home     offer.AgentID `json:"home,omitempty"`     // the agent with its volume; "": it may run anywhere
}

// checkService returns an error if a spec is not valid for a service.
func (s *spec) checkService() error {
	switch {
	case s.Count() > maxServiceCommands:
		return fmt.Errorf("a run with --restart can have %d commands; split it", maxServiceCommands)
	case s.Nodes > 0:
		return errors.New("--restart and --nodes exclude each other")
	case s.AtOnce > 0:
		return errors.New("--restart and --at-once exclude each other, because no command of a service makes room for another")
	}
	return nil
}

func (s *spec) hasVolume() bool { return !s.Needs.PersistentVolumes().IsEmpty() }

// overwrite is set for a service. Each command has a record of its own, so that the store does not grow with the restarts.
func (r *run) overwrite(position int, f Fate) {
	journal := &r.framework.service.journal
	if r.commands[position] == 0 {
		r.commands[position] = r.unusedRecord()
		r.storeChunk("state", r.commands, position)
	}
	n := int(r.commands[position])
	if r.fates[n] == f {
		return
	}
	r.count(r.fates[n], -1)
	r.count(f, 1)
	r.fates[n] = f
	journal.put(partKey("fate", r.id, n), func() []byte { return encode(f) })
	r.settle()
}

// unusedRecord returns the number of a fate that no command uses, and resets that fate to waiting. An interrupted write may have left
// such a fate behind.
func (r *run) unusedRecord() int32 {
	used := make([]bool, len(r.fates)+1)
	for _, n := range r.commands {
		used[n] = true
	}
	n := 1 + slices.Index(used[1:], false)
	if n == len(r.fates) {
		r.fates, r.bytes = append(r.fates, Fate{}), r.bytes+2*maxTextBytes
	}
	r.fates[n] = r.fates[0]
	return int32(n)
}

// endAttempt stores the end of an attempt, and lets the command wait for the next one if the service goes on.
func (r *run) endAttempt(c *runner.Command, f Fate) {
	now, a := r.framework.service.now(), &f.Attempts
	failures := 0
	if f.State == Failed {
		failures = 1
	} else {
		f.Text = "it exited with status 0"
	}
	if f.Killed || r.halted() || r.tooManyFailures(failures) {
		f.State, f.Status = Failed, cmp.Or(f.Status, 1) // a service never succeeds
		r.set(c.Position, f)
		r.endPauses()
		return
	}
	a.Pause = min(max(2*a.Pause, firstPause), longestPause)
	if now.Sub(a.Began) >= goodTime {
		a.Pause = firstPause
	}
	if r.Spec.hasVolume() && !c.Status.NeverStarted(msg.TaskHistory{}) {
		a.Home = cmp.Or(a.Home, f.Agent)
	}
	a.Restarts, a.Failures, a.Cause, a.Status, a.Ended = a.Restarts+1, a.Failures+failures, f.Text, f.Status, now
	f.State, f.Status, f.Text = Waiting, 0, "" // it keeps its place, for proffer logs
	r.set(c.Position, f)
	r.restartLater(c.Position)
}

// isPaused reports whether a command waits for a restart.
func (f *Fate) isPaused() bool { return f.State == Waiting && f.Attempts.Restarts > 0 }

// paused returns the commands that wait for a restart.
func (r *run) paused() (positions []int) {
	for position := 0; r.Restart && position < len(r.commands); position++ {
		if r.fates[r.commands[position]].isPaused() {
			positions = append(positions, position)
		}
	}
	return positions
}

// pauseLeft is at most the whole pause, even if the clock of an earlier master was ahead.
func (a Attempts) pauseLeft(now time.Time) time.Duration {
	return max(min(a.Ended.Add(a.Pause).Sub(now), a.Pause), 0)
}

// restartLater queues a command after its pause.
func (r *run) restartLater(position int) {
	live, was := r.live, r.fate(position)
	r.framework.session.driver.After(was.Attempts.pauseLeft(r.framework.service.now()), func() {
		if live != nil && r.live == live && r.fate(position) == was {
			live.Again(position, was.Tries, was.Attempts.Home)
		}
	})
}

// endPauses ends the commands that wait for a restart, if there will be none.
func (r *run) endPauses() {
	if !r.halted() {
		return
	}
	for _, position := range r.paused() {
		f := r.fate(position)
		f.State, f.Status, f.Text = Failed, cmp.Or(f.Attempts.Status, 1), f.Attempts.Cause
		r.set(position, f)
	}
}

// restarts returns the number of restarts of a service, and the cause of the last one.
func (r *run) restarts(mayRead bool) (count int, cause string) {
	if !r.Restart {
		return 0, ""
	}
	var last Attempts
	for _, n := range r.commands {
		a := r.fates[n].Attempts
		count += a.Restarts
		if a.Ended.After(last.Ended) || last.Restarts == 0 {
			last = a
		}
	}
	if count > 0 && !mayRead { // the text may quote the command
		return count, fmt.Sprint("it ended with status ", last.Status)
	}
	return count, last.Cause
}

// firstPaused returns a command that waits for a restart, or the zero Fate if another command waits for its first attempt.
func (r *run) firstPaused() Fate {
	if paused := r.paused(); len(paused) >= max(r.waiting, 1) {
		return r.fate(paused[0])
	}
	return Fate{}
}

// whyNotAtHome explains the wait of a command that may only restart on one agent. It sees only that agent, because others may have a volume
// with the same id.
func whyNotAtHome(ask runner.Ask, id offer.FrameworkID, spec *runner.Spec, home Place) string {
	reason := fmt.Sprintf("it starts again only on %s, which has its volume", cmp.Or(home.Host, string(home.Agent)))
	now, never := runner.WhyWaiting(func(call msg.OperatorCall) (master.Result, error) {
		r, err := ask(call)
		if all, ok := r.(master.AgentsResult); ok {
			r = master.AgentsResult{Agents: slices.DeleteFunc(all.Agents, func(a master.AgentRow) bool { return a.Info.ID != home.Agent })}
		}
		return r, err
	}, id, spec, "")
	if never || now == "" {
		return reason + "; it waits until that agent is there and offers what it needs"
	}
	return reason + "; " + now
}
