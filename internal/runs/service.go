package runs

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/runner"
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
	// Room returns an error if the store has no room for a new run of this size. It may be nil.
	Room      func(bytes int) error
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
	ended   []*run             // in the order of their ends
	lanes   []*lane
	usage   map[string]usage // by account
	closed  bool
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
		runs: map[int]*run{}, byKey: map[[2]string]*run{}, usage: map[string]usage{}}
	for _, key := range orphans {
		s.journal.put(key, nil)
	}
	for _, r := range all {
		s.add(r)
	}
	slices.SortStableFunc(s.ended, func(a, b *run) int { return a.EndedAt.Compare(b.EndedAt) })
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

// Tick opens sessions, follows changes of rights, and forgets old runs. Call it every second.
func (s *Service) Tick() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	for len(s.ended) > 0 && s.now().Sub(s.ended[0].EndedAt) >= keepEnded {
		s.forget(s.ended[0])
		s.ended[0], s.ended = nil, s.ended[1:]
	}
	for _, l := range s.lanes {
		if l.session != nil {
			l.checkRights()
		} else if !l.removed {
			l.open()
		}
	}
}

// Close ends all sessions. The commands go on.
func (s *Service) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, l := range s.lanes {
		l.close(false)
	}
}

func (s *Service) charge(o owner, n int, u usage) {
	if s.usage[o.account()] = s.usage[o.account()].plus(n, u); s.usage[o.account()] == (usage{}) {
		delete(s.usage, o.account())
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
		r.lane = &lane{owner: r.Owner, service: s, id: r.Framework, runs: map[int]*run{}}
		s.lanes = append(s.lanes, r.lane)
		s.charge(r.Owner, 1, usage{lanes: 1})
	}
	r.lane.runs[r.id], s.runs[r.id], s.byKey[[2]string{r.Owner.account(), r.Key}] = r, r, r
	r.charged = r.cost()
	s.charge(r.Owner, 1, r.charged)
	if !r.ended() {
		r.EndedAt = time.Time{} // the write of its last results was interrupted
	}
	s.settle(r)
}

// cost returns the usage of a run that has just been submitted.
func (r *run) cost() usage {
	const overhead = 2 << 10
	return usage{runs: 1, waiting: len(r.commands), bytes: overhead + len(encode(r.Spec)) + r.ListBytes + 4*len(r.commands)}
}

// settle updates the books after a change of a run.
func (s *Service) settle(r *run) {
	now := r.charged
	if now.waiting = r.waiting; r.halted() {
		now.waiting = 0
	}
	if r.ended() && now.runs > 0 {
		now.runs, r.live, r.numbers, s.ended = 0, nil, nil, append(s.ended, r)
		if r.EndedAt.IsZero() {
			r.EndedAt = s.now()
			r.storeHeader()
			s.cfg.Events.Info("run ended", "run", r.name(), "succeeded", r.succeeded, "failed", r.failed, "of", len(r.commands))
		}
	}
	s.charge(r.Owner, 1, now.plus(-1, r.charged))
	r.charged = now
}

// forget removes a run that has ended, and its lane with its last run.
func (s *Service) forget(r *run) {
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
	delete(s.runs, r.id)
	delete(s.byKey, [2]string{r.Owner.account(), r.Key})
	s.charge(r.Owner, -1, r.charged)
	if delete(r.lane.runs, r.id); len(r.lane.runs) == 0 {
		r.lane.close(true)
		s.lanes = slices.DeleteFunc(s.lanes, func(l *lane) bool { return l == r.lane })
		s.charge(r.Owner, -1, usage{lanes: 1})
	}
}

func (s *Service) allow(r master.Request) error {
	if s.cfg.Authorize == nil {
		return nil
	}
	return s.cfg.Authorize(r)
}

// mayRun returns an error if an owner may start no commands now.
func (s *Service) mayRun(o owner) error {
	if s.cfg.Known != nil && !s.cfg.Known(o.Principal) {
		return fmt.Errorf("%q has no credential of this master", o.Principal)
	}
	if err := s.allow(master.Request{Action: master.RegisterFramework, Principal: o.Principal, Role: o.Role}); err != nil {
		return fmt.Errorf("%q may not use role %q: %w", o.Principal, o.Role, err)
	}
	if err := s.allow(master.Request{Action: master.RunTask, Principal: o.Principal, Role: o.Role, User: o.User}); err != nil {
		return fmt.Errorf("%q may not run commands as user %q: %w", o.Principal, o.User, err)
	}
	return nil
}

func refuse(code int, format string, args ...any) error {
	return &mesosv1.StatusError{Code: code, Text: fmt.Sprintf(format, args...)}
}

// accept stores a new run, unless the key shows that this was done before.
func (s *Service) accept(o owner, key string, stored spec, spec *runner.Spec, list string) (Receipt, error) {
	if r := s.byKey[[2]string{o.account(), key}]; r != nil {
		return Receipt{r.name(), s.cfg.Temporary}, nil
	}
	if err := s.mayRun(o); err != nil {
		return Receipt{}, refuse(http.StatusForbidden, "%v", err)
	}
	r := newRun(header{Owner: o, Key: key, Spec: stored, ListBytes: len(list), Submitted: s.now()}, spec)
	for _, l := range s.lanes {
		if l.owner == o && !l.removed {
			r.Framework = l.id
		}
	}
	cost := r.cost()
	if r.Framework == "" {
		r.Framework, cost.lanes = newLaneID(r.header), 1
	}
	if err := s.checkRoom(o, cost); err != nil {
		return Receipt{}, err
	}
	r.id = s.next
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
func (s *Service) checkRoom(o owner, cost usage) error {
	const tooMany = http.StatusTooManyRequests
	has := s.usage[o.account()]
	switch u := has.plus(1, cost); {
	case u.runs > s.limits.runs:
		return refuse(tooMany, "you have %d runs that have not ended, which is the limit; wait, kill some, or use --array", has.runs)
	case u.waiting > s.limits.waiting:
		return refuse(tooMany, "%d of your commands wait, and the limit is %d; wait, or kill some runs", has.waiting, s.limits.waiting)
	case u.bytes > s.limits.bytes:
		return refuse(tooMany, "your runs of the last week take %d MiB, and the limit is %d MiB; wait until older ones are forgotten", has.bytes>>20, s.limits.bytes>>20)
	case u.lanes > s.limits.lanes:
		return refuse(tooMany, "your runs of the last week have %d pairs of role and user, which is the limit; use one of them", has.lanes)
	}
	if s.cfg.Room != nil {
		if err := s.cfg.Room(cost.bytes); err != nil {
			return refuse(http.StatusInsufficientStorage, "%v", err)
		}
	}
	return nil
}

func (s *Service) sortedRuns() []*run {
	return slices.SortedFunc(maps.Values(s.runs), func(a, b *run) int { return cmp.Compare(a.id, b.id) })
}
