package starve_test

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const endless = 100_000

// habits describe a framework. With the zero value it declines all offers at once.
type habits struct {
	weight float64
	joins  time.Duration

	tasks    int  // that wait at first
	replaces bool // a new task waits for each one that ends
	task     string
	executor string // it runs while the framework has tasks on its agent
	lasts    time.Duration
	even     bool  // all tasks last equally long
	hosts    []int // the only agents that will do; its hint does not say so
	members  int   // so many tasks start together, each on an agent of its own

	delay   time.Duration // until it reads an offer
	keeps   time.Duration // an unused offer
	merges  bool          // it uses all offers of an agent together
	deaf    bool          // it ignores rescinds
	refuses time.Duration

	unit   string // of its hint; "": it sends none
	shapes bool
	gangs  bool // its hint has the members, and they may share an agent
	stale  bool // it sends its hint only once
}

func (h habits) String() string {
	return fmt.Sprintf("weight %v, joins %v; %d of %q+%q for %v (even %t, replaces %t), hosts %v, members %d; "+
		"delay %v, keeps %v, merges %t, refuses %v; hint %q (shapes %t, stale %t)",
		h.weight, h.joins, h.tasks, h.task, h.executor, h.lasts, h.even, h.replaces, h.hosts, h.members,
		h.delay, h.keeps, h.merges, h.refuses, h.unit, h.shapes, h.stale)
}

type framework struct {
	habits
	c       *cluster
	id      offer.FrameworkID
	role    role.Name
	needs   resource.Resources // of a task
	once    resource.Resources // of an executor
	kept    []offer.Offer
	running map[offer.AgentID]int
	watch   func(offer.Offer) // nil: nobody does

	offers, recalls, launched, lost int
}

func (f *framework) join() {
	f.needs = resource.MustParse(f.task)
	f.once = resource.MustParse(f.executor)

	c := f.c
	c.ok(c.a.SetWeights(c.now, []role.Weight{{Role: f.role, Weight: cmp.Or(f.weight, 1)}}))
	c.ok(c.a.AddFramework(c.now, offer.FrameworkSpec{ID: f.id, Roles: []role.Name{f.role}}))
	f.sendHint()
}

func (f *framework) sendHint() {
	if f.unit == "" || f.stale && f.launched > 0 {
		return
	}

	h := offer.Hint{Unit: resource.MustParse(f.unit).Quantities(), Count: f.tasks}
	if f.shapes {
		h.Shapes = []offer.Shape{{Unit: h.Unit, Count: h.Count}}
	}
	if f.gangs {
		h.Shapes = []offer.Shape{{Unit: h.Unit, Count: h.Count, Members: f.members}}
	}
	f.c.ok(f.c.a.SetHint(f.c.now, f.id, f.role, &h))
}

// submit adds waiting tasks.
func (f *framework) submit(tasks int) {
	f.tasks += tasks
	f.sendHint()
	f.place()
}

func (f *framework) offered(o offer.Offer) {
	f.offers++
	if f.watch != nil {
		f.watch(o)
	}

	f.c.after(f.delay, func() {
		if !f.isOpen(o) && !f.deaf {
			return
		}

		f.kept = append(f.kept, o)
		f.place()
		if f.keeps == 0 {
			f.decline(o)
		} else {
			f.c.after(f.keeps, func() { f.decline(o) })
		}
	})
}

// decline declines o, unless it has ended.
func (f *framework) decline(o offer.Offer) {
	if f.forget(o.ID) && f.isOpen(o) {
		_, err := f.c.a.Answer(f.c.now, offer.Reply{RefuseFor: f.refuses}, o.ID)
		f.c.ok(err)
	}
}

func (f *framework) isOpen(o offer.Offer) bool {
	_, open := f.c.a.Outstanding(o.ID)
	return open
}

func (f *framework) rescinded(r offer.Rescind) {
	if r.Reason == offer.RescindTrial {
		f.recalls++
	}
	if !f.deaf {
		f.forget(r.Offer)
	}
}

func (f *framework) forget(id offer.OfferID) bool {
	before := len(f.kept)
	f.kept = slices.DeleteFunc(f.kept, func(o offer.Offer) bool { return o.ID == id })
	return len(f.kept) < before
}

// A site is room on one agent for at least one task.
type site struct {
	agent  offer.AgentID
	offers []offer.OfferID
	room   resource.Resources
}

// place launches all jobs that fit into the kept offers.
func (f *framework) place() {
	members := max(f.members, 1)
	for f.tasks >= members {
		sites := f.findSites(members)
		if len(sites) > 0 && f.holdsWholeGang(sites[0]) {
			sites = sites[:1]
		} else if len(sites) < members {
			return
		}

		for _, s := range sites {
			f.launch(s)
		}
		f.sendHint()
	}
}

func (f *framework) holdsWholeGang(s site) bool {
	var all resource.Resources
	for range f.members {
		all = all.Add(f.needs)
	}
	return f.gangs && s.room.Contains(all)
}

func (f *framework) findSites(most int) (sites []site) {
	for _, first := range f.kept {
		isTaken := slices.ContainsFunc(sites, func(s site) bool { return s.agent == first.Agent })
		if len(sites) == most || isTaken || f.hosts != nil && !slices.Contains(f.hosts, f.c.agents[first.Agent]) {
			continue
		}

		s := site{agent: first.Agent}
		for _, o := range f.kept {
			if o.ID == first.ID || f.merges && o.Agent == s.agent {
				s.offers = append(s.offers, o.ID)
				s.room = s.room.Add(o.Resources)
			}
		}
		if s.room.Contains(f.needs.Add(f.newExecutor(s.agent))) {
			sites = append(sites, s)
		}
	}
	return sites
}

func (f *framework) newExecutor(g offer.AgentID) resource.Resources {
	if f.running[g] > 0 {
		return resource.Resources{}
	}
	return f.once
}

func (f *framework) launch(s site) {
	most := f.tasks
	if f.holdsWholeGang(s) {
		most = f.members
	} else if f.members > 1 {
		most = 1
	}

	c, used, count := f.c, f.newExecutor(s.agent), 0
	for ; count < most && s.room.SubSaturating(used).Contains(f.needs); count++ {
		used = used.Add(f.needs)
	}
	for _, id := range s.offers {
		f.forget(id)
	}

	where, err := c.a.Answer(c.now, offer.Reply{Used: used, RefuseFor: f.refuses}, s.offers...)
	if err != nil && f.deaf {
		f.lost += count
		return
	}
	c.ok(err)
	c.log(f.id, "launches", s.agent, count)

	f.tasks -= count
	f.launched += count
	f.running[s.agent] += count
	for range count {
		lasts := f.lasts
		if !f.even {
			lasts = lasts/2 + time.Duration(c.random.Int64N(int64(lasts)))
		}
		c.after(lasts, func() { f.end(where) })
	}
}

func (f *framework) end(where offer.Allocation) {
	c := f.c
	c.ok(c.a.ReleaseTask(c.now, offer.Task{Allocation: where, Resources: f.needs}))

	f.running[where.Agent]--
	if f.running[where.Agent] == 0 && !f.once.IsEmpty() {
		c.ok(c.a.ReleaseTask(c.now, offer.Task{Allocation: where, Resources: f.once}))
	}
	if f.replaces {
		f.submit(1)
	}
}

// shareOf returns the dominant share of its tasks and of the offers that it keeps.
func (f *framework) shareOf(total resource.Resources) (share float64) {
	for _, name := range []string{"cpus", "mem"} {
		var held resource.Scalar
		for _, o := range f.kept {
			held += o.Resources.Quantity(name)
		}
		for _, tasks := range f.running {
			held += resource.Scalar(tasks) * f.needs.Quantity(name)
		}
		share = max(share, held.Float()/total.Quantity(name).Float())
	}
	return share
}
