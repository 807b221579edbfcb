package runs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// With Spec.Nodes, each member of a command has a fate of its own. It counts only while the command has a Place. Only a member that makes
// the command fail has a Status; the members that are killed afterwards do not.

// membersOf returns the numbers of the fates of a command's members, by rank.
func (r *run) membersOf(position int) []int32 {
	if r.fate(position).Agent == "" {
		return nil
	}
	return r.members[position*r.Spec.Nodes:][:r.Spec.Nodes]
}

func (r *run) setMember(position, rank int, f Fate) {
	f.Killed = false // that is a matter of the command
	if at, n := position*r.Spec.Nodes+rank, r.number(f); r.members[at] != n {
		r.members[at] = n
		r.storeChunk("member", r.members, at)
	}
}

// launchMembers stores where the members of a command are launched.
func (r *run) launchMembers(c *runner.Command) {
	for rank := range r.Spec.Nodes {
		r.setMember(c.Position, rank, r.placed(c.At(rank), Launched))
	}
}

// memberEnded stores the end of a member while others go on. If the member has never started, it stores nothing: a later session finds
// that out again, and may still launch the command again.
func (r *run) memberEnded(c *runner.Command) {
	heard := r.fates[r.membersOf(c.Position)[c.Rank]].State == Running
	if c.Status.Preempted() || !c.Status.NeverStarted(msg.TaskHistory{Checkpoint: true, Heard: heard}) {
		r.endMember(c)
	}
}

func (r *run) endMember(c *runner.Command) {
	f := r.outcome(c)
	if c.Status.State == msg.TaskFinished { // lost output does not stop the others
		f.State = Succeeded
	} else if !c.Members[c.Rank].Cause {
		f.Status, f.Text = 0, ""
	}
	r.setMember(c.Position, c.Rank, f)
}

// endMembers stores the ends of all members, and returns the fate of their command.
func (r *run) endMembers(c *runner.Command) Fate {
	for rank, n := range r.membersOf(c.Position) {
		if !r.fates[n].State.Ended() {
			r.endMember(c.At(rank))
		}
	}
	f := r.fates[r.membersOf(c.Position)[c.Rank]]
	f.Killed = r.fate(c.Position).Killed
	if !c.Succeeded() {
		f.State, f.Status = Failed, cmp.Or(f.Status, 1)
	}
	f.Final = slices.ContainsFunc(r.membersOf(c.Position), func(n int32) bool { return r.fates[n].Final })
	return f
}

// undoUnsentLaunches finds the commands whose members are stored with a later launch than the command. Their write was interrupted, so
// that launch was never sent, and the attempt before it had ended.
func (r *run) undoUnsentLaunches() {
	if r.Retries == 0 && !r.Spec.Preemptible || r.Spec.Nodes == 0 {
		return
	}
	for _, position := range r.positions(r.launched, Launched, Running) {
		for _, n := range r.membersOf(position) {
			if m := r.fates[n]; m.Attempts.Restarts > r.fate(position).Attempts.Restarts {
				r.set(position, Fate{State: Waiting, Tries: m.Tries, Attempts: m.Attempts})
				break
			}
		}
	}
}

// resumedMembers returns the members of a launched command, as a new session needs them.
func (r *run) resumedMembers(position int) (all []runner.Member) {
	for _, n := range r.membersOf(position) {
		f := r.fates[n]
		m := r.resumed(position, f)
		switch m.Ended = f.State.Ended(); {
		case f.Preempted:
			m.Status.State, m.Status.Reason, m.Cause = msg.TaskKilled, msg.ReasonContainerPreempted, f.Status != 0
		case f.State == Failed:
			m.Status.State, m.Cause = msg.TaskFailed, f.Status != 0
		case f.State == Succeeded && f.Status != 0:
			m.Status.Labels = []resource.Label{{Key: taskmeta.LostOutputLabel}}
			fallthrough
		case f.State == Succeeded:
			m.Status.State = msg.TaskFinished
		}
		all = append(all, m)
	}
	return all
}

// shownMembers returns the members of a command, for a reader of their output.
func (r *run) shownMembers(position int) (all []Command) {
	whole := r.fate(position)
	for _, n := range r.membersOf(position) {
		f := r.fates[n]
		if (r.Retries > 0 || r.Spec.Preemptible) && f.State.Ended() && !whole.State.Ended() { // it may run again
			f.State = whole.State
		}
		all = append(all, Command{Fate: f, Index: r.Spec.Many.Index(position), Task: r.task(position, f)})
	}
	return all
}

// hosts names the agents of a command.
func (r *run) hosts(position int) string {
	var hosts []string
	for _, n := range r.membersOf(position) {
		hosts = append(hosts, r.fates[n].Host)
	}
	return cmp.Or(someOf(hosts), r.fate(position).Host)
}

// someOf lists the first few names.
func someOf(names []string) string {
	const most = 8
	if len(names) > most {
		names = append(slices.Clone(names[:most]), "…")
	}
	return strings.Join(names, ", ")
}
