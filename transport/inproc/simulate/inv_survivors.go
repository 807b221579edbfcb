package simulate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/inproc"
)

// survivors: operators see a process that has survived SIGKILL until it is gone (docs/failures.md §8). The leader lists its tasks, and
// shows its id as trouble of its agent.
//
// It also carries out inproc.Unkillable. The tasks of such a process stay in space, so space, leftovers and usage check its resources.
type survivors struct {
	nothing
	w     *world
	space *space
	all   []*survivor
	last  int                     // number of the latest one
	hangs map[msg.Node]int        // active faults of each agent
	late  map[msg.Node]offer.Time // until when faults may delay the news of an agent; "": of all agents
}

// survivor is a process that has survived SIGKILL.
type survivor struct {
	id       string
	of       *player
	noticed  offer.Time // by its agent; 0: not yet
	whenGone func()
}

// troubleDelay is the time in which trouble must reach the leader: two pings.
const troubleDelay = 30 * time.Second

func newSurvivors(w *world, s *space) *survivors {
	return &survivors{w: w, space: s, hangs: map[msg.Node]int{}, late: map[msg.Node]offer.Time{}}
}

func (*survivors) name() string { return "surviving process hidden" }

// of returns the process that an executor has left, or nil.
func (x *survivors) of(executor msg.Node) *survivor {
	for _, s := range x.all {
		if s.of.node == executor {
			return s
		}
	}
	return nil
}

// kill sends SIGKILL to the processes of an executor. It returns the one that survives, or nil.
func (x *survivors) kill(executor msg.Node) *survivor {
	s, a := x.of(executor), agentOf(executor)
	for i, u := range x.space.uses[a] {
		if u.by.node != executor || x.hangs[a] == 0 || u.by.killed {
			continue
		}
		if s == nil {
			x.last++
			s = &survivor{id: fmt.Sprint(1000 + x.last), of: u.by, whenGone: func() {}}
			x.all = append(x.all, s)
		}
		x.space.uses[a][i].left = s
		x.space.usage.survives(u.by)
		x.w.say("process %s survives SIGKILL: %s", s.id, u)
	}
	return s
}

// end ends some of the surviving processes on an agent.
func (x *survivors) end(a msg.Node, which func(*survivor) bool) {
	x.all = slices.DeleteFunc(x.all, func(s *survivor) bool {
		if s.of.info.Agent != a || !which(s) {
			return false
		}
		x.w.say("process %s is gone", s.id)
		x.space.drop(a, func(u spaceUse) bool { return u.left == s })
		s.whenGone()
		return true
	})
}

func (x *survivors) fault(f inproc.Fault, begins bool) {
	switch {
	case f.Kind == inproc.Unkillable && begins:
		x.hangs[f.A]++
	case f.Kind == inproc.Unkillable: // if such faults overlap, only some processes end
		x.hangs[f.A]--
		x.end(f.A, func(s *survivor) bool { return x.hangs[f.A] == 0 || s.id[len(s.id)-1]%2 == 0 })
	case f.Kind == inproc.Reboot || f.Kind == inproc.Destroy:
		x.end(f.A, func(*survivor) bool { return true })
	case begins:
		n := f.A
		if x.w.isAgent(f.B) {
			n = f.B
		} else if f.Kind == inproc.Pause {
			n = ""
		}
		x.late[n] = max(x.late[n], x.w.c.Now().Add(f.For+2*f.By))
	}
}

// crash is called when the process of an agent has ended. The executors that cannot outlive it get SIGKILL.
func (x *survivors) crash(a msg.Node) {
	for _, n := range slices.Sorted(maps.Keys(x.w.players)) {
		switch p := x.w.players[n]; {
		case p.info.Agent != a:
		case !p.info.Framework.Checkpoint:
			x.kill(n)
			p.killed = true
		case !p.lasts() && x.hangs[a] > 0: // at other times, inproc.KillExecutor has the same effect
			x.kill(n)
			x.w.c.After(0, func() { x.w.c.Kill(n) })
		}
	}
}

func (x *survivors) stepped() error {
	for _, s := range x.all {
		if s.noticed != 0 {
			continue
		}
		m := x.w.c.Agent(s.of.info.Agent)
		if m != nil && slices.ContainsFunc(m.Survivors(), func(known msg.Survivor) bool { return known.Processes == s.id }) {
			s.noticed = x.w.c.Now()
		}
	}
	return nil
}

// look asks the leader, as proffer ps and proffer agents do. It must not be called from a callback.
func (x *survivors) look() error {
	if len(x.all) == 0 {
		return nil
	}
	result, _ := x.w.c.Ask(msg.GetTasks{})
	listed, answered := result.(master.TasksResult)
	if !answered {
		return nil
	}
	for _, a := range x.agents() {
		node := x.w.nodeOf(a.Info.ID)
		for _, u := range x.space.uses[node] {
			shows := func(t master.TaskReport) bool { return t.ID == u.task && (t.Leftover || !t.State.Terminal()) }
			if u.task != "" && !slices.ContainsFunc(listed.Tasks, shows) {
				return fmt.Errorf("the master does not list %s, which still has a process", u)
			}
			s := u.left
			if s == nil || s.noticed == 0 || !a.Connected || x.w.c.Now().Sub(max(s.noticed, x.late[node], x.late[""])) < troubleDelay {
				continue
			}
			const uncut = 190 // a longer text may lack some ids
			if !strings.Contains(a.Trouble, s.id) && len(a.Trouble) < uncut {
				return fmt.Errorf("process %s has survived on %s, but the master shows the trouble %q", s.id, node, a.Trouble)
			}
		}
	}
	return nil
}

// agents returns nothing if no leader answers.
func (x *survivors) agents() []master.AgentRow {
	result, _ := x.w.c.Ask(msg.GetAgents{})
	listed, _ := result.(master.AgentsResult)
	return listed.Agents
}

func (x *survivors) quiet() error {
	for _, a := range x.agents() {
		if strings.Contains(a.Trouble, "SIGKILL") {
			return fmt.Errorf("all processes on %s are gone, but the master shows the trouble %q", a.Info.Hostname, a.Trouble)
		}
	}
	return nil
}
