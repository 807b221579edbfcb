package runs

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// This file has what users ask of a Service. Call these methods through serve.

const (
	maxDescribed    = 50   // failures in a Report
	maxPage         = 1000 // commands in a Page
	maxCommandBytes = 4 << 10
)

// submission is the request for a new run: a line of JSON, and then the list. For a retry it has no Spec and no list.
type submission struct {
	Key  string `json:"key"`
	User string `json:"user"`
	Spec spec   `json:"spec,omitzero"`
	list string
}

// Receipt says that a run is stored.
type Receipt struct {
	ID        string `json:"id"`
	Temporary bool   `json:"temporary,omitempty"` // it ends with the master's process
}

// Counts has the commands of a run by their states.
type Counts struct {
	Waiting   int `json:"waiting"`
	Running   int `json:"running"`
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
	Skipped   int `json:"skipped"` // they never start, because of a kill or of too many failures
}

// Row describes a run.
type Row struct {
	ID        string             `json:"id"`
	Name      string             `json:"name"`
	State     State              `json:"state"`
	User      string             `json:"user"`
	Role      role.Name          `json:"role"`
	Framework offer.FrameworkID  `json:"framework"`
	Needs     map[string]float64 `json:"needs"`             // of each command
	Command   string             `json:"command,omitempty"` // only for those who may read the output
	Submitted time.Time          `json:"submitted"`
	Commands  Counts             `json:"commands"`
}

// Report says how a run is doing.
type Report struct {
	Row
	Status int      `json:"status"`           // the exit status, after its end
	Lines  []string `json:"lines"`            // its failures and its summary, as proffer run prints them
	Reason string   `json:"reason,omitempty"` // why commands wait, if the request has asked for that
	Never  bool     `json:"never,omitempty"`  // they cannot start unless the cluster changes

	spec *runner.Spec // if only the master can tell the reason
}

// Command is a command of a run, for a reader of its output.
type Command struct {
	Fate
	Index int        `json:"index"`
	Task  msg.TaskID `json:"task,omitempty"` // "": it has no task
}

// Page has some commands of a run, in the order of their indexes.
type Page struct {
	Framework offer.FrameworkID `json:"framework"`
	Many      bool              `json:"many"`
	Commands  []Command         `json:"commands"`
	Next      int               `json:"next"` // the position at which the next page begins; 0: there is none
}

// serve calls request under the lock. It calls answer, which must not block, when all that the result shows is stored.
func (s *Service) serve(request func() (any, error), answer func(any, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		answer(nil, errNotReady)
		return
	}
	result, err := request()
	s.journal.after(func() { answer(result, err) })
}

var errNotReady = refuse(http.StatusServiceUnavailable, "the master cannot use its stored runs at the moment; its log says why")

// The questions for Config.Authorize about a run.
func (r *run) view() master.Request {
	return master.Request{Action: master.View, Framework: r.Framework, User: r.Owner.User, Call: msg.GetFrameworks{}}
}

func (r *run) read() master.Request {
	return master.Request{Action: master.AccessSandbox, Framework: r.Framework, User: r.Owner.User}
}

func (r *run) teardown() master.Request {
	return master.Request{Action: master.TeardownFramework, Framework: r.Framework, Owner: r.Owner.Principal, Call: msg.TeardownFramework{Framework: r.Framework}}
}

func (s *Service) may(principal string, q master.Request) error {
	q.Principal = principal
	return s.allow(q)
}

// find returns a run, if a principal has a right for it. It does not tell a run that the principal may not see from one that does not exist.
func (s *Service) find(principal, id string, right func(*run) master.Request) (*run, error) {
	if r := s.runs[parseID(id)]; r != nil {
		err := s.may(principal, right(r))
		if err == nil {
			return r, nil
		}
		if s.may(principal, r.view()) == nil {
			return nil, refuse(http.StatusForbidden, "%v", err)
		}
	}
	return nil, refuse(http.StatusGone, "no run that you may see has the id %.80q; a run is forgotten a week after its end", id)
}

// retry submits the commands of a run that did not succeed.
func (s *Service) retry(principal, id string, q submission) (Receipt, error) {
	r := s.runs[parseID(id)]
	if r == nil || r.Owner.account() != (owner{Principal: principal, User: q.User}).account() || r.Owner.Principal != principal {
		_, err := s.find(principal, id, (*run).view)
		return Receipt{}, cmp.Or(err, refuse(http.StatusForbidden, "only the user who has submitted %s may retry it", id))
	}
	switch {
	case !r.ended():
		return Receipt{}, refuse(http.StatusConflict, "%s has not ended; use proffer wait or proffer kill first", id)
	case r.succeeded == len(r.commands):
		return Receipt{}, refuse(http.StatusConflict, "all commands of %s have succeeded, so there is nothing to retry", id)
	}
	list := listOf(r.spec.Many, func(position int) bool { return r.fate(position).State != Succeeded })
	spec, err := r.Spec.read(list)
	if err != nil {
		return Receipt{}, err
	}
	return s.accept(r.Owner, q.Key, r.Spec, spec, list)
}

// kill ends a run, or its command with an index. It reports whether there was something to end.
func (s *Service) kill(principal, id string, index *int) (bool, error) {
	r, err := s.find(principal, id, (*run).teardown)
	if err != nil {
		return false, err
	}
	if index == nil {
		if r.ended() {
			return false, nil
		}
		r.kill(killedBy(principal))
		return true, nil
	}
	position, err := r.position(*index)
	if err != nil {
		return false, err
	}
	if state := r.fate(position).State; state.Ended() || state == Waiting && r.halted() {
		return false, nil
	}
	r.killOne(position)
	return true, nil
}

func killedBy(principal string) string {
	return strings.TrimSuffix("it was killed by "+principal, " by ")
}

// killLane ends all runs of a framework. It reports whether that is a lane.
func (s *Service) killLane(principal string, id offer.FrameworkID) (known bool, err error) {
	l := s.lane(id)
	if l == nil {
		return false, nil
	}
	all := l.sortedRuns()
	if err := s.may(principal, all[0].teardown()); err != nil {
		return true, fmt.Errorf("%w: %w", master.ErrUnauthorized, err)
	}
	for _, r := range slices.Backward(all) { // so that no later run takes the place of an earlier one in the queue
		if !r.ended() {
			r.kill(killedBy(principal))
		}
	}
	return true, nil
}

func (r *run) position(index int) (int, error) {
	position, exists := r.spec.Many.Position(index)
	if !exists {
		return 0, refuse(http.StatusBadRequest, "%s has no command with the index %d", r.name(), index)
	}
	return position, nil
}

// list returns the runs that a principal may see, oldest first. name may be "".
func (s *Service) list(principal, name string, withEnded bool) []Row {
	rows, rights := []Row{}, map[*lane][2]bool{}
	for _, r := range s.sortedRuns() {
		if r.ended() && !withEnded || name != "" && name != r.spec.Name && name != r.name() {
			continue
		}
		may, known := rights[r.lane]
		if !known {
			may = [2]bool{s.may(principal, r.view()) == nil, s.may(principal, r.read()) == nil}
			rights[r.lane] = may
		}
		if may[0] {
			rows = append(rows, r.row(may[1]))
		}
	}
	return rows
}

func (r *run) row(mayRead bool) Row {
	row := Row{ID: r.name(), Name: r.spec.Name, User: r.Owner.User, Role: r.Owner.Role, Framework: r.Framework, Needs: map[string]float64{},
		Submitted: r.Submitted, Commands: Counts{Waiting: r.waiting, Running: r.launched, Succeeded: r.succeeded, Failed: r.failed}}
	for name, amount := range r.spec.Needs.Quantities().All() {
		row.Needs[name] = amount.Float()
	}
	if mayRead {
		row.Command = msg.CutText(strings.Join(r.spec.Command, " "), maxCommandBytes)
	}
	if r.halted() {
		row.Commands.Waiting, row.Commands.Skipped = 0, r.waiting
	}
	switch {
	case r.launched > 0:
		row.State = Running
	case !r.ended():
		row.State = Waiting
	case r.succeeded == len(r.commands):
		row.State = Succeeded
	case r.Killed != "":
		row.State = Killed
	default:
		row.State = Failed
	}
	return row
}

// report describes a run. Unless detailed is set, it has lines only after the end.
func (s *Service) report(principal, id string, detailed bool) (Report, error) {
	r, err := s.find(principal, id, (*run).view)
	if err != nil {
		return Report{}, err
	}
	mayRead := s.may(principal, r.read()) == nil
	out := Report{Row: r.row(mayRead)}
	if out.State.Ended() && out.State != Succeeded {
		if out.Status = 1; r.spec.Many == nil {
			out.Status = cmp.Or(r.fate(0).Status, 1)
		}
	}
	if detailed || r.ended() {
		out.Lines = r.lines(mayRead)
	}
	switch l := r.lane; {
	case !detailed || out.Commands.Waiting == 0:
	case l.forbidden != nil:
		out.Reason = l.forbidden.Error() + ". The run goes on if that changes"
	case l.refusal != "":
		out.Reason = "the master refuses its framework: " + l.refusal
	case r.spec.AtOnce > 0 && r.launched >= r.spec.AtOnce:
		out.Reason = fmt.Sprintf("it is at its limit of --at-once %d", r.spec.AtOnce)
	default:
		out.spec = r.spec
	}
	return out, nil
}

// lines describes the failures of a run, and sums it up. Items and causes may show parts of a command line.
func (r *run) lines(mayRead bool) (lines []string) {
	var failed, open []int
	for position, n := range r.commands {
		f, index := &r.fates[n], r.spec.Many.Index(position)
		if f.State == Launched || f.State == Running {
			open = append(open, index)
		}
		if f.State != Failed {
			continue
		}
		if failed = append(failed, index); len(failed) > maxDescribed {
			continue
		}
		title, text := r.spec.Title(position), f.Text
		if !mayRead && r.spec.Many != nil {
			title = fmt.Sprint("Command ", index)
		}
		if !mayRead || text == "" {
			text = fmt.Sprint("it failed with status ", f.Status)
		}
		if f.Host != "" {
			title += " on " + f.Host
		}
		lines = append(lines, title+": "+text)
	}
	switch f := r.fate(0); {
	case r.spec.Many != nil:
		lines = append(lines, r.spec.Summary(r.succeeded, failed, open))
	case f.State == Succeeded:
		lines = append(lines, "The command succeeded on "+f.Host)
	case len(open) > 0:
		lines = append(lines, "The command runs on "+f.Host)
	}
	if r.Killed != "" {
		lines = slices.Insert(lines, 0, r.name()+": "+r.Killed)
	}
	return lines
}

// page returns the command with an index, or else the commands from a position on. Those that wait are left out unless withWaiting is set.
// Those that will never start are always left out.
func (s *Service) page(principal, id string, index *int, from int, withWaiting bool) (Page, error) {
	r, err := s.find(principal, id, (*run).read)
	if err != nil {
		return Page{}, err
	}
	p, end := Page{Framework: r.Framework, Many: r.spec.Many != nil}, len(r.commands)
	if index != nil {
		if from, err = r.position(*index); err != nil {
			return Page{}, err
		}
		end = from + 1
	}
	withWaiting = withWaiting && !r.halted()
	for position := max(from, 0); position < end; position++ {
		if len(p.Commands) == maxPage {
			p.Next = position
			break
		}
		if f := &r.fates[r.commands[position]]; f.State != Waiting || withWaiting {
			c := Command{Fate: *f, Index: r.spec.Many.Index(position)}
			if f.Agent != "" {
				c.Task = r.task(position)
			}
			p.Commands = append(p.Commands, c)
		}
	}
	return p, nil
}
