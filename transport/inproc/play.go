package inproc

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// ErrFaulty is the error of a registry or checkpoint write that fails because of a schedule.
var ErrFaulty = errors.New("inproc: write failed by the schedule of faults")

// Player applies a schedule of faults to a cluster; see [Cluster.Play].
type Player struct {
	c        *Cluster
	restart  func(Fault)
	told     func(Fault, bool)
	lasting  []*lasting
	down     []Fault // kills whose node is not started again yet
	injected map[Kind]int
	steps    []operatorStep // of Maintenance; the first is under way
}

// lasting is a fault that is active.
type lasting struct {
	Fault
	pairs  []direction // the affected directions
	said   int         // Snip: messages to B so far; Rescind: offers so far
	paused []*entry    // Pause: the stopped processes

	machine   msg.MachineID // Maintenance: that of A
	keepsDown bool          // StopAgent, and Maintenance within its window: A must not start
}

// Play applies s from now on, as time moves: the times of s count from now.
//
// restart is called when node A of a kill is to start again, on the goroutine that advances time. It may add a master, an agent or
// a scheduler of that name, or call RestartAgent. It must not settle or advance. told may be nil; it is called when a fault that
// affects something begins, and when it ends.
//
// A fault without a target does nothing. Faults may overlap: two nodes stay cut, stalled or muted until the last such fault has
// ended. Of several delays, bounds or clock leaps, the latest active one counts. Play replaces FailCommits and FailRecords.
func (c *Cluster) Play(s Schedule, restart func(f Fault), told func(f Fault, begins bool)) *Player {
	if told == nil {
		told = func(Fault, bool) {}
	}
	p := &Player{c: c, restart: restart, told: told, injected: map[Kind]int{}}
	c.FailCommits(p.commitFault)
	c.FailRecords(p.recordFault)
	if slices.ContainsFunc(s, func(f Fault) bool { return f.Kind == Snip }) {
		c.Observe(p.countForSnip)
	}
	if slices.ContainsFunc(s, func(f Fault) bool { return f.Kind == Rescind }) {
		c.Observe(p.rescind)
	}
	for _, f := range s {
		c.After(f.At, func() { p.begin(f) })
	}
	return p
}

// Injected counts the faults that affected something so far, by kind.
func (p *Player) Injected() map[Kind]int { return maps.Clone(p.injected) }

// Down reports whether a node was killed or shut down, and will start again.
func (p *Player) Down(n msg.Node) bool {
	return p.downAt(n) >= 0 || slices.ContainsFunc(p.lasting, func(l *lasting) bool { return l.keepsDown && l.A == n })
}

func (p *Player) downAt(n msg.Node) int {
	return slices.IndexFunc(p.down, func(f Fault) bool { return f.A == n })
}

// Heal ends all active faults and starts the nodes that are down.
func (p *Player) Heal() {
	for len(p.lasting) > 0 {
		p.end(p.lasting[0])
	}
	for len(p.down) > 0 {
		p.start(p.down[0].A)
	}
}

func (p *Player) begin(f Fault) {
	l := &lasting{Fault: f}
	u := uses[f.Kind]
	if u.nodes == 2 {
		for _, a := range p.named(f.A) {
			for _, b := range p.named(f.B) {
				if a != b {
					l.pairs = append(l.pairs, direction{a, b})
				}
			}
		}
	}
	if !p.hit(l) {
		return
	}
	p.injected[f.Kind]++
	p.told(f, true)
	switch {
	case f.Kind == Kill || f.Kind == Destroy || f.Kind == Reboot:
		p.c.After(f.For, func() { p.start(f.A) })
	case f.Kind == Maintenance:
		p.lasting = append(p.lasting, l)
		p.c.After(f.By+f.For, func() { p.end(l) })
	case u.lasts:
		p.lasting = append(p.lasting, l)
		p.apply(l)
		p.c.After(f.For, func() { p.end(l) })
	}
}

// named lists the nodes that match the name in a fault: running nodes, and also a node that does not run if it is named in full.
func (p *Player) named(name msg.Node) []msg.Node {
	prefix, many := strings.CutSuffix(string(name), "*")
	if !many {
		return []msg.Node{name}
	}
	return slices.DeleteFunc(p.c.Nodes(), func(n msg.Node) bool { return !strings.HasPrefix(string(n), prefix) })
}

// hit does the part of a fault that happens at once, and reports whether it had a target.
func (p *Player) hit(l *lasting) bool {
	switch l.Kind {
	case Break:
		any := false
		for _, d := range l.pairs {
			any = p.c.net.Linked(d.from, d.to) || any
			p.c.net.Break(d.from, d.to)
		}
		return any
	case Kill, Destroy, Reboot:
		return p.kill(l.Fault)
	case Pause:
		return p.pause(l)
	case KillExecutor:
		all := p.named(l.A + "/*")
		if len(all) == 0 {
			return false
		}
		p.c.Kill(all[l.Number%len(all)])
		return true
	case StopAgent:
		l.keepsDown = p.c.agents[l.A] != nil
		p.c.StopAgent(l.A)
		return l.keepsDown
	case Maintenance:
		return p.planMaintenance(l)
	case Unkillable:
		return p.c.machines[l.A] != nil
	case drain:
		return p.drainAgent(l.Fault)
	case smallOffers, extraResources, reservedAgents, foreignVolumes:
		return true
	case Clock:
		return p.leap(l.Fault)
	case Depose, Isolate, Blind:
		return p.elect(l)
	case RecordLost, RecordRefused, RecordUnsure, RecordSlow, RecordLate:
		return p.c.Checkpoint(l.A) != nil
	}
	return uses[l.Kind].nodes == 0 || l.Kind == Snip || len(l.pairs) > 0
}

// drainAgent does what an operator does before maintenance. Its tasks get at most f.For to end. It returns false if the agent does not run.
func (p *Player) drainAgent(f Fault) bool {
	agent := p.c.Agent(f.A)
	if agent == nil || agent.ID() == "" {
		return false
	}

	id := agent.ID()
	p.c.Submit(msg.DrainAgent{Agent: id, MaxGrace: max(f.For, time.Nanosecond)}, func(error) {
		p.c.After(f.For, func() { p.reactivate(id) }) // also after an error, because the master may have stored the drain
	})
	return true
}

// countForSnip counts the messages that a Snip waits for. The links break in the next round, before anything arrives.
func (p *Player) countForSnip(o host.Observation) {
	sent, ok := o.What.(host.Sent)
	if !ok || isHeartbeat(sent.Body) {
		return
	}
	for _, l := range p.lasting {
		if l.Kind != Snip || !stands(l.A, o.Node) || !stands(l.B, sent.To) {
			continue
		}
		if l.said++; l.said == max(l.Number, 1) {
			p.c.After(0, func() { p.c.net.Break(o.Node, sent.To); p.end(l) })
		}
	}
}

// stands reports whether the name in a fault matches a node.
func stands(name, n msg.Node) bool {
	prefix, many := strings.CutSuffix(string(name), "*")
	return many && strings.HasPrefix(string(n), prefix) || name == n
}

func isHeartbeat(m msg.Message) bool {
	switch m.(type) {
	case msg.Ping, msg.Pong, msg.Heartbeat:
		return true
	}
	return false
}

// leap sets a clock ahead permanently. If it was set back, the node's time would stand still until all others have caught up.
func (p *Player) leap(f Fault) bool {
	if !p.c.roster.has(f.A) {
		return false
	}
	p.c.SetClock(f.A, p.c.ahead[f.A]+f.By)
	return true
}

// elect does the immediate part of election faults.
func (p *Player) elect(l *lasting) bool {
	e := p.c.election
	switch {
	case e == nil:
		return false
	case l.Kind == Depose:
		return e.Depose()
	case l.Kind == Isolate:
		return e.DeposeUnnoticed()
	}
	return e.Blind(l.A)
}

func (p *Player) kill(f Fault) bool {
	if !p.c.roster.has(f.A) {
		return false
	}
	p.c.Kill(f.A)
	if f.Kind != Kill {
		for _, n := range p.named(f.A + "/*") {
			p.c.Kill(n)
		}
	}
	if m := p.c.machines[f.A]; m != nil && f.Kind == Reboot {
		m.boots++
		m.cfg.BootID = fmt.Sprint("boot-", m.boots)
	}
	p.down = append(p.down, f)
	return true
}

func (p *Player) start(n msg.Node) {
	i := p.downAt(n)
	if i < 0 {
		return // Heal came first
	}
	f := p.down[i]
	p.down = slices.Delete(p.down, i, i+1)
	if !p.c.roster.has(n) {
		p.restart(f)
	}
}

// end ends a fault.
func (p *Player) end(l *lasting) {
	i := slices.Index(p.lasting, l)
	if i < 0 {
		return
	}
	p.lasting = slices.Delete(p.lasting, i, i+1)
	p.told(l.Fault, false)
	p.undo(l)
	for _, other := range p.lasting {
		if other.Kind == l.Kind {
			p.apply(other)
		}
	}
}

// apply activates a lasting fault. Applying it again only makes it the latest one.
func (p *Player) apply(l *lasting) {
	n := p.c.net
	for _, d := range l.pairs {
		switch l.Kind {
		case Cut:
			n.Cut(d.from, d.to)
		case Stall:
			n.Stall(d.from, d.to)
		case Mute:
			n.Mute(d.from, d.to)
		case Slow:
			n.Slow(d.from, d.to, l.By)
		case Narrow:
			n.Narrow(d.from, d.to, l.Number)
		}
	}
	if l.Kind == Blind {
		p.c.election.Blind(l.A)
	}
}

// undo deactivates a fault, and with it all others of its kind.
func (p *Player) undo(l *lasting) {
	n := p.c.net
	for _, d := range l.pairs {
		if p.still(l.Kind, d) {
			continue
		}
		switch l.Kind {
		case Cut:
			n.Heal(d.from, d.to)
		case Stall:
			n.Resume(d.from, d.to)
		case Mute:
			n.Unmute(d.from, d.to)
		case Slow:
			n.Slow(d.from, d.to, 0)
		case Narrow:
			n.Narrow(d.from, d.to, 0)
		}
	}
	switch l.Kind {
	case Blind:
		if e := p.c.roster.entries[l.A]; e == nil || e.pauses == 0 { // a paused node sees again when it wakes
			p.c.election.See(l.A)
		}
	case Isolate:
		p.c.election.Notice()
	case Pause:
		p.resume(l)
	case StopAgent:
		p.startStopped(l.Fault)
	case Maintenance:
		p.endMaintenance(l)
	}
}

// still reports whether another fault of this kind is active for d.
func (p *Player) still(k Kind, d direction) bool {
	return slices.ContainsFunc(p.lasting, func(l *lasting) bool {
		return l.Kind == k && slices.ContainsFunc(l.pairs, func(x direction) bool {
			return x == d || k != Mute && x.pair() == d.pair()
		})
	})
}

// writes maps each kind to its effect on a write.
var writes = map[Kind]host.StoreFault{
	CommitLost:    {Lost: true},
	CommitRefused: {Lost: true, Err: ErrFaulty},
	CommitUnsure:  {Err: ErrFaulty},
	CommitSlow:    {},
	CommitLate:    {Late: true},
	RecordLost:    {Lost: true},
	RecordRefused: {Lost: true, Err: ErrFaulty},
	RecordUnsure:  {Err: ErrFaulty},
	RecordSlow:    {},
	RecordLate:    {Late: true},
}

// commitFault returns the fault of a master's commit: the latest active one. recordFault does the same for an agent's record.
func (p *Player) commitFault(int) host.StoreFault { return p.writeFault("") }

func (p *Player) recordFault(agent msg.Node, _ int) host.StoreFault { return p.writeFault(agent) }

func (p *Player) writeFault(agent msg.Node) (f host.StoreFault) {
	for _, l := range p.lasting {
		if w, ok := writes[l.Kind]; ok && l.A == agent {
			f = w
			f.Delay = l.By
		}
	}
	return f
}
