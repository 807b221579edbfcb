package runs

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

const (
	// manyFates is the number of fates from which on a run keeps no new texts. Messages may differ for each command.
	manyFates    = 10_000
	maxTextBytes = 1000

	// MaxPriority limits Options.Priority, in both directions.
	MaxPriority = runner.MaxPriority
)

// run is a stored run. It is the [runner.Listener] of its commands. A command has a position in the list, from 0, and an index, which users
// see. A number names a fate.
type run struct {
	header
	id        int
	framework *ownerFramework
	place     int // among the runs of its framework
	peak      accounting.Peak
	nodes     map[offer.AgentID]msg.Node // of the agents with its volumes; see home

	fates    []Fate
	numbers  map[Fate]int32 // of fates; nil until it is needed
	commands []int32        // the number of the fate at each position
	members  []int32        // the same for Spec.Nodes members at each position

	waiting, launched, succeeded, failed int // commands; those that wait may never start
	failedAttempts                       int // of a service, that were followed by a restart
	restarted, pausing                   int // restarts of all commands; commands that wait for one
	lastRestart                          Attempts
	avoided                              []runner.Avoidance // at its end

	dependents []*run   // whose stored headers may name it
	final      bool     // its end is stored, or follows from what is stored
	titles     []string // of its first failures, if dropItems has dropped items

	live    *runner.Run // in the framework's session; nil: there is none, or the run waits for others, or it has ended
	bytes   int         // roughly what it takes in the store
	charged usage       // its part of framework.used
}

func newRun(id int, h header) *run {
	const overhead = 2 << 10
	count := h.Spec.Count()
	return &run{header: h, id: id, fates: []Fate{{State: Waiting}}, commands: make([]int32, count), members: make([]int32, count*h.Spec.Nodes), waiting: count,
		bytes: overhead + len(encode(h.Spec)) + h.ListBytes + 4*count*(1+h.Spec.Nodes) + 16*(len(h.After)+len(h.AfterEnd))}
}

// name returns the id of a run for users.
func (r *run) name() string { return nameOf(r.id) }

func nameOf(id int) string { return "r" + strconv.Itoa(id) }

// IsID reports whether a text has the form of the id of a run.
func IsID(text string) bool { return parseID(text) > 0 }

func parseID(text string) int {
	if id, _ := strconv.Atoi(strings.TrimPrefix(text, "r")); text == nameOf(id) {
		return id
	}
	return 0
}

func (r *run) fate(position int) Fate { return r.fates[r.commands[position]] }

// positions returns the first n commands with one of these states. The run must have so many.
func (r *run) positions(n int, states ...State) (found []int) {
	for position := 0; len(found) < n; position++ {
		if slices.Contains(states, r.fates[r.commands[position]].State) {
			found = append(found, position)
		}
	}
	return found
}

// task returns the id of the task that a fate of a command or of its member describes.
func (r *run) task(position int, f Fate) msg.TaskID {
	return msg.TaskID(r.Spec.TaskPrefix(r.name(), position) + f.Suffix)
}

// halted reports whether no more commands start.
func (r *run) halted() bool {
	return r.Killed != "" || r.Blocked != nil || r.tooManyFailures(0)
}

// tooManyFailures reports whether the run reaches --max-fails with so many more.
func (r *run) tooManyFailures(more int) bool {
	return r.Spec.MaxFails > 0 && r.failed+r.failedAttempts+more >= r.Spec.MaxFails
}

func (r *run) ended() bool { return r.launched == 0 && (r.waiting == 0 || r.halted()) }

func (r *run) state() State {
	switch {
	case r.launched > 0:
		return Running
	case !r.ended():
		return Waiting
	case r.succeeded == len(r.commands):
		return Succeeded
	case r.Killed != "":
		return Killed
	}
	return Failed
}

// move gives a command the fate with a number.
func (r *run) move(position int, n int32) {
	r.count(r.fate(position), -1)
	r.count(r.fates[n], 1)
	r.commands[position] = n
}

func (r *run) count(f Fate, n int) {
	*r.counter(f.State) += n
	r.countAttempts(f, n)
}

func (r *run) counter(s State) *int {
	switch s {
	case Waiting:
		return &r.waiting
	case Succeeded:
		return &r.succeeded
	case Failed:
		return &r.failed
	}
	return &r.launched
}

// set stores the fate of a command.
func (r *run) set(position int, f Fate) {
	if r.Restart {
		r.overwrite(position, f)
		return
	}
	if n := r.number(f); r.commands[position] != n {
		r.move(position, n)
		r.storeChunk("state", r.commands, position)
		r.settle()
	}
}

// storeChunk stores the part of numbers that has an index.
func (r *run) storeChunk(kind string, numbers []int32, at int) {
	r.framework.service.journal.put(partKey(kind, r.id, at/chunkSize), func() []byte { return encode(chunk(numbers, at/chunkSize)) })
}

// number returns the number of a fate, and stores the fate if it is new.
func (r *run) number(f Fate) int32 {
	s := r.framework.service
	if r.numbers == nil {
		r.numbers = map[Fate]int32{}
		for n, known := range r.fates {
			r.numbers[known] = int32(n)
		}
	}
	if _, known := r.numbers[f]; !known && len(r.fates) >= manyFates {
		f.Text, f.Attempts.Cause = "", ""
	}
	n, known := r.numbers[f]
	if !known {
		n = int32(len(r.fates))
		r.fates, r.numbers[f] = append(r.fates, f), n
		text := encode(f)
		r.bytes += len(text)
		s.journal.put(partKey("fate", r.id, int(n)), func() []byte { return text })
	}
	return n
}

// changeLaunched changes the fates of all commands that were launched, and have not ended.
func (r *run) changeLaunched(change func(*Fate)) {
	for _, position := range r.positions(r.launched, Launched, Running) {
		for rank, n := range r.membersOf(position) {
			if f := r.fates[n]; !f.State.Ended() {
				change(&f)
				r.setMember(position, rank, f)
			}
		}
		f := r.fate(position)
		change(&f)
		r.set(position, f)
	}
}

// settle updates the usage of the framework after a change of a run, and stores the time of its end.
func (r *run) settle() {
	now := usage{bytes: r.bytes}
	if !r.ended() {
		now.runs = 1
	}
	if !r.halted() {
		now.waiting = r.waiting
	}
	r.framework.used, r.charged = r.framework.used.plus(1, now).plus(-1, r.charged), now
	if r.ended() && r.EndedAt.IsZero() {
		s := r.framework.service
		if r.live != nil {
			r.avoided = r.live.Avoided()
		}
		r.EndedAt, r.live, r.numbers = s.now(), nil, nil
		r.storeHeader()
		s.journal.after(func() { s.conclude(r) })
		s.cfg.Events.Info("run ended", "run", r.name(), "succeeded", r.succeeded, "failed", r.failed, "of", len(r.commands))
	}
}

// dropItems frees the list of a run that has ended. A retry reads it from the store.
func (r *run) dropItems() {
	if r.Spec.Many == nil || r.Spec.Many.Items == nil {
		return
	}
	r.titles = []string{}
	for _, position := range r.positions(min(r.failed, runner.MaxListed), Failed) {
		r.titles = append(r.titles, r.Spec.Title(position))
	}
	r.Spec.Many = new(*r.Spec.Many)
	r.Spec.Many.Items = nil
}

// failOversized fails the commands that no system could start. An older master has accepted them, and they may not fit into memory.
func (r *run) failOversized() {
	const most = 2 << 20
	sizeOf := r.Spec.sizes()
	for position := range r.commands {
		if sizeOf(position) > most && (r.fate(position).State == Launched || r.fate(position).State == Waiting && !r.halted()) {
			r.set(position, Fate{State: Failed, Status: 1, Text: fmt.Sprintf("it has more than %d MiB after its line has replaced each {}", most>>20)})
		}
	}
}

func (r *run) storeHeader() {
	r.framework.service.journal.put(headerKey(r.id), func() []byte { return encode(r.header) })
}

// newLive returns the run for the scheduler of a session.
func (r *run) newLive(x *session) *runner.Run {
	live := &runner.Run{Spec: &r.Spec.Spec, Unique: r.name(), Suffix: x.suffix, Listener: r, Patient: r.repeats() && r.Spec.hasVolume(),
		Failures: r.failed + r.failedAttempts, LeaveFor: r.leaveFor(), Endless: r.Restart,
		AwaitsVolumes: !r.Restart, // a service has its own backoff

		Priority: runner.InOrder(r.Priority, r.place), Vars: []runner.Pair{{Name: "PROFFER_RUN", Value: r.name()}},
		Past: func(position int) (runner.Attempt, bool) {
			f := &r.fates[r.commands[position]]
			return r.attempt(f), f.State == Waiting && !(r.Restart && f.isPaused()) // restartLater queues the others
		}}
	for _, position := range r.positions(r.launched, Launched, Running) {
		f := r.fate(position)
		c := &runner.Command{Position: position, Attempt: r.attempt(&f), Killed: f.Killed, Members: r.resumedMembers(position)}
		if c.Members == nil {
			c.Members = []runner.Member{r.resumed(position, f)}
		}
		live.Resumed = append(live.Resumed, c)
	}
	return live
}

// resumed returns the task that a fate describes.
func (r *run) resumed(position int, f Fate) runner.Member {
	m := runner.Member{Task: r.task(position, f), Status: msg.TaskStatus{State: msg.TaskStaging},
		On: msg.Offer{Agent: f.Agent, Hostname: f.Host, IP: f.IP, Port: f.Port, TLS: f.TLS}}
	if f.Ports != "" {
		m.Ports = strings.Split(f.Ports, ",")
	}
	if f.State == Running {
		m.Status.State = msg.TaskRunning
	}
	return m
}

// placed returns a fate with the last launch of a command.
func (r *run) placed(c *runner.Command, s State) Fate {
	var ports []string
	if !s.Ended() {
		ports = c.Members[c.Rank].Ports
	}
	return Fate{State: s, Ports: strings.Join(ports[:min(len(ports), maxStoredPorts)], ","), Tries: c.Tries,
		Suffix: strings.TrimPrefix(string(c.Task), r.Spec.TaskPrefix(r.name(), c.Position)),
		Killed: r.fate(c.Position).Killed, Attempts: r.fate(c.Position).Attempts, Place: Place{c.On.Agent, c.On.Hostname, c.On.IP, c.On.Port, c.On.TLS}}
}

// Launched implements [runner.Listener].
func (r *run) Launched(c *runner.Command) {
	r.launchMembers(c)
	f := r.placed(c, Launched)
	if r.Restart {
		f.Attempts.Began = r.framework.service.now()
	}
	r.set(c.Position, f)
}

// Changed implements [runner.Listener].
func (r *run) Changed(c *runner.Command) {
	switch s := c.Status.State; {
	case c.Members[c.Rank].Ended:
		r.memberEnded(c)
	case s == msg.TaskStarting || s == msg.TaskRunning || s == msg.TaskKilling:
		if r.Spec.Nodes > 0 {
			r.setMember(c.Position, c.Rank, r.placed(c, Running))
			c = c.At(0)
		}
		r.set(c.Position, r.placed(c, Running))
	}
}

// Returned implements [runner.Listener].
func (r *run) Returned(c *runner.Command) {
	r.set(c.Position, Fate{State: Waiting, Tries: c.Tries, Attempts: r.fate(c.Position).Attempts})
}

// Ended implements [runner.Listener].
func (r *run) Ended(c *runner.Command) {
	live := r.live
	r.endAttempt(c, r.outcomeOfAll(c))
	live.Release()
}

// outcomeOfAll returns the fate of a command whose members have all ended, and stores their ends.
func (r *run) outcomeOfAll(c *runner.Command) Fate {
	if r.Spec.Nodes > 0 {
		return r.endMembers(c)
	}
	return r.outcome(c)
}

// outcome returns the fate of a command or a member that has ended.
func (r *run) outcome(c *runner.Command) Fate {
	f, last := r.placed(c, Succeeded), c.Status
	if !c.Succeeded() {
		text, status := r.Spec.Outcome(c)
		f.State, f.Status, f.Text = Failed, cmp.Or(status, 1), msg.CutText(text, maxTextBytes)
	}
	f.Final = r.Retries > 0 && c.ReachedLimit()
	f.Preempted = last.Preempted()
	noFiles := last.State == msg.TaskError || last.State == msg.TaskDropped || last.Reason == msg.ReasonContainerLaunchFailed ||
		last.Reason == msg.ReasonTaskKilledDuringLaunch || f.Preempted && last.NeverStarted(msg.TaskHistory{})
	f.NoStdout, f.NoStderr = noFiles || taskmeta.IsEmpty(last, "stdout"), noFiles || taskmeta.IsEmpty(last, "stderr")
	return f
}

// kill ends the whole run, and reports whether there was something to end. why says who has asked.
func (r *run) kill(why string) bool {
	if r.ended() {
		return false
	}
	live := r.live
	r.Killed = cmp.Or(r.Killed, why)
	r.storeHeader()
	r.settle()
	r.endPauses()
	if live != nil {
		live.Stop()
	}
	return true
}

// killOne is like kill, for one command.
func (r *run) killOne(position int) bool {
	f, live := r.fate(position), r.live
	if f.State.Ended() || f.State == Waiting && r.halted() {
		return false
	}
	f.Killed = true
	if f.State == Waiting {
		f.State, f.Status, f.Text = Failed, 1, "it was killed before its start"
		if f.Attempts.Restarts > 0 {
			f.Text = "it was killed before its next attempt"
		}
	}
	r.set(position, f)
	r.endPauses()
	if live != nil {
		live.Kill(position)
	}
	return true
}
