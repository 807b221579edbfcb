package runner

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// A command cannot start while the disk of its volume is missing. That fails at once, so a run would use up all its commands and retries
// within seconds. This file lets the commands wait for the disk instead. They have not started, so they still run at most once.
//
// Each launch leaves a sandbox and a record behind. So a run has a circuit breaker for each such agent: its commands avoid the agent, and
// after an exponential backoff one of them probes it. When that one starts, the others follow.

const (
	firstVolumePause   = 5 * time.Second
	longestVolumePause = 5 * time.Minute

	// maxVolumeTries ends the wait after about a day, because a submitted run stores each launch.
	maxVolumeTries = 300
)

// outage is the time during which an agent cannot give a run its volume.
type outage struct {
	host, cause string
	tries       int
	failedAt    offer.Time // of the last try

	paused bool     // until the backoff has passed
	probe  *Command // the only command that may use the agent; nil during the pause
}

// hasExpired reports whether the run has stopped waiting. Then the agent counts as any other that cannot start a command.
func (o *outage) hasExpired() bool { return o.tries >= maxVolumeTries }

// pause returns the backoff after the last try.
func (o *outage) pause() time.Duration {
	pause := firstVolumePause
	for n := 1; n < o.tries && pause < longestVolumePause; n++ {
		pause = min(2*pause, longestVolumePause)
	}
	return pause
}

// unstartedTries returns how many launches of c have not led to an attempt.
func (c *Command) unstartedTries() int { return c.Tries - c.Restarts }

// mayUse reports whether c could be launched on an agent that suits its run.
func (c *Command) mayUse(id offer.AgentID) bool {
	return (c.Only == "" || c.Only == id) && !slices.Contains(c.avoids, id)
}

// isOn reports whether c has a task on an agent.
func (c *Command) isOn(id offer.AgentID) bool {
	return c.launched && slices.ContainsFunc(c.Members, func(m Member) bool { return m.On.Agent == id && !m.Ended })
}

// awaitsVolumeOn reports whether the run waits for the disk of an agent.
func (r *Run) awaitsVolumeOn(id offer.AgentID) bool {
	o := r.outages[id]
	return o != nil && !o.hasExpired()
}

// mayAwaitVolume reports whether c waits for a volume after a launch that has started nothing. It must not if the queue cannot keep it
// off the agent, because it would be launched there again and again.
func (r *Run) mayAwaitVolume(c *Command) bool {
	lacksVolume := func(m Member) bool { return taskmeta.LacksVolume(m.Status) && r.awaitsVolumeOn(m.On.Agent) }
	return !c.unsteered && slices.ContainsFunc(c.Members, lacksVolume)
}

// closedTo returns the agents that c must avoid, because they lack its volume.
func (r *Run) closedTo(c *Command) (ids []offer.AgentID) {
	for id, o := range r.outages { // sorted below
		if !o.hasExpired() && o.probe != c && c.mayUse(id) {
			ids = append(ids, id)
		}
	}

	slices.Sort(ids)
	return ids
}

// learnOfVolume notes a new state of the member that c describes.
func (r *Run) learnOfVolume(c *Command) {
	if !r.AwaitsVolumes {
		return
	}
	if taskmeta.LacksVolume(c.Status) {
		r.noteOutage(c)
		return
	}

	o := r.outages[c.On.Agent]
	isProbe := o != nil && c.launchedAt > o.failedAt // an earlier launch may have got its volume before the outage
	if isProbe && endsOutage(c.Status) {
		delete(r.outages, c.On.Agent)
		r.forget(c.On.Agent)
		r.steerAll()
	}
}

// endsOutage reports whether a probe has started, or has failed to start for another cause than its volume. One that was killed or lost
// proves nothing.
func endsOutage(s msg.TaskStatus) bool {
	if s.State == msg.TaskFailed {
		return s.Source == msg.SourceExecutor || s.Reason == msg.ReasonContainerLaunchFailed
	}
	return s.State == msg.TaskRunning || s.State == msg.TaskFinished
}

// noteOutage handles a member that has lacked its volume. Launches that were under way together count as one try.
func (r *Run) noteOutage(c *Command) {
	id := c.On.Agent
	wasClosed := r.awaitsVolumeOn(id)

	o := r.outages[id]
	switch {
	case o == nil:
		o = &outage{host: c.On.Hostname, tries: max(r.inheritedTries(), 1)}
		r.outages[id] = o
		r.pauseProbes(o)
	case o.probe == c:
		o.tries++
		r.pauseProbes(o)
	}
	o.cause = c.Status.Message

	if r.awaitsVolumeOn(id) != wasClosed {
		r.steerAll()
	}
}

// inheritedTries returns the count with which an outage begins. Only the launches of each command are stored. But the same command probes
// each time, so a new scheduler goes on with the highest count. The tries on several agents then add up.
func (r *Run) inheritedTries() (most int) {
	for _, c := range r.open { // the order does not matter for a maximum
		hasStarted := c.launched && c.Status.State == msg.TaskRunning
		if !hasStarted {
			most = max(most, c.unstartedTries())
		}
	}
	return most
}

// pauseProbes starts the backoff after a try.
func (r *Run) pauseProbes(o *outage) {
	o.probe = nil
	o.failedAt = r.s.now()
	if o.hasExpired() {
		return
	}

	o.paused = true
	r.s.host.After(o.pause(), func() {
		o.paused = false
		r.chooseProbes()
	})
}

// chooseProbesSoon follows each change of the waiting commands: a probe may have ended, or gone to another agent. The choice is deferred,
// because a launch must not call the queue.
func (r *Run) chooseProbesSoon() {
	if len(r.outages) == 0 || r.choosingProbes {
		return
	}

	r.choosingProbes = true
	r.s.host.After(0, func() {
		r.choosingProbes = false
		r.chooseProbes()
	})
}

// chooseProbes opens each agent whose pause has ended to the first command that waits for it. So all agents choose the same command, which
// a gang needs.
func (r *Run) chooseProbes() {
	for _, id := range slices.Sorted(maps.Keys(r.outages)) {
		o := r.outages[id]
		former := o.probe
		isUnderWay := former != nil && former.isOn(id)
		if o.paused || o.hasExpired() || isUnderWay {
			continue
		}

		o.probe = r.firstWaitingFor(id)
		for _, c := range []*Command{former, o.probe} {
			if c != nil && !c.launched && r.open[c.Position] == c {
				r.avoidFor(c)
			}
		}
	}
}

// firstWaitingFor returns the first waiting command that could use an agent, or nil.
func (r *Run) firstWaitingFor(id offer.AgentID) (first *Command) {
	for _, c := range r.open { // the order does not matter for a minimum
		isEarlier := first == nil || c.Position < first.Position
		if isEarlier && !c.launched && c.mayUse(id) {
			first = c
		}
	}
	return first
}

// steerAll tells the queue which agents each waiting command avoids now.
func (r *Run) steerAll() {
	for _, c := range r.sortedOpen() {
		if !c.launched {
			r.avoidFor(c)
		}
	}
}

// WhyNoVolume explains the wait for the first agent whose volume was not usable. It returns "" if no command waits for that.
func (r *Run) WhyNoVolume() string {
	for _, id := range slices.Sorted(maps.Keys(r.outages)) {
		o := r.outages[id]
		switch {
		case o.hasExpired() || r.firstWaitingFor(id) == nil:
		case o.paused:
			left := max(o.failedAt.Add(o.pause()).Sub(r.s.now()), time.Second)
			seconds := (left + time.Second - 1).Truncate(time.Second)
			return fmt.Sprintf("it tries again in %v. On %s, %s", seconds, o.host, o.cause)
		case o.probe != nil && o.probe.isOn(id):
			return fmt.Sprintf("it tries again now. On %s, %s", o.host, o.cause)
		}
	}
	return ""
}
