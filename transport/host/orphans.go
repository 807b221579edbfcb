package host

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// Some executors end with their agent. Their processes get SIGKILL when it crashes. Processes that still run at its next start are
// orphans. They become survivors (docs/failures.md §8). The launcher knows the processes of each container. The checkpoint knows what a
// container holds, but only for frameworks with Checkpoint. For the others, the host keeps notes.

const (
	// holdersDir has a note for each result of agent.Machine.Unrecorded. It is a survivor whose Processes name its container.
	holdersDir = "holders"
	// processesDir belongs to the launcher.
	processesDir = "processes"
)

// addOrphans begins to keep notes. It returns the stored survivors, and the noted holders that still have processes.
func (n *AgentNode) addOrphans(stored []msg.Survivor) []msg.Survivor {
	w, ok := n.launcher.(SurvivorWatcher)
	if !ok {
		return stored
	}
	dir, err := filepath.Abs(n.files.path(processesDir))
	if err := cmp.Or(err, n.files.makeDir(processesDir), n.files.makeDir(holdersDir)); err != nil {
		tell(n.node, Refused{Input: msg.RestoreSurvivors{}, Err: err}) // an agent must start on a full disk, too
		return stored
	}
	n.orphans, n.noted = w.TrackIn(dir), map[msg.Holder]msg.ContainerID{}
	all, notes := stored, n.files.list(holdersDir)
	for _, name := range notes {
		noted, _ := n.readSurvivors(name) // an error: the crash came during the write, so before its processes began
		for _, s := range noted {
			s.Processes = recordable(n.orphans[msg.ContainerID(s.Processes)])
			if s.Processes != "" && !slices.ContainsFunc(stored, func(known msg.Survivor) bool { return sameSurvivor(known, s) }) {
				all = append(all, s)
			}
		}
	}
	if len(all) > len(stored) && !n.writeSurvivors(survivorsFile, all...) {
		return all // the next run needs the notes
	}
	for _, name := range notes {
		n.writeSurvivors(name)
	}
	return all
}

// sameSurvivor reports whether a and b describe the same task or executor. A crash may leave both a survivor and its note.
func sameSurvivor(a, b msg.Survivor) bool {
	return a.Holder() == b.Holder() && slices.Equal(a.Devices, b.Devices)
}

// noteHolders updates the notes of the tasks and executors in these events. Call it before they start, and after survivors are stored.
func (n *AgentNode) noteHolders(events []agent.Event) {
	if n.noted == nil {
		return
	}
	for _, e := range events {
		h := msg.Holder{Framework: e.Framework, Task: e.Task}
		if e.Task == "" {
			h.Executor = e.Executor
		}
		switch s, container := n.machine.Unrecorded(h); {
		case container == n.noted[h]:
		case s == nil:
			delete(n.noted, h)
			n.writeSurvivors(noteOf(h))
		default:
			n.noted[h], s.Processes = container, string(container)
			n.writeSurvivors(noteOf(h), *s)
		}
	}
}

// noteOf returns the name of a holder's note. Ids are too long for that.
func noteOf(h msg.Holder) string {
	return fmt.Sprintf("%s/%x", holdersDir, sha256.Sum256(fmt.Appendf(nil, "%s/%s/%s", h.Framework, h.Task, h.Executor)))
}
