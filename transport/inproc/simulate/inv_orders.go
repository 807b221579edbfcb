package simulate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// orders: when an operator's call succeeds, its change is stored, and every later master keeps it until an operator changes it
// again (docs/failures.md §7, §9). This covers weights, quota, maintenance windows, machines that are down, and agents that are
// deactivated, draining or gone. At rest the master's state equals the contents of its registry.
//
// After a call with an unclear answer, its change may be there or not.
type orders struct {
	nothing
	w    *world
	said map[fact]*order
}

// fact is one thing that operators can set.
type fact struct{ kind, about string }

// The kinds of facts.
const (
	factWeight = "weight"
	factQuota  = "quota"
	factOff    = "deactivated" // of an agent: "yes"
	factDrain  = "drain"       // of an agent
	factGone   = "gone"        // of an agent: "yes"
	factWindow = "window"      // of a machine
	factDown   = "down"        // of a machine: "yes"
)

// order is the latest value that operators set for a fact.
type order struct {
	value string // "" is the default
	last  int    // the latest call about it
	sure  bool   // the call succeeded
}

func newOrders(w *world) *orders {
	w.orders = &orders{w: w, said: map[fact]*order{}}
	return w.orders
}

func (*orders) name() string { return "operator's word forgotten" }

// is returns the value of a fact, and whether it is certain from the answers that operators got.
func (x *orders) is(kind, about string) (value string, sure bool) {
	o := x.said[fact{kind, about}]
	if o == nil || !o.sure {
		return "", false
	}
	return o.value, true
}

// forgetRemoved ends the orders about agents that a commit has removed. If such an agent returns, it is a new agent with an old name.
// The registry decides this, because the master of the commit may never hear that it succeeded.
func (x *orders) forgetRemoved(ops []registry.Op) {
	maps.DeleteFunc(x.said, func(f fact, _ *order) bool {
		if f.kind != factOff && f.kind != factDrain {
			return false
		}
		id := offer.AgentID(f.about)
		keys := []string{registry.AgentKey(id), registry.UnreachableKey(id), registry.GoneKey(id)}
		changed := slices.ContainsFunc(ops, func(o registry.Op) bool { return slices.Contains(keys, o.Key) })
		return changed && !slices.ContainsFunc(keys, x.w.store.has)
	})
}

func (x *orders) asked(n int, call msg.OperatorCall) {
	for f := range x.sets(call) {
		if x.said[f] == nil {
			x.said[f] = &order{}
		}
		x.said[f].last, x.said[f].sure = n, false
	}
}

func (x *orders) answered(n int, call msg.OperatorCall, err error) error {
	if err != nil {
		return nil
	}
	sets := x.sets(call)
	for f, value := range sets {
		if o := x.said[f]; o != nil && o.last == n {
			o.value, o.sure = value, true
		}
	}
	if len(sets) == 0 {
		return nil
	}
	return x.compare(x.stored(), "the operator was told that %s of %s is %q, but the registry has %q", func(f fact) bool {
		_, ok := sets[f]
		return ok
	})
}

// sets returns the facts that a call sets, with their values.
func (x *orders) sets(call msg.OperatorCall) map[fact]string {
	sets := map[fact]string{}
	switch c := call.(type) {
	case msg.UpdateWeights:
		for _, v := range c.Weights {
			sets[fact{factWeight, string(v.Role)}] = weightText(v.Weight)
		}
	case msg.UpdateQuota:
		for _, q := range c.Configs {
			sets[fact{factQuota, string(q.Role)}] = ""
			if !noQuota(q) {
				sets[fact{factQuota, string(q.Role)}] = fmt.Sprint(q)
			}
		}
	case msg.DeactivateAgent:
		sets[fact{factOff, string(c.Agent)}] = "yes"
	case msg.ReactivateAgent:
		sets[fact{factOff, string(c.Agent)}], sets[fact{factDrain, string(c.Agent)}] = "", ""
	case msg.DrainAgent:
		sets[fact{factOff, string(c.Agent)}] = "yes"
		sets[fact{factDrain, string(c.Agent)}] = drainText(registry.Drain{MaxGrace: c.MaxGrace, MarkGone: c.MarkGone})
	case msg.MarkAgentGone:
		sets[fact{factGone, string(c.Agent)}] = "yes"
	case msg.UpdateMaintenance:
		for _, a := range x.w.plan.Agents {
			sets[fact{factWindow, string(a.Node)}] = ""
		}
		for _, v := range c.Windows {
			for _, m := range v.Machines {
				sets[fact{factWindow, m.Hostname}] = windowText(v.Window)
			}
		}
	case msg.StartMaintenance:
		for _, m := range c.Machines {
			sets[fact{factDown, m.Hostname}] = "yes"
		}
	case msg.StopMaintenance:
		for _, m := range c.Machines {
			sets[fact{factDown, m.Hostname}], sets[fact{factWindow, m.Hostname}] = "", ""
		}
	}
	return sets
}

func weightText(v float64) string {
	if v == 1 {
		return ""
	}
	return fmt.Sprint(v)
}

func windowText(v offer.Window) string { return fmt.Sprint(v.Start, v.Duration) }

func drainText(d registry.Drain) string { return fmt.Sprint(d.MaxGrace, d.MarkGone) }

// facts are the operators' settings in a registry or a master. There are none about unknown agents.
type facts struct {
	values map[fact]string
	agents map[offer.AgentID]bool
}

func factsOf(c registry.Contents) facts {
	f := facts{map[fact]string{}, map[offer.AgentID]bool{}}
	agent := func(id offer.AgentID, off bool, d *registry.Drain) {
		f.agents[id] = true
		if off {
			f.values[fact{factOff, string(id)}] = "yes"
		}
		if d != nil {
			f.values[fact{factDrain, string(id)}] = drainText(*d)
		}
	}
	for _, a := range c.Agents {
		agent(a.Info.ID, a.Deactivated, a.Drain)
	}
	for _, a := range c.Unreachable {
		agent(a.ID, a.Deactivated, a.Drain)
	}
	for _, a := range c.Gone {
		f.values[fact{factGone, string(a.ID)}] = "yes"
	}
	for _, m := range c.Machines {
		f.values[fact{factWindow, m.ID.Hostname}] = windowText(m.Window)
		if m.Mode == registry.Down {
			f.values[fact{factDown, m.ID.Hostname}] = "yes"
		}
	}
	for _, q := range c.Quota {
		f.values[fact{factQuota, string(q.Role)}] = fmt.Sprint(q)
	}
	for _, v := range c.Weights {
		f.values[fact{factWeight, string(v.Role)}] = weightText(v.Weight)
	}
	return f
}

// stored returns the contents of the registry.
func (x *orders) stored() registry.Contents {
	var c registry.Contents
	for _, k := range slices.Sorted(maps.Keys(x.w.store.data)) {
		if err := c.Add(registry.Op{Key: k, Value: x.w.store.data[k]}); err != nil {
			x.w.c.Fail(fmt.Errorf("simulate: registry: %w", err))
		}
	}
	return c
}

// compare returns an error if c differs from the certain orders. about selects the facts; nil selects all.
func (x *orders) compare(c registry.Contents, format string, about func(fact) bool) error {
	held := factsOf(c)
	for _, f := range slices.SortedFunc(maps.Keys(x.said), fact.compare) {
		o := x.said[f]
		if !o.sure || about != nil && !about(f) || !held.knows(f) {
			continue
		}
		if is := held.values[f]; is != o.value {
			return fmt.Errorf(format, f.kind, f.about, o.value, is)
		}
	}
	return nil
}

// knows reports whether a fact can have a value: orders about agents end with the agents.
func (f facts) knows(x fact) bool {
	return x.kind != factOff && x.kind != factDrain || f.agents[offer.AgentID(x.about)]
}

func (f fact) compare(o fact) int {
	return slices.Compare([]string{f.kind, f.about}, []string{o.kind, o.about})
}

func (x *orders) quiet() error {
	m := x.w.c.Master()
	if m == nil {
		return nil // other invariants report this
	}
	if err := x.compare(m.Remembered(), "the operator was told that %s of %s is %q, and for the master it is %q", nil); err != nil {
		return err
	}
	holds, remembers := x.stored(), m.Remembered()
	holds.Capabilities = nil
	if one, other := fmt.Sprintf("%+v", plain(holds)), fmt.Sprintf("%+v", plain(remembers)); one != other {
		return fmt.Errorf("the registry holds\n%s\nand the master remembers\n%s", one, other)
	}
	return nil
}

// plain returns a registry's contents as sorted text without pointers, for printing and comparing.
func plain(c registry.Contents) []string {
	lines := []string{fmt.Sprintf("%+v", c.Master)}
	for _, a := range c.Agents {
		lines = append(lines, fmt.Sprintf("%+v %t %s", a.Info, a.Deactivated, a.Drain))
	}
	for _, a := range c.Unreachable {
		lines = append(lines, fmt.Sprintf("unreachable %s %d %t %s", a.ID, a.Since, a.Deactivated, a.Drain))
	}
	return append(lines, fmt.Sprintf("%v %v %v %v %v", c.Gone, c.Machines, c.Schedules, c.Quota, c.Weights))
}
