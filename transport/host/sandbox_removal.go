package host

import (
	"cmp"
	"io/fs"
	"iter"
	"path/filepath"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/sandbox"
	"github.com/proffer-go/proffer/offer/agent"
)

// This file decides which sandboxes of ended runs are removed, and in which order.

// keptAttempts is how many ended attempts of one command of a service keep their sandboxes.
const keptAttempts = 3

// removalNote is a note with the principal of a sandbox and, in a second line, its taskmeta.SeriesLabel. It is left out if the user's
// note says as much.
const removalNote = "removal"

// noteForRemoval stores what the order of removal depends on.
func (n *AgentNode) noteForRemoval(s agent.Start) error {
	series := ""
	for _, l := range s.Task.Labels {
		if l.Key == taskmeta.SeriesLabel && l.Value != nil {
			series = string(s.Framework.ID) + "/" + *l.Value
		}
	}
	principal := s.Framework.Principal
	if series == "" && (principal == "" || principal == sandbox.User(s.Framework, s.Executor.Command)) {
		return nil
	}
	if series != "" && n.sandboxes != nil {
		n.sandboxes.newAttempts.Store(true)
	}
	return sandbox.WriteNote(sandbox.Note(filepath.FromSlash(s.Directory), "", removalNote), principal+"\n"+series)
}

// sandboxFacts describes the sandbox of an ended run. It no longer changes, so it is read only once.
type sandboxFacts struct {
	account string // its principal, or else its user
	series  string // "": it belongs to no service
	size    int64  // 0: not measured yet
	warned  bool   // the log has named a mount point in it
}

func readFacts(dir string) *sandboxFacts {
	note, _ := sandbox.ReadNote(sandbox.Note(dir, "", removalNote))
	account, series, _ := strings.Cut(note, "\n")
	if account == "" {
		account, _ = sandbox.ReadNote(sandbox.Note(dir, "", sandbox.UserNote))
	}
	return &sandboxFacts{account: account, series: series}
}

// measure returns roughly how much of a disk a directory takes. It follows no link, so volumes do not count.
func measure(dir string) (bytes int64) {
	const eachFile, largest = 4 << 10, 1 << 40 // a sparse file can claim any size
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		bytes += eachFile
		if err == nil && d.Type().IsRegular() {
			if info, err := d.Info(); err == nil {
				bytes = min(bytes+min(info.Size(), largest), largest)
			}
		}
		return nil // what cannot be read counts as small
	})
	return bytes
}

// removable is a sandbox that may be removed.
type removable struct {
	endedRun
	*sandboxFacts
	later int // ended attempts of its series
}

// removables adds the facts to the ended runs, which come oldest first.
func (s *sandboxes) removables(ended []endedRun) []removable {
	all, facts, attempts := make([]removable, len(ended)), map[string]*sandboxFacts{}, map[string]int{}
	for i, run := range slices.Backward(ended) {
		f := s.facts[run.dir]
		if f == nil {
			f = readFacts(run.dir)
		}
		all[i], facts[run.dir] = removable{run, f, attempts[f.series]}, f
		if f.series != "" {
			attempts[f.series]++
		}
	}
	s.facts = facts
	return all
}

// toRemove yields the sandboxes that are too old, and the old attempts of services. While the disk is crowded it yields more, always of
// the user whose ended runs take most. It stops at a sandbox that clients may still read, so that nobody else pays for that user.
func (s *sandboxes) toRemove(ended []endedRun) iter.Seq[removable] {
	return func(yield func(removable) bool) {
		var rest []removable
		for _, c := range s.removables(ended) {
			if c.age < s.age && (c.later < keptAttempts || c.age < readingTime) {
				rest = append(rest, c)
			} else if !yield(c) {
				return
			}
		}
		if len(rest) == 0 || !crowded(s.root) {
			return
		}
		for users := s.byUser(rest); len(users) > 0 && crowded(s.root); {
			u := slices.MaxFunc(users, func(a, b *diskUser) int { return cmp.Compare(a.size, b.size) })
			c := u.sandboxes[0]
			s.young = c.age < readingTime
			if s.young || !yield(c) {
				return
			}
			u.size, u.sandboxes = u.size-c.size, u.sandboxes[1:]
			users = slices.DeleteFunc(users, func(u *diskUser) bool { return len(u.sandboxes) == 0 })
		}
	}
}

// diskUser has the sandboxes of one account: first the earlier attempts of its services, and then the others, oldest first.
type diskUser struct {
	sandboxes []removable
	size      int64
}

func (s *sandboxes) byUser(all []removable) (users []*diskUser) {
	slices.SortStableFunc(all, func(a, b removable) int { return min(b.later, 1) - min(a.later, 1) })
	byAccount := map[string]*diskUser{}
	for _, c := range all {
		if s.n.isEnded() {
			return nil
		}
		if c.size == 0 {
			c.size = measure(c.dir)
		}
		u := byAccount[c.account]
		if u == nil {
			u = &diskUser{}
			byAccount[c.account], users = u, append(users, u)
		}
		u.sandboxes, u.size = append(u.sandboxes, c), u.size+c.size
	}
	return users
}
