package runs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/resource"
)

// Options are the settings that only a submitted run has. They are stored as they are, and a retry copies them. An older master cannot
// read a new field, so leave it out of the JSON while it is unused. To add a flag:
//
//  1. Add a field, with omitempty: to runner.Spec if run has the flag too, and else to Options. Both are stored whole, and retry
//     copies them. An older master refuses a new run with the field, and sets a stored one aside.
//  2. Declare the flag in runspec.Flags, or in optionFlags of internal/command/client. Check its value in Spec.Check or
//     Options.Check, because the master calls these, too.
//  3. If it describes the work, list it in scriptFlags. If ps and the page should show it, add it to flaggedRow and to runs.js.
//  4. Set the field in the tests of options_test.go. They fail until you do.
type Options struct {
	Priority int  `json:"priority,omitempty"` // among the runs of its owner
	Restart  bool `json:"restart,omitempty"`  // its commands start again whenever they end
	Retries  int  `json:"retries,omitempty"`  // how often a command that fails waits again
}

// Check returns an error if the options are invalid, or do not go with a spec.
func (o Options) Check(s *runner.Spec) error {
	switch {
	case o.Priority < -MaxPriority || o.Priority > MaxPriority:
		return fmt.Errorf("--priority %d: want a number from -%d to %[2]d", o.Priority, MaxPriority)
	case o.Retries < 0 || o.Retries > MaxRetries:
		return fmt.Errorf("--retries %d: want a number from 0 to %d", o.Retries, MaxRetries)
	case o.Restart && o.Retries > 0:
		return errors.New("--restart and --retries exclude each other; --max-fails limits the failures of a service")
	case o.Restart:
		return checkService(s)
	}
	return nil
}

// After has the ids of the runs that a new run waits for.
type After struct {
	Success []string `json:"after,omitempty"`
	End     []string `json:"after_end,omitempty"`
}

// Changes replace settings of a run in its retry.
type Changes struct {
	Needs map[string]string `json:"needs,omitempty"`   // amounts by name; 0 removes the need
	Time  time.Duration     `json:"time_ns,omitempty"` // 0: unchanged
}

// submit stores a new run, unless its key shows that this was done before. Its spec has passed check.
func (s *Service) submit(principal string, q submission, list string) (Receipt, error) {
	h := header{Owner: owner{Principal: principal, User: q.User, Role: q.Spec.Role}, Key: q.Key, Spec: q.Spec, Options: q.Options}
	if r := s.byKey[[2]string{h.Owner.account(), h.Key}]; r != nil {
		return s.receipt(r), nil
	}
	err := h.Options.Check(&h.Spec.Spec)
	if err != nil {
		return Receipt{}, refuse(http.StatusBadRequest, "%v", err)
	}
	if h.dependencies, err = s.dependenciesOn(principal, q.After); err != nil {
		return Receipt{}, err
	}
	return s.accept(h, list)
}

func (s *Service) receipt(r *run) Receipt { return Receipt{r.name(), s.cfg.Temporary} }

// listNeeded is the result of retry if the list of the run is only in the store. Call retry again with that list.
type listNeeded struct{ id, size int }

// retry submits the commands of a run that did not succeed. Its result is a Receipt, or listNeeded.
func (s *Service) retry(principal, id string, q submission, list string) (any, error) {
	r, account := s.runs[parseID(id)], owner{Principal: principal, User: q.User}.account()
	if earlier := s.byKey[[2]string{account, q.Key}]; earlier != nil {
		return s.receipt(earlier), nil
	}
	if r == nil || r.Owner.account() != account || r.Owner.Principal != principal {
		_, err := s.find(principal, id, (*ownerFramework).view)
		return nil, cmp.Or(err, refuse(http.StatusForbidden, "only the user who has submitted %s may retry it", id))
	}
	switch {
	case !r.ended():
		return nil, refuse(http.StatusConflict, "%s has not ended; use proffer wait or proffer kill first", id)
	case r.succeeded == len(r.commands):
		return nil, refuse(http.StatusConflict, "all commands of %s have succeeded, so there is nothing to retry", id)
	case s.retries[r.id] != 0:
		return nil, refuse(http.StatusConflict, "%s was retried already, as %s; wait for that run, or retry it", id, nameOf(s.retries[r.id]))
	case r.titles != nil && list == "":
		return listNeeded{r.id, r.ListBytes}, nil
	}
	h := header{Owner: r.Owner, Key: q.Key, Spec: r.Spec, RetryOf: r.id, Options: r.Options}
	var err error
	if h.dependencies, err = s.dependenciesOfRetry(r); err != nil {
		return nil, err
	}
	if err = h.Spec.complete(list); err == nil {
		list = listOf(h.Spec.Many, func(position int) bool { return r.fate(position).State != Succeeded })
		err = cmp.Or(q.Changes.apply(&h.Spec), h.Spec.check(list))
	}
	if err != nil {
		return nil, refuse(http.StatusBadRequest, "the retry of %s is invalid: %v", id, err)
	}
	return s.accept(h, list)
}

func (c Changes) apply(s *spec) error {
	s.Time = cmp.Or(c.Time, s.Time)
	for _, name := range slices.Sorted(maps.Keys(c.Needs)) {
		if name != "cpus" && name != "mem" && name != "gpus" {
			return fmt.Errorf("it can change cpus, mem and gpus, but not %.80q", name)
		}
		n, notANumber := resource.ParseScalar(c.Needs[name])
		amount, err := resource.New(resource.Resource{Name: name, Kind: resource.KindScalar, Scalar: n})
		if err = cmp.Or(notANumber, err); err != nil {
			return err
		}
		s.Needs = s.Needs.Filter(func(r resource.Resource) bool { return r.Name != name }).Add(amount)
	}
	return nil
}

// accept stores a new run, if its owner has the rights and the room for it.
func (s *Service) accept(h header, list string) (Receipt, error) {
	h.Spec.Preemptible = h.Spec.Preemptible && s.cfg.Lends // else it is an ordinary run, which an older master can read
	h.Owner.Preemptible = h.Spec.Preemptible
	o := h.Owner
	if err := s.mayRun(o); err != nil {
		return Receipt{}, refuse(http.StatusForbidden, "%v", err)
	}
	if !h.Restart {
		if err := s.cfg.TimeLimits.Apply(&h.Spec.Spec); err != nil {
			return Receipt{}, refuse(http.StatusBadRequest, "%v", err)
		}
	}
	h.ListBytes, h.Submitted = len(list), s.now()
	r := newRun(s.next, h)
	r.Framework = newFrameworkID(r.header)
	for _, fw := range s.frameworks { // the last one counts: a new Service does not know yet that earlier ones were removed
		if fw.owner == o && !fw.removed {
			r.Framework = fw.id
		}
	}
	if err := s.checkRoom(r); err != nil {
		return Receipt{}, err
	}
	s.next++
	s.journal.put(keyNext, func() []byte { return encode(s.next) })
	for n := 0; n*partSize < len(list); n++ {
		s.journal.put(partKey("list", r.id, n), func() []byte { return []byte(list[n*partSize : min((n+1)*partSize, len(list))]) })
	}
	s.add(r)
	r.storeHeader()
	s.cfg.Events.Info("run submitted", "run", r.name(), "principal", o.Principal, "user", o.User, "role", o.Role, "commands", len(r.commands))
	if fw := r.framework; fw.session != nil {
		fw.start(r)
	} else {
		fw.open()
	}
	return s.receipt(r), nil
}

// checkRoom returns an error if a new run would exceed a limit.
func (s *Service) checkRoom(r *run) error {
	has, all := usage{}, s.used()
	for _, fw := range s.frameworks {
		if fw.account() == r.Owner.account() {
			has = has.plus(1, fw.used)
		}
	}
	switch tooMany := http.StatusTooManyRequests; {
	case has.runs >= s.limits.runs:
		return refuse(tooMany, "you have %d runs that have not ended, which is the limit; wait, kill some, or use --array", has.runs)
	case has.waiting+r.waiting > s.limits.waiting:
		return refuse(tooMany, "%d of your commands wait, and the limit is %d; wait, or kill some runs", has.waiting, s.limits.waiting)
	case has.bytes+r.bytes > s.limits.bytes:
		return refuse(tooMany, "your runs of the last week take %d MiB, and the limit is %d MiB; wait until older ones are forgotten",
			has.bytes>>20, s.limits.bytes>>20)
	case has.frameworks >= s.limits.frameworks && s.framework(r.Framework) == nil:
		return refuse(tooMany, "your runs of the last week have %d pairs of role and user, which is the limit; use one of them", has.frameworks)
	case s.cfg.MaxBytes > 0 && all.bytes+r.bytes > s.cfg.MaxBytes:
		return refuse(http.StatusInsufficientStorage,
			"the runs of all users take %d MiB, and the limit is %d MiB; use a shorter list, or wait until older runs are forgotten",
			all.bytes>>20, s.cfg.MaxBytes>>20)
	case s.cfg.Full != nil && s.cfg.Full(r.bytes):
		return refuse(http.StatusInsufficientStorage, "the master's disk is full, so the run was not stored; accepted runs go on")
	}
	return nil
}
