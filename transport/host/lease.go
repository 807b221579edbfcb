package host

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/internal/base/awake"
	"github.com/proffer-go/proffer/internal/base/stall"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// lease keeps an agent from starting tasks that its master has given up while the agent's disk hung. They may have run elsewhere since.
//
// An agent answers no ping while it waits for its disk. Timeouts.Record does not bound that silence: an answer can wait for two writes in
// a row, the master's timeout may be shorter, and the node itself blocks when it makes a sandbox. Only the host sees all of these. It
// relies on one fact: after each answer, a master keeps the agent for at least the timeout that it named at the registration.
type lease struct {
	renewed   time.Time // when the last answer was sent, or after a lapse when the disk was last idle
	hasLapsed bool      // it has expired since the last answer, and not because of the disk

	isCutOff   bool  // a dial has failed since renewed
	hungBefore int64 // the value of hung at the first of these dials

	// Both are durations, which the goroutine of a write uses too.
	term atomic.Int64 // the master's timeout; 0: the agent has not registered
	hung atomic.Int64 // how long the disk has hung since the last answer
}

func (l *lease) renew(now time.Time) {
	l.renewed = now
	l.hasLapsed = false
	l.isCutOff = false
	l.hung.Store(0)
}

func (l *lease) hasExpired(now time.Time) bool {
	term := time.Duration(l.term.Load())
	return term > 0 && now.Sub(l.renewed) >= term
}

// isLostToDisk reports whether the lease has expired, with the disk as a cause. An agent must outlast other causes, such as the outage of
// its master, or a pause of both.
func (l *lease) isLostToDisk(now time.Time) bool {
	return l.hasExpired(now) && l.hung.Load() >= l.term.Load()/4
}

// noteIdleDisk keeps short hangs from adding up during an outage. Once that has cost the lease, only a hang of a whole term counts.
func (l *lease) noteIdleDisk(now time.Time) {
	if l.isLostToDisk(now) {
		return
	}

	if l.hasLapsed || l.hasExpired(now) {
		l.renew(now)
		l.hasLapsed = true
	}
}

// countHang adds the time until stop to hung. It counts in steps, so that neither healthy writes nor pauses of the process add up.
func (l *lease) countHang() (stop func()) {
	step := min(time.Duration(l.term.Load())/16, 100*time.Millisecond)
	if step <= 0 {
		return func() {}
	}
	return awake.Every(step, func() { l.hung.Add(int64(step)) })
}

// noteRegistration takes the term from a master's answer.
func (l *lease) noteRegistration(m msg.Message) {
	switch m := m.(type) {
	case msg.AgentRegistered:
		l.term.Store(int64(m.PingTimeout))
	case msg.AgentReregistered:
		l.term.Store(int64(m.PingTimeout))
	}
}

// The names of an agent's stores in its log.
const (
	checkpointStore = "checkpoint"
	workDirStore    = "work directory"
)

// watchDisk is called before a write that silences the agent, on any goroutine.
func (n *AgentNode) watchDisk(store string) (end func()) {
	if n.opts.hand || n.records == nil {
		return func() {}
	}

	endWatch := stall.Watch(n.diskLog, store)
	stopCount := n.lease.countHang()
	return func() {
		stopCount()
		endWatch()
	}
}

// checkLease is called just before rd is sent. After an error the agent must end instead. Without a task to start it goes on, as after
// a partition.
func (n *AgentNode) checkLease(rd *agent.Ready) error {
	if n.records == nil {
		return nil
	}

	now := n.leaseTime()
	if !n.records.busy {
		n.lease.noteIdleDisk(now)
	}

	isLost := n.lease.isLostToDisk(now)
	if isLost && n.hasTaskToStart(rd) {
		return fmt.Errorf("%w: the disk has hung, and the agent was silent for %v, so its master may have given up the tasks that wait to start; "+
			"check the disk, and start the agent again", agent.ErrCheckpoint, now.Sub(n.lease.renewed).Round(time.Second))
	}

	if !slices.ContainsFunc(rd.Sends, n.renewsLease) {
		return nil
	}

	if isLost { // launches from before the expiry may have piled up in the queue
		n.push(item{do: func() { n.lease.renew(now) }})
	} else {
		n.lease.renew(now)
	}
	return nil
}

// noteFailedDial forgets the hangs between two failed dials, unless they have cost the lease: the agent could not have reached its master
// without them either. Earlier hangs may have kept back an answer, so they still count.
func (n *AgentNode) noteFailedDial() {
	l := &n.lease
	if !l.isCutOff {
		l.isCutOff = true
		l.hungBefore = l.hung.Load()
		return
	}

	if n.records != nil && !n.records.busy && !l.isLostToDisk(n.leaseTime()) {
		l.hung.Store(l.hungBefore)
	}
}

// leaseTime reads the clock of a live node, because n.now stands still while the node blocks.
func (n *AgentNode) leaseTime() time.Time {
	if n.opts.hand {
		return time.Unix(0, int64(n.now))
	}
	return time.Now()
}

func (n *AgentNode) renewsLease(e msg.Envelope) bool {
	switch e.Body.(type) {
	case msg.Pong, msg.RegisterAgent, msg.ReregisterAgent:
		n.mu.Lock()
		defer n.mu.Unlock()

		link := n.link(e.Link)
		return link.up && !link.ended
	}
	return false
}

func (n *AgentNode) hasTaskToStart(rd *agent.Ready) bool {
	for _, e := range rd.Sends {
		if _, isLaunch := e.Body.(msg.LaunchOnExecutor); isLaunch {
			return true
		}
	}

	isStaging := func(t msg.TaskReport) bool { return t.State == msg.TaskStaging }
	return !rd.Exit && slices.ContainsFunc(n.machine.Tasks(), isStaging)
}
