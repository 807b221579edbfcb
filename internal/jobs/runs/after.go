package runs

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// A run that waits for others is held: its scheduler does not know it, so it delays no other run and keeps no room. A run only waits for
// earlier ones, so there are no cycles.

// MaxAfter limits the number of runs in each list of After.
const MaxAfter = 10_000

// dependencies are the sorted ids of the runs that a run still waits for. The stored lists may also have runs that have ended since.
type dependencies struct {
	After    []int    `json:"after,omitempty"` // they must succeed
	AfterEnd []int    `json:"after_end,omitempty"`
	Blocked  *blocked `json:"blocked,omitempty"` // why the run never starts
}

// blocked says which dependency has ended without success.
type blocked struct {
	By    int   `json:"by"`
	First int   `json:"first"`           // the run at which the chain of failures has begun; it may be By
	State State `json:"state,omitempty"` // of First; "": it is not stored any more
}

func (b *blocked) String() string {
	cause := nameOf(b.First) + " " + cmp.Or(map[State]string{Failed: "has failed", Killed: "was killed"}[b.State], "is not stored any more")
	if b.By != b.First {
		cause = fmt.Sprintf("it needs %s, which did not start because %s", nameOf(b.By), cause)
	}
	return "it did not start, because " + cause
}

// check returns an error if stored dependencies do not fit the run with an id.
func (d dependencies) check(id int) error {
	for _, ids := range [][]int{d.After, d.AfterEnd} {
		if len(ids) > 0 && (!slices.IsSorted(ids) || ids[len(ids)-1] >= id) {
			return errors.New("it may only wait for earlier runs, in their order")
		}
	}
	return nil
}

func (d *dependencies) isHeld() bool { return len(d.After)+len(d.AfterEnd) > 0 }

// dependenciesOn reads the ids that a principal wants to wait for.
func (s *Service) dependenciesOn(principal string, after After) (d dependencies, err error) {
	if max(len(after.Success), len(after.End)) > MaxAfter {
		return d, refuse(http.StatusBadRequest, "--after and --after-end can name %d runs each; use --array, or add a run that waits for a part of them", MaxAfter)
	}
	if d.After, err = s.idsOf(principal, after.Success); err != nil {
		return d, err
	}
	for _, id := range d.After {
		if s.runs[id].Restart {
			const text = "%s has --restart, so it never succeeds; use proffer address --wait %[1]s, or --after-end"
			return d, refuse(http.StatusBadRequest, text, nameOf(id))
		}
	}
	d.AfterEnd, err = s.idsOf(principal, after.End)
	return d, err
}

// idsOf returns the sorted ids of runs that a principal may see.
func (s *Service) idsOf(principal string, names []string) (ids []int, err error) {
	for _, name := range names {
		r, err := s.find(principal, name, (*ownerFramework).view)
		if err != nil {
			return nil, refuse(http.StatusBadRequest, "cannot wait for a run: %s", refusalText(err))
		}
		ids = append(ids, r.id)
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// dependenciesOfRetry returns what the retry of a run waits for: the newest retry of each run that it still waited for at its end.
func (s *Service) dependenciesOfRetry(r *run) (dependencies, error) {
	var after, afterEnd []string
	for _, id := range r.After {
		id = s.newestRetry(id)
		if other := s.runs[id]; other != nil && other.ended() && other.state() != Succeeded && s.may(r.Owner.Principal, other.framework.view()) == nil {
			return dependencies{}, refuse(http.StatusConflict, "%s needs %s, which did not succeed; retry %s first", r.name(), other.name(),
				s.firstToRetry(other).name())
		}
		after = append(after, nameOf(id))
	}
	for _, id := range r.AfterEnd {
		afterEnd = append(afterEnd, nameOf(s.newestRetry(id)))
	}
	return s.dependenciesOn(r.Owner.Principal, After{after, afterEnd})
}

func (s *Service) newestRetry(id int) int {
	for s.retries[id] > id {
		id = s.retries[id]
	}
	return id
}

// firstToRetry follows a chain of failures back, to the last run whose own dependency is no obstacle.
func (s *Service) firstToRetry(r *run) *run {
	for steps := len(s.runs); r.Blocked != nil && steps > 0; steps-- {
		cause := s.runs[s.newestRetry(r.Blocked.By)]
		if cause == nil || !cause.ended() || cause.state() == Succeeded {
			break
		}
		r = cause
	}
	return r
}

// watch connects a newly added run with the runs that it waits for.
func (s *Service) watch(r *run) {
	var missing []int
	for _, id := range slices.Concat(r.After, r.AfterEnd) {
		if other := s.runs[id]; other != nil {
			other.dependents = append(other.dependents, r)
			if other.final {
				r.learn(other)
			}
		} else if s.setAside[id].cause == nil { // it was forgotten while r was set aside
			missing = append(missing, id)
		}
	}
	for _, id := range missing {
		r.AfterEnd = without(r.AfterEnd, id)
		if r.Blocked == nil && slices.Contains(r.After, id) {
			r.Blocked = &blocked{By: id, First: id}
		}
	}
}

// learn tells r that other, a run that r waits for, has ended.
func (r *run) learn(other *run) {
	r.AfterEnd = without(r.AfterEnd, other.id)
	_, needed := slices.BinarySearch(r.After, other.id)
	switch {
	case other.state() == Succeeded:
		r.After = without(r.After, other.id)
	case !needed || r.Blocked != nil:
	case other.Blocked != nil:
		r.Blocked = &blocked{other.id, other.Blocked.First, other.Blocked.State}
	default:
		r.Blocked = &blocked{other.id, other.id, other.state()}
	}
}

func without(sorted []int, id int) []int {
	if i, found := slices.BinarySearch(sorted, id); found {
		return slices.Delete(sorted, i, i+1)
	}
	return sorted
}

// conclude acts on the end of a run, when that is stored. A whole chain of runs fails at once: if only a part of that is stored, the next
// Service finds the rest again.
func (s *Service) conclude(first *run) {
	for ended := []*run{first}; len(ended) > 0; ended = ended[1:] {
		r := ended[0]
		r.final = true
		r.dropItems()
		for _, next := range r.dependents {
			if next.ended() || !next.isHeld() {
				continue
			}
			next.learn(r)
			if next.Blocked != nil {
				next.settle()
				ended = append(ended, next)
			} else if !next.isHeld() {
				next.storeHeader()
				next.framework.start(next)
			}
		}
	}
}

// storeVerdicts stores what the dependents of a run have learned from it. Only then may the run be forgotten.
func (s *Service) storeVerdicts(r *run) {
	count := len(r.dependents)
	for _, next := range r.dependents {
		if !next.ended() {
			next.storeHeader()
		}
	}
	s.journal.after(func() {
		if len(r.dependents) == count {
			r.dependents = nil
		}
	})
}

// whyHeld names the runs that a run waits for.
func (s *Service) whyHeld(r *run) string {
	list := func(ids []int) string {
		const named = 10
		var names []string
		for _, id := range ids[:min(len(ids), named)] {
			names = append(names, nameOf(id))
			if s.setAside[id].cause != nil {
				names[len(names)-1] += " (set aside)"
			}
		}
		if len(ids) > named {
			names = append(names, fmt.Sprintf("and %d more", len(ids)-named))
		}
		return strings.Join(names, ", ")
	}
	var parts []string
	if len(r.After) > 0 {
		parts = append(parts, "the success of "+list(r.After))
	}
	if len(r.AfterEnd) > 0 {
		parts = append(parts, "the end of "+list(r.AfterEnd))
	}
	return "it starts after " + strings.Join(parts, ", and after ")
}

// firstNames returns the names of the first runs, for a Row.
func firstNames(ids []int) (names []string) {
	const most = 100
	for _, id := range ids[:min(len(ids), most)] {
		names = append(names, nameOf(id))
	}
	return names
}
