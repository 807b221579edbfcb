package runner

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// A broken agent always has room, so it would get most commands of a run. This file lets a run learn from its own failures where its
// waiting commands should not go. It changes nothing for other runs. A new scheduler learns again.

const (
	quickFailure  = time.Minute // an agent that runs a command for so long is not broken
	leastFailures = 3           // quick ones in a row, before an agent is suspect
	coincidence   = 0.001       // the highest chance that such a row is only due to the commands
	firstPause    = 30 * time.Second
	longestPause  = 15 * time.Minute
	maxAvoided    = 100 // agents for one command
	// reviewTime, for each open command, is the least time between two reviews of a run.
	reviewTime = 50 * time.Microsecond
)

// suspicion is what a run has learned about agents.
type suspicion struct {
	streaks     map[offer.AgentID]*streak
	succeededOn map[offer.AgentID]offer.Time // the last success on each agent
	successes   int
	excused     int // quick failures on agents that have worked afterwards

	avoided  []offer.AgentID // sorted
	blamed   []Avoidance     // those for which the run has proof
	probe    *Command        // the only command that may use an avoided agent after its pause
	reviewed offer.Time
	pending  bool // the timer for a review is set
}

// streak has the failures on one agent since it has last worked.
type streak struct {
	host        string
	failures    int
	unstarted   bool // the agent could not start the last command
	suspect     bool
	first, last offer.Time
	pause       time.Duration
	until       offer.Time // the end of the pause
	probed      bool       // a command that was launched after the last failure still runs there
}

// learn notes the end of the member that c describes.
func (r *Run) learn(c *Command) {
	id, last, now := c.On.Agent, c.Status, r.s.now()
	unstarted := taskmeta.FailedToStart(last)
	switch quick := c.launchedAt != 0 && now.Sub(c.launchedAt) < quickFailure; {
	case c.Succeeded():
		if r.succeededOn == nil {
			r.succeededOn = map[offer.AgentID]offer.Time{}
		}
		r.succeededOn[id], r.successes = now, r.successes+1
		r.forget(id)
		if len(r.avoided) > len(r.blamed) { // this may be the proof
			r.reviewSoon()
		}
	case c.Killed || last.State != msg.TaskFailed || c.ReachedLimit():
	case unstarted && last.Reason != "" && last.Reason != msg.ReasonContainerLaunchFailed: // the agent may only have been stopped
	case unstarted || quick && c.Members[c.Rank].Cause:
		r.noteFailure(c.On, unstarted)
	case !quick:
		r.forget(id)
	}
}

func (r *Run) noteFailure(on msg.Offer, unstarted bool) {
	now, k := r.s.now(), r.streaks[on.Agent]
	if k == nil || k.unstarted && !unstarted {
		if r.streaks == nil {
			r.streaks = map[offer.AgentID]*streak{}
		}
		k = &streak{host: on.Hostname, first: now}
		r.streaks[on.Agent] = k
	}
	k.failures, k.unstarted, k.last = k.failures+1, unstarted, now
	ownRate := float64(r.excused) / float64(r.excused+r.successes+1)
	k.suspect = k.suspect || unstarted || k.failures >= leastFailures && math.Pow(ownRate, float64(k.failures)) <= coincidence
	switch {
	case k.suspect && k.until <= now:
		k.pause = min(max(2*k.pause, firstPause), longestPause)
		k.until = now.Add(k.pause)
		r.reviewSoon()
	case k.failures == 1 && len(r.avoided) > len(r.blamed): // the run may fail everywhere
		r.reviewSoon()
	}
}

// forget notes that an agent works.
func (r *Run) forget(id offer.AgentID) {
	k := r.streaks[id]
	if k == nil {
		return
	}
	delete(r.streaks, id)
	if !k.suspect {
		r.excused += k.failures
		return
	}
	r.excused += min(k.failures, leastFailures) // the agent may have been broken, and mended
	r.reviewSoon()
}

func (r *Run) reviewSoon() {
	switch wait := r.reviewed.Add(reviewTime * time.Duration(len(r.open))).Sub(r.s.now()); {
	case r.pending:
	case wait <= 0:
		r.review()
	default:
		r.pending = true
		r.s.host.After(wait, func() {
			r.pending = false
			r.review()
		})
	}
}

func (s *Scheduler) reviewAll() {
	byPriority := func(a, b *Run) int {
		return cmp.Or(cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Unique, b.Unique))
	}
	var blamed []Avoidance
	for _, r := range slices.SortedFunc(maps.Keys(s.wary), byPriority) {
		r.review()
		blamed = append(blamed, r.blamed...)
	}
	s.publish(blamed)
}

// review decides which agents the run avoids now, and tells the queue.
func (r *Run) review() {
	now, open := r.s.now(), r.sortedOpen()
	r.reviewed, r.avoided, r.blamed, r.probe = now, nil, nil, nil
	worked, hope := r.evidence(open)
	pauseIsOver := false
	for _, id := range slices.Sorted(maps.Keys(r.streaks)) {
		k := r.streaks[id]
		if k.suspect && now.Sub(k.until) > longestPause { // no command has needed it for long
			delete(r.streaks, id)
			continue
		}
		proved := worked >= k.first
		if k.suspect && (proved || hope || k.unstarted) {
			r.avoided, pauseIsOver = append(r.avoided, id), pauseIsOver || k.mayProbe(now)
		}
		if k.suspect && proved {
			r.blamed = append(r.blamed, Avoidance{Run: r.Unique, Agent: id, Host: k.host, Unstarted: k.unstarted})
		}
	}
	delete(r.s.wary, r)
	for _, c := range open {
		if c.launched {
			continue
		}
		if pauseIsOver && r.probe == nil && c.leaveUntil <= now {
			r.probe = c
		}
		r.avoidFor(c)
	}
	isSuspect := func(k *streak) bool { return k.suspect }
	if len(r.blamed) > 0 || len(open) > 0 && slices.ContainsFunc(slices.Collect(maps.Values(r.streaks)), isSuspect) {
		r.s.wary[r] = true
	}
	r.s.tickLater()
}

func (k *streak) mayProbe(now offer.Time) bool { return k.until <= now && !k.probed }

// evidence looks at the agents that are not suspect. worked is the last time at which one of them has shown that the commands are right.
// hope says that one without failures runs a command, or has room for one. It also forgets the failures of agents that work again.
func (r *Run) evidence(open []*Command) (worked offer.Time, hope bool) {
	now := r.s.now()
	worked = -1
	for id, at := range r.succeededOn { // the order does not matter for a maximum
		if k := r.streaks[id]; k == nil || !k.suspect {
			worked = max(worked, at)
		}
	}
	for _, k := range r.streaks { // any order
		k.probed = false
	}
	for _, c := range open {
		if !c.launched || c.cause() >= 0 {
			continue
		}
		lasts := c.launchedAt == 0 || now.Sub(c.launchedAt) >= quickFailure
		for _, m := range c.Members {
			switch k := r.streaks[m.On.Agent]; {
			case k == nil && lasts:
				worked = now
			case k == nil:
				hope = true
			case c.launchedAt >= k.last && lasts:
				delete(r.streaks, m.On.Agent)
			case c.launchedAt >= k.last:
				k.probed = true
			}
		}
	}
	if r.waiting > 0 && len(r.streaks) > 0 && !hope {
		usable, _ := r.usable()
		for id, hasRoom := range usable { // any order
			hope = hope || hasRoom && r.streaks[id] == nil
		}
	}
	return worked, hope
}

// steer keeps a command that begins to wait off the agents that it should avoid.
func (r *Run) steer(c *Command) {
	if len(r.avoided)+len(r.outages) > 0 || c.Leave != "" || c.Tries > 0 {
		r.avoidFor(c)
	}
}

// avoidFor tells the queue which agents a waiting command avoids. It leaves the command enough others, unless they lack its volume.
func (r *Run) avoidFor(c *Command) {
	now := r.s.now()
	avoid := r.closedTo(c)

	var wish []offer.AgentID
	if now < c.leaveUntil {
		wish = append(wish, c.Leave)
		r.s.wary[r] = true
		r.s.tickLater()
	}
	for _, id := range r.avoided {
		if r.awaitsVolumeOn(id) { // its outage has a probe of its own
			continue
		}
		if k := r.streaks[id]; k != nil && (c != r.probe || !k.mayProbe(now)) {
			wish = append(wish, id)
		}
	}
	if now < c.leaveUntil && r.Many == nil { // it must not go back and forth between two broken agents
		wish = append(wish, slices.SortedFunc(maps.Keys(r.streaks), func(a, b offer.AgentID) int {
			return cmp.Or(cmp.Compare(r.streaks[b].last, r.streaks[a].last), cmp.Compare(a, b))
		})...)
	}
	if len(wish) > 0 && c.Only == "" {
		usable, known := r.usable()
		spare := len(usable) - max(r.Nodes, 1)
		for _, id := range slices.Concat(c.avoids, avoid) {
			if _, is := usable[id]; is {
				spare--
			}
		}
		for _, id := range wish {
			_, is := usable[id]
			if (is && spare > 0 || !known) && len(avoid) < maxAvoided && !slices.Contains(avoid, id) && !slices.Contains(c.avoids, id) {
				avoid, spare = append(avoid, id), spare-1
			}
		}
	}
	err := r.s.Avoid(c.job, avoid) // an error: the queue has refused the job, or it has no room for more constraints; then any agent will do
	c.unsteered = err != nil
	c.leaving = err == nil && slices.Contains(avoid, c.Leave)
}

// usableAgents has the agents that could run the commands of a backlog, and whether they had room for one.
type usableAgents struct {
	hasRoom  map[offer.AgentID]bool
	answered offer.Time // of the agentList
}

// usable returns the agents that could run a command now if they were empty, and whether they have room. If it does not know them, a review
// follows as soon as the master has answered.
func (r *Run) usable() (hasRoom map[offer.AgentID]bool, known bool) {
	l, u := &r.s.agents, &r.backlog.usable
	r.s.wary[r] = true
	r.s.refreshAgents()
	if l.answered == 0 || r.s.now().Sub(l.answered) > 3*agentListAge {
		return nil, false
	}
	if u.answered == l.answered {
		return u.hasRoom, true
	}
	u.hasRoom, u.answered = map[offer.AgentID]bool{}, l.answered
	if !l.told {
		for id := range r.s.used { // any order
			u.hasRoom[id] = false
		}
	}
	suitable, amounts := r.suitableAgents(l.all), r.amounts()
	slices.Sort(suitable)
	for _, a := range l.all.Agents {
		if _, suits := slices.BinarySearch(suitable, a.Info.ID); suits && takesTasks(a) {
			u.hasRoom[a.Info.ID] = r.fitsInto(a, amounts)
		}
	}
	return u.hasRoom, true
}
