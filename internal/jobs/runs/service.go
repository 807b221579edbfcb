package runs

import (
	"cmp"
	"fmt"
	"log/slog"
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
	runs       int // that have not ended
	waiting    int // commands
	bytes      int // roughly, also of runs that have ended
	frameworks int
}

// defaultLimits are the limits of each user.
var defaultLimits = usage{runs: 20_000, waiting: 2_000_000, bytes: 512 << 20, frameworks: 100}

func (u usage) plus(n int, v usage) usage {
	return usage{u.runs + n*v.runs, u.waiting + n*v.waiting, u.bytes + n*v.bytes, u.frameworks + n*v.frameworks}
}

// account names whose limits a run counts for. Without credentials, the Unix user is all that is known.
func (o owner) account() string { return cmp.Or(o.Principal, "user "+o.User) }

// Config connects a Service to its surroundings. It calls these functions under its lock, so they must not call it, and must not block.
type Config struct {
	Now func() offer.Time
	// Entropy must differ for each Service. The ids of tasks derive from it.
	Entropy string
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
	Full       func(bytes int) bool
	MaxBytes   int        // limits the size of all runs together; 0: no limit
	Temporary  bool       // the store ends with the process
	TimeLimits TimeLimits // for new runs, except services
	Lends      bool       // the master has offer.Rules.Lend
	// Log gets faults, and Events the beginning and the end of each run. They may be nil.
	Log, Events *slog.Logger
}

// Service has the runs during one lead. Any goroutine may call it. If a write fails, close it, and make a new one from the store.
type Service struct {
	cfg       Config
	limits    usage
	maxQueued int // see limitQueue

	mu            sync.Mutex
	journal       journal
	next          int
	runs          map[int]*run
	byKey         map[[2]string]*run // by account and key
	retries       map[int]int        // the id of the retry of a run
	setAside      map[int]unreadable
	setAsideBytes int
	frameworks    []*ownerFramework
	sessions      int // opened so far
	closed        chan struct{}
}

// NewService reads the content of a store. Commit to the store once before you call Tick, so that no earlier leader can write any more.
func NewService(cfg Config, data map[string][]byte) (*Service, error) {
	c, err := readContent(data)
	if err != nil {
		return nil, err
	}
	discard := slog.New(slog.DiscardHandler)
	cfg.Log, cfg.Events = cmp.Or(cfg.Log, discard), cmp.Or(cfg.Events, discard)
	s := &Service{cfg: cfg, limits: defaultLimits, maxQueued: 20_000,
		journal: journal{changes: map[string]func() []byte{}, wake: cfg.Wake}, next: c.next,
		runs: map[int]*run{}, byKey: map[[2]string]*run{}, retries: map[int]int{}, setAside: c.setAside, setAsideBytes: c.setAsideBytes,
		closed: make(chan struct{})}
	for _, key := range c.orphans {
		s.journal.put(key, nil)
	}
	s.noteUnreadable(c.unknown)
	for _, r := range c.runs {
		s.add(r)
		r.failOversized()
		r.undoUnsentLaunches()
	}
	s.loadPeaks(data)
	s.loadNodes(data)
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
		s.journal.writing = false
		if len(s.journal.changes) == 0 { // later actions have only waited for this write
			actions, s.journal.actions = append(actions, s.journal.actions...), nil
		}
		for _, f := range actions {
			f()
		}
	}
}

// Tick opens sessions, follows changes of rights and of agents' ids, and forgets old runs. Call it every second, until Close.
func (s *Service) Tick() {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := s.now().Add(-keepEnded)
	for _, fw := range s.frameworks {
		fw.runs = slices.DeleteFunc(fw.runs, func(r *run) bool { return s.forgetIfOlder(r, oldest) })
		switch {
		case len(fw.runs) == 0:
			fw.close(!s.hasSetAside(fw.id))
		case fw.session != nil:
			fw.checkRights()
			fw.session.checkHomes()
			if fw.session.scheduler.Crowded {
				fw.limitQueue()
			}
		case !fw.removed:
			fw.open()
		}
	}
	s.frameworks = slices.DeleteFunc(s.frameworks, func(fw *ownerFramework) bool { return len(fw.runs) == 0 })
}

// Close ends all sessions. The commands go on.
func (s *Service) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.closed)
	for _, fw := range s.frameworks {
		fw.close(false)
	}
}

// framework returns the framework with an id, or nil.
func (s *Service) framework(id offer.FrameworkID) *ownerFramework {
	if i := slices.IndexFunc(s.frameworks, func(fw *ownerFramework) bool { return fw.id == id }); i >= 0 {
		return s.frameworks[i]
	}
	return nil
}

// add enters a run into the books.
func (s *Service) add(r *run) {
	if r.framework = s.framework(r.Framework); r.framework == nil {
		r.framework = &ownerFramework{owner: r.Owner, service: s, id: r.Framework, used: usage{frameworks: 1}}
		s.frameworks = append(s.frameworks, r.framework)
	}
	r.framework.runs, s.runs[r.id], s.byKey[[2]string{r.Owner.account(), r.Key}] = append(r.framework.runs, r), r, r
	r.place, r.framework.added = r.framework.added, r.framework.added+1
	if r.RetryOf != 0 {
		s.retries[r.RetryOf] = r.id
	}
	if !r.ended() {
		r.EndedAt = time.Time{} // the write of its last results was interrupted
		s.watch(r)
	} else {
		r.final = true
	}
	r.settle()
}

// forgetIfOlder removes a run that has ended before a time, except from its framework. It reports whether it has.
func (s *Service) forgetIfOlder(r *run, oldest time.Time) bool {
	if !r.ended() || r.EndedAt.After(oldest) {
		return false
	}
	if r.dependents != nil {
		s.storeVerdicts(r)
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
	for n := 0; n*chunkSize < len(r.members); n++ {
		s.journal.put(partKey("member", r.id, n), nil)
	}
	r.framework.used = r.framework.used.plus(-1, r.charged)
	s.removePeak(r)
	s.removeNodes(r)
	delete(s.runs, r.id)
	delete(s.retries, r.RetryOf)
	delete(s.byKey, [2]string{r.Owner.account(), r.Key})
	return true
}

// used returns what the runs of all users take.
func (s *Service) used() usage {
	all := usage{bytes: s.setAsideBytes}
	for _, fw := range s.frameworks {
		all = all.plus(1, fw.used)
	}
	return all
}

func (s *Service) may(principal string, q master.Request) error {
	q.Principal = principal
	if s.cfg.Authorize == nil {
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

// refusalText returns the text of an error of refuse, without its code.
func refusalText(err error) string { return err.(*mesosv1.StatusError).Text }
