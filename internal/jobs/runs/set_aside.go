package runs

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// unreadable is a run that is set aside, usually because a newer release has stored it. Its records stay unchanged. Its tasks are neither
// killed nor acknowledged, so their agents keep the results for a master that can read the run.
type unreadable struct {
	// These fields of its header are zero if they cannot be read either.
	Owner     owner             `json:"owner"`
	Framework offer.FrameworkID `json:"framework"`
	RetryOf   int               `json:"retry_of"`

	cause error
}

func newUnreadable(header []byte, cause error) unreadable {
	u := unreadable{cause: cause}
	_ = json.Unmarshal(header, &u) // it reads what it can
	return u
}

func (u unreadable) view() master.Request {
	return (&ownerFramework{owner: u.Owner, id: u.Framework}).view()
}

func errSetAside(id string) error {
	return refuse(http.StatusConflict, "%s is set aside, because this master cannot read it; it goes on under the release that has stored it", id)
}

// noteUnreadable logs what a new Service cannot read.
func (s *Service) noteUnreadable(unknownKeys []string) {
	for _, id := range slices.Sorted(maps.Keys(s.setAside)) {
		u := s.setAside[id]
		s.cfg.Log.Warn("cannot read a stored run, so it is set aside unchanged; it goes on under the release that has stored it", "run", nameOf(id), "cause", u.cause)
		if u.RetryOf != 0 {
			s.retries[u.RetryOf] = id
		}
	}
	if len(unknownKeys) > 0 {
		s.cfg.Log.Warn("the store of runs has keys of another release; they stay unchanged", "count", len(unknownKeys), "first", unknownKeys[0])
	}
}

// isSetAside reports whether a task belongs to a run that is set aside.
func (s *Service) isSetAside(task msg.TaskID) bool {
	return len(s.setAside) > 0 && s.setAside[runOfTask(task)].cause != nil
}

// runOfTask returns the number of a task's run, or 0. In every release, the id of the run is the last word of that form in the task's id.
func runOfTask(task msg.TaskID) int {
	for _, word := range slices.Backward(strings.FieldsFunc(string(task), func(c rune) bool { return c == '-' || c == '.' })) {
		if IsID(word) {
			return parseID(word)
		}
	}
	return 0
}

// hasSetAside reports whether a run that is set aside may belong to a framework. Then the framework must not be removed.
func (s *Service) hasSetAside(id offer.FrameworkID) bool {
	for _, u := range s.setAside { // the order does not matter
		if u.Framework == id || u.Framework == "" {
			return true
		}
	}
	return false
}
