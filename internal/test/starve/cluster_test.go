package starve_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// cluster runs an allocator and its frameworks in virtual time. It sees only what frameworks see.
type cluster struct {
	t          testing.TB
	a          *offer.Allocator
	random     *rand.Rand
	now        offer.Time
	events     []event // the earliest first
	agents     map[offer.AgentID]int
	frameworks map[offer.FrameworkID]*framework
	verbose    bool
}

type event struct {
	at offer.Time
	do func()
}

var v2 = offer.DefaultRules(offer.V2)

func newCluster(t testing.TB, cfg offer.Config, agents ...string) *cluster {
	a, err := offer.New(cfg)
	c := &cluster{
		t: t, a: a, random: rand.New(rand.NewPCG(cfg.Seed, 2)),
		agents: map[offer.AgentID]int{}, frameworks: map[offer.FrameworkID]*framework{},
	}
	c.ok(err)

	for i, total := range agents {
		c.agents[agentID(i)] = i
		c.ok(a.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: resource.MustParse(total)}))
	}
	return c
}

func agentID(i int) offer.AgentID { return offer.AgentID(fmt.Sprint("agent", i)) }

func (c *cluster) ok(err error) {
	if err != nil {
		c.t.Helper()
		c.t.Fatal(err)
	}
}

func (c *cluster) log(what ...any) {
	if c.verbose {
		fmt.Println(time.Duration(c.now).Round(time.Millisecond), what)
	}
}

func (c *cluster) after(d time.Duration, do func()) {
	at := c.now.Add(d)
	place := sort.Search(len(c.events), func(i int) bool { return c.events[i].at > at })
	c.events = slices.Insert(c.events, place, event{at, do})
}

// add adds a framework with a role of its own.
func (c *cluster) add(h habits) *framework {
	name := fmt.Sprint("f", len(c.frameworks))
	f := &framework{habits: h, c: c, id: offer.FrameworkID(name), role: role.Name(name), running: map[offer.AgentID]int{}}
	c.frameworks[f.id] = f
	c.after(h.joins, f.join)
	return f
}

// run lets d pass.
func (c *cluster) run(d time.Duration) {
	end := c.now.Add(d)
	for {
		due, _ := c.a.NextDeadline() // the rules have a timer
		switch {
		case len(c.events) > 0 && c.events[0].at <= min(due, end):
			e := c.events[0]
			c.events = c.events[1:]
			c.now = max(c.now, e.at)
			e.do()
		case due <= end:
			c.now = max(c.now, due)
			c.poll()
		default:
			c.now = end
			c.ok(c.a.Check())
			return
		}
	}
}

func (c *cluster) poll() {
	var batch offer.Batch
	c.a.Poll(c.now, &batch)

	for _, r := range batch.Rescinded {
		c.log(r.Framework, "loses", r.Agent, r.Reason)
		c.frameworks[r.Framework].rescinded(r)
	}
	for _, o := range batch.Offers {
		c.log(o.Framework, "is offered", o.Agent, o.Resources)
		c.frameworks[o.Framework].offered(o)
	}
}
