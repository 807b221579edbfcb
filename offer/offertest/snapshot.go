package offertest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// Snapshot is the state of a cluster at one moment. It does not change afterwards.
//
// A leaked reservation withholds resources from other roles, but a count of tasks does not show it. Keeping one can be right, as for a
// volume, so it is no [Mistake]. If your scheduler should keep none, look for them in your check:
//
//	for _, agent := range c.Snapshot().Books {
//		unused := agent.Free.Add(agent.Offered.Unallocate())
//		if idle := unused.Filter(resource.Resource.IsDynamicallyReserved); !idle.IsEmpty() {
//			return fmt.Errorf("no task uses %s", idle)
//		}
//	}
type Snapshot struct {
	Elapsed time.Duration
	// HasMaster reports whether a master is running, and Leading whether it is the leader. Master, Books and Done are that master's view.
	HasMaster, Leading bool
	Master             master.Snapshot
	// Books has the allocator's resource accounting for each agent, in the order of Master.Agents.
	Books []offer.AgentReport
	// Done has the latest tasks that ended and were acknowledged.
	Done []master.TaskReport
	// DoneOperations has the latest 10,000 operations with an id that a master has finished tracking, or has rejected.
	DoneOperations []master.OperationReport
	// Agents has the state of each agent from its own view, in the order in which they were added.
	Agents []AgentState
	// Schedulers has the running schedulers.
	Schedulers []msg.Node
	// Links has the connected pairs of master and agent, and of master and scheduler.
	Links [][2]msg.Node
	// Faults describes the current partitions and stalls.
	Faults []string
}

// AgentState is an agent's own view of its state, which may differ from the master's.
type AgentState struct {
	Name  msg.Node
	Runs  bool // whether its process is running; if not, the fields below are zero
	ID    offer.AgentID
	State agent.State // its lifecycle state, such as [agent.Running]; check Runs first, because zero is [agent.Recovering]
	Total resource.Resources
	Tasks []msg.TaskReport
	// Executors has the live executors, without those of command tasks.
	Executors []msg.ExecutorReport
}

// Snapshot settles and returns the state of the cluster.
func (c *Cluster) Snapshot() Snapshot {
	c.t.Helper()
	c.Settle()
	s := Snapshot{Elapsed: c.Elapsed(), Faults: slices.Clone(c.cuts)}
	s.HasMaster = c.engine.master(func(m *master.Machine) {
		s.Leading, s.Master = m.Leading(), m.Snapshot()
		s.DoneOperations = c.events.operations()
		for _, a := range s.Master.Agents {
			b, _ := m.Books(a.Info.ID)
			s.Books = append(s.Books, b)
		}
		for _, f := range slices.Concat(s.Master.Frameworks, m.CompletedFrameworks()) {
			s.Done = append(s.Done, m.CompletedTasks(f.Info.ID)...)
		}
	})
	for _, a := range c.agents {
		x := AgentState{Name: a.name}
		x.Runs = c.engine.agent(a.name, func(m *agent.Machine) {
			x.ID, x.State, x.Total, x.Tasks, x.Executors = m.ID(), m.State(), m.Total(), m.Tasks(), m.Executors()
		})
		s.Agents = append(s.Agents, x)
		s.link(c, a.name)
	}
	for _, cl := range c.clients {
		if c.engine.runs(cl.node) && !slices.Contains(s.Schedulers, cl.node) {
			s.Schedulers = append(s.Schedulers, cl.node)
			s.link(c, cl.node)
		}
	}
	return s
}

// link adds the link between a node and the master, if there is one.
func (s *Snapshot) link(c *Cluster, with msg.Node) {
	if leader := c.Leader(); c.engine.network().Linked(leader, with) {
		s.Links = append(s.Links, [2]msg.Node{leader, with})
	}
}

// String returns the snapshot as text, one line for each object, in the order of their ids.
func (s Snapshot) String() string {
	var b strings.Builder
	put := func(kind, format string, args ...any) {
		fmt.Fprintf(&b, "%-10s %s\n", kind, fmt.Sprintf(format, args...))
	}
	put("time", "%.3fs", s.Elapsed.Seconds())
	switch {
	case !s.HasMaster:
		put("master", "none")
	case !s.Leading:
		put("master", "%s does not lead yet", s.Master.Master.ID)
	default:
		put("master", "%s leads", s.Master.Master.ID)
	}
	for i, a := range s.Master.Agents {
		k := s.Books[i]
		borrowed := ""
		if !k.Borrowed.IsEmpty() {
			borrowed = " | borrowed " + k.Borrowed.Unallocate().String()
		}
		put("agent", "%s: total %s | used %s | offered %s | free %s%s", a, k.Total, k.Allocated.Unallocate(), k.Offered.Unallocate(), k.Free, borrowed)
	}
	for _, a := range s.Master.Recovered {
		put("agent", "%s", a)
	}
	for _, a := range s.Master.Unreachable {
		put("agent", "%s", a)
	}
	for _, a := range s.Master.Gone {
		put("agent", "%s", a)
	}
	for _, f := range s.Master.Frameworks {
		put("framework", "%s at %s, roles %s, %d offers", f, cmp.Or(f.Node, "nowhere"), roles(f), offersOf(s.Master.Offers, f.Info.ID))
	}
	for _, o := range s.Master.Offers {
		put("offer", "%s of %s to %s for %s: %s", o.ID, o.Agent, o.Framework, o.Role, o.Resources)
	}
	for _, t := range s.Master.Tasks {
		put("task", "%s for %s: %s", t, t.Role, t.Resources.Unallocate())
	}
	for _, o := range s.Master.Operations {
		put("operation", "%s", o)
	}
	for _, t := range s.Done {
		put("done", "%s", t)
	}
	for _, o := range s.DoneOperations {
		put("done", "%s", o)
	}
	s.processes(put)
	return b.String()
}

// processes prints the part of the snapshot that does not come from the master.
func (s Snapshot) processes(put func(kind, format string, args ...any)) {
	for _, a := range s.Agents {
		if a.Runs {
			put("process", "%s: %s, %d tasks, %d executors", a.Name, a.State, len(a.Tasks), len(a.Executors))
		} else {
			put("process", "%s: does not run", a.Name)
		}
	}
	for _, n := range s.Schedulers {
		put("process", "%s: runs", n)
	}
	for _, l := range s.Links {
		put("link", "%s with %s", l[0], l[1])
	}
	for _, x := range s.Faults {
		put("fault", "%s", x)
	}
}

func roles(f master.FrameworkReport) string {
	names := make([]string, len(f.Info.Roles))
	for i, r := range f.Info.Roles {
		names[i] = string(r)
	}
	return orNone(strings.Join(names, ", "))
}

func offersOf(offers []msg.Offer, f offer.FrameworkID) (n int) {
	for _, o := range offers {
		if o.Framework == f {
			n++
		}
	}
	return n
}

func nodes(agents []master.AgentReport) string {
	names := make([]string, len(agents))
	for i, a := range agents {
		names[i] = string(a.Node)
	}
	return strings.Join(names, ", ")
}

func orNone(s string) string { return cmp.Or(s, "none") }

// mostDeserted limits the frameworks of one name that a dump lists, if they have neither a scheduler nor a task. A scheduler that keeps
// subscribing without its id leaves hundreds.
const mostDeserted = 3

// foldedString is String with a count in place of the further deserted frameworks.
func (s Snapshot) foldedString() string {
	hasTasks := map[offer.FrameworkID]bool{}
	for _, t := range s.Master.Tasks {
		hasTasks[t.Framework] = true
	}

	deserted := map[string]int{} // by name
	s.Master.Frameworks = slices.DeleteFunc(slices.Clone(s.Master.Frameworks), func(f master.FrameworkReport) bool {
		if f.State != master.FrameworkDisconnected || hasTasks[f.Info.ID] {
			return false
		}
		deserted[f.Info.Name]++
		return deserted[f.Info.Name] > mostDeserted
	})

	text := s.String()
	for _, name := range slices.Sorted(maps.Keys(deserted)) {
		if more := deserted[name] - mostDeserted; more > 0 {
			text += fmt.Sprintf("%-10s %d more frameworks named %s are disconnected, and have no task\n", "note", more, name)
		}
	}
	return text
}

// Dump returns the text that a failing test logs: the snapshot and the last events, one line each, in a fixed order. They include each
// launch and Kill at the time of the call, also if it was lost. Routine events, such as declined offers, a repeated Kill and the normal
// start of an executor, are folded into one line. Earlier faults, calls and changes of tasks are shown, too. Ids that were assigned by
// master number n begin with M<n>. Each start of an executor is named X<n>.
//
// If a scheduler has missed the end or the return of a task, a note after the snapshot says what it last heard, and what the master knows.
func (c *Cluster) Dump() string {
	c.t.Helper()
	s := c.Snapshot()
	state := s.foldedString()

	if c.trial == nil { // CheckScheduler has its own notes
		for _, note := range c.events.missedUpdates(s) {
			state += fmt.Sprintf("%-10s %s\n", "note", note)
		}
	}

	return fmt.Sprintf("the cluster (seed %d):\n%s%s", c.cfg.seed, c.events.brief(state), c.events.tell(c.cfg.shown))
}
