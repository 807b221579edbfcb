package runs

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// keepEnded is how long a run is remembered after its end. Agents keep its output as long, by default.
const keepEnded = 7 * 24 * time.Hour

// usage is what the runs of one user take.
type usage struct {
	runs    int // that have not ended
	waiting int // commands
	bytes   int // roughly, also of runs that have ended
	lanes   int
}

// defaultLimits are the limits of each user.
var defaultLimits = usage{runs: 20_000, waiting: 2_000_000, bytes: 512 << 20, lanes: 100}

func (u usage) plus(n int, v usage) usage {
	return usage{u.runs + n*v.runs, u.waiting + n*v.waiting, u.bytes + n*v.bytes, u.lanes + n*v.lanes}
}

// account names whose limits a run counts for. Without credentials, the Unix user is all that is known.
func (o owner) account() string { return cmp.Or(o.Principal, "user "+o.User) }

// Config connects a Service to its surroundings. It calls these functions under its lock, so they must not call it, and must not block.
type Config struct {
	Now func() offer.Time
	// Open starts the session of a scheduler.
	Open func(framework.SchedulerConfig, framework.Scheduler) (framework.HostDriver, error)
	// Ask reads from the master with the rights of a principal, and calls answer later. The result is nil after an error.
	Ask func(principal string, call msg.OperatorCall, answer func(master.Result))
	// Wake says that Service.Write has work.
	Wake func()
	// Authorize is the master's, and Known reports whether a principal has a credential. nil: everybody may do everything.
	Authorize func(master.Request) error
	Known     func(principal string) bool
	// Full reports whether the store has no room for a new run of this size. It may be nil.
	Full      func(bytes int) bool
	Temporary bool // the store ends with the process
	// Log gets faults, and Events the beginning and the end of each run. They may be nil.
	Log, Events *slog.Logger
}

// Service has the runs during one lead. Any goroutine may call it. If a write fails, close it, and make a new one from the store.
type Service struct {
	cfg    Config
	limits usage

	mu      sync.Mutex
	journal journal
	next    int
	runs    map[int]*run
	byKey   map[[2]string]*run // by account and key
	lanes   []*lane
	closed  chan struct{}
}

// NewService reads the content of a store. Commit to the store once before you call Tick, so that no earlier leader can write any more.
func NewService(cfg Config, data map[string][]byte) (*Service, error) {
	all, next, orphans, err := readRuns(data)
	if err != nil {
		return nil, err
	}
	discard := slog.New(slog.DiscardHandler)
	cfg.Log, cfg.Events = cmp.Or(cfg.Log, discard), cmp.Or(cfg.Events, discard)
	s := &Service{cfg: cfg, limits: defaultLimits, journal: journal{changes: map[string]func() []byte{}, wake: cfg.Wake}, next: next,
		runs: map[int]*run{}, byKey: map[[2]string]*run{}, closed: make(chan struct{})}
	for _, key := range orphans {
		s.journal.put(key, nil)
	}
	for _, r := range all {
		s.add(r)
	}
	return s, nil
}

func (s *Service) now() time.Time { return time.Unix(0, int64(s.cfg.Now())).UTC() }

// Write begins a write of all changes so far. Make the commits in their order, and then call done. done is nil if there is nothing to do.
func (s *Service) Write() (commits [][]registry.Op, done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.journal.writing || len(s.journal.changes) == 0 {
		return nil, nil
	}
	commits, actions := s.journal.take()
	s.journal.writing = true
	return commits, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.journal.writing = false; len(s.journal.changes) == 0 { // later actions have only waited for this write
			actions, s.journal.actions = append(actions, s.journal.actions...), nil
		}
		for _, f := range actions {
			f()
		}
	}
}

// Tick opens sessions, follows changes of rights, and forgets old runs. Call it every second, until Close.
func (s *Service) Tick() {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := s.now().Add(-keepEnded)
	for _, l := range s.lanes {
		l.runs = slices.DeleteFunc(l.runs, func(r *run) bool { return s.forgetIfOlder(r, oldest) })
		switch {
		case len(l.runs) == 0:
			l.close(true)
		case l.session != nil:
			l.checkRights()
		case !l.removed:
			l.open()
		}
	}
	s.lanes = slices.DeleteFunc(s.lanes, func(l *lane) bool { return len(l.runs) == 0 })
}

// Close ends all sessions. The commands go on.
func (s *Service) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.closed)
	for _, l := range s.lanes {
		l.close(false)
	}
}

// lane returns the lane with an id, or nil.
func (s *Service) lane(id offer.FrameworkID) *lane {
	if i := slices.IndexFunc(s.lanes, func(l *lane) bool { return l.id == id }); i >= 0 {
		return s.lanes[i]
	}
	return nil
}

// add enters a run into the books.
func (s *Service) add(r *run) {
	if r.lane = s.lane(r.Framework); r.lane == nil {
		r.lane = &lane{owner: r.Owner, service: s, id: r.Framework, used: usage{lanes: 1}}
		s.lanes = append(s.lanes, r.lane)
	}
	r.lane.runs, s.runs[r.id], s.byKey[[2]string{r.Owner.account(), r.Key}] = append(r.lane.runs, r), r, r
	if !r.ended() {
		r.EndedAt = time.Time{} // the write of its last results was interrupted
	}
	r.settle()
}

// forgetIfOlder removes a run that has ended before a time, except from its lane. It reports whether it has.
func (s *Service) forgetIfOlder(r *run, oldest time.Time) bool {
	if !r.ended() || r.EndedAt.After(oldest) {
		return false
	}
	s.journal.put(headerKey(r.id), nil)
	for n := 1; n < len(r.fates); n++ {
		s.journal.put(partKey("fate", r.id, n), nil)
	}
	for n := 0; n*partSize < r.ListBytes; n++ {
		s.journal.put(partKey("list", r.id, n), nil)
	}
	for n := 0; n*chunkSize < len(r.commands); n++ {
		s.journal.put(partKey("state", r.id, n), nil)
	}
	r.lane.used = r.lane.used.plus(-1, r.charged)
	delete(s.runs, r.id)
	delete(s.byKey, [2]string{r.Owner.account(), r.Key})
	return true
}

func (s *Service) may(principal string, q master.Request) error {
	if q.Principal = principal; s.cfg.Authorize == nil {
		return nil
	}
	return s.cfg.Authorize(q)
}

// mayRun returns an error if an owner may start no commands now.
func (s *Service) mayRun(o owner) error {
	if s.cfg.Known != nil && !s.cfg.Known(o.Principal) {
		return fmt.Errorf("%q has no credential of this master", o.Principal)
	}
	if err := s.may(o.Principal, master.Request{Action: master.RegisterFramework, Role: o.Role}); err != nil {
		return fmt.Errorf("%q may not use role %q: %w", o.Principal, o.Role, err)
	}
	if err := s.may(o.Principal, master.Request{Action: master.RunTask, Role: o.Role, User: o.User}); err != nil {
		return fmt.Errorf("%q may not run commands as user %q: %w", o.Principal, o.User, err)
	}
	return nil
}

func refuse(code int, format string, args ...any) error {
	return &mesosv1.StatusError{Code: code, Text: fmt.Sprintf(format, args...)}
}

// accept stores a new run, unless the key shows that this was done before.
func (s *Service) accept(o owner, key string, spec spec, list string) (Receipt, error) {
	if r := s.byKey[[2]string{o.account(), key}]; r != nil {
		return Receipt{r.name(), s.cfg.Temporary}, nil
	}
	if err := s.mayRun(o); err != nil {
		return Receipt{}, refuse(http.StatusForbidden, "%v", err)
	}
	r := newRun(s.next, header{Owner: o, Key: key, Spec: spec, ListBytes: len(list), Submitted: s.now()})
	r.Framework = newLaneID(r.header)
	for _, l := range s.lanes { // the last one counts: a new Service does not know yet that earlier ones were removed
		if l.owner == o && !l.removed {
			r.Framework = l.id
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
	if l := r.lane; l.session != nil {
		r.start(l.session.scheduler)
	} else {
		l.open()
	}
	return Receipt{r.name(), s.cfg.Temporary}, nil
}

// checkRoom returns an error if a new run would exceed a limit.
func (s *Service) checkRoom(r *run) error {
	var has usage
	for _, l := range s.lanes {
		if l.account() == r.Owner.account() {
			has = has.plus(1, l.used)
		}
	}
	switch tooMany := http.StatusTooManyRequests; {
	case has.runs >= s.limits.runs:
		return refuse(tooMany, "you have %d runs that have not ended, which is the limit; wait, kill some, or use --array", has.runs)
	case has.waiting+r.waiting > s.limits.waiting:
		return refuse(tooMany, "%d of your commands wait, and the limit is %d; wait, or kill some runs", has.waiting, s.limits.waiting)
	case has.bytes+r.bytes > s.limits.bytes:
		return refuse(tooMany, "your runs of the last week take %d MiB, and the limit is %d MiB; wait until older ones are forgotten", has.bytes>>20, s.limits.bytes>>20)
	case has.lanes >= s.limits.lanes && s.lane(r.Framework) == nil:
		return refuse(tooMany, "your runs of the last week have %d pairs of role and user, which is the limit; use one of them", has.lanes)
	case s.cfg.Full != nil && s.cfg.Full(r.bytes):
		return refuse(http.StatusInsufficientStorage, "the master's disk is full, so the run was not stored; accepted runs go on")
	}
	return nil
}
