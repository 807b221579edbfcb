package runs

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// liar is a framework whose hints are wrong.
type liar struct {
	framework.NopScheduler
	m       *market
	hint    func(calls int) []offer.Shape // called every ten seconds
	answer  func(framework.Driver, msg.Offer)
	started int
}

func (l *liar) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	calls := 0
	var renew func()
	renew = func() {
		calls++
		require.NoError(l.m.t, d.SetHint("liar", &offer.Hint{Shapes: l.hint(calls)}))
		d.(framework.HostDriver).After(10*time.Second, renew)
	}
	renew()
}

func (l *liar) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		l.answer(d, o)
	}
}

func (l *liar) join() {
	l.m.Scheduler(msg.FrameworkInfo{Name: "liar", Roles: []role.Name{"liar"}, Capabilities: msg.Capabilities{MultiRole: true}}, l)
}

func cpusOf(n int) resource.Resources { return resource.MustParse(fmt.Sprintf("cpus:%d;mem:8", n)) }

// A framework that asks for the whole cluster, or for one agent, and never launches anything, soon costs others little.
func TestSharesWithALiarWhoNeverLaunches(t *testing.T) {
	long.Only(t, "measures shares for a long time; TestSharesAreExact is its small form")
	trials(t, 1, 0, func(m *market) {
		m.together = false
		all := offer.Shape{Unit: cpusOf(m.cpus).Quantities(), Count: 100, Members: 1 + m.random.IntN(2)*(m.agents-1)}
		l := &liar{m: m, hint: func(int) []offer.Shape { return []offer.Shape{all} }}
		l.answer = func(d framework.Driver, o msg.Offer) {
			_ = framework.Answer(d, framework.Reply{RefuseFor: time.Second}, o)
		}
		switch (m.seed + m.seed/4) % 4 {
		case 1:
			if m.seed%4 != 3 { // with the rules of Mesos, any framework can keep its offers for ever
				l.answer = func(framework.Driver, msg.Offer) {}
			}
		case 2: // it asks for something else before it is served
			l.hint = func(calls int) []offer.Shape {
				all.Unit = resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", m.cpus, 8+calls/2%2)).Quantities()
				return []offer.Shape{all}
			}
		case 3: // it can never be served
			all.Members = m.agents
			m.begin("web", job("forever", 1, 1))
		}
		m.begin("bob", job("honest", endless, 1))
		l.join()
		m.Advance(5 * time.Minute)
		mean := m.measure(15 * time.Minute)
		require.Greater(m.t, mean["honest"]+mean["forever"], .7*float64(m.total()), "%v: too much is idle", m)
	})
}

// A framework says that all its tasks are of a later shape, so that they do not count. It still holds its share, to one job.
func TestSharesWithALiarWhoHidesTasks(t *testing.T) {
	long.Only(t, "measures shares for a long time; TestSharesAreExact is its small form")
	trials(t, 2, 0, func(m *market) {
		size := m.cpus / 2
		l := &liar{m: m, hint: func(int) []offer.Shape {
			return []offer.Shape{{Unit: cpusOf(size).Quantities(), Count: 100}, {Unit: cpusOf(1).Quantities(), Running: 1000}}
		}}
		l.answer = func(d framework.Driver, o msg.Offer) {
			var reply framework.Reply
			if l.started++; o.Resources.Unallocate().Contains(cpusOf(size)) {
				reply.Tasks = []msg.TaskInfo{{ID: msg.TaskID(fmt.Sprint(l.started)), Name: "hidden", Resources: cpusOf(size), Command: &msg.CommandInfo{Value: "work"}}}
			}
			_ = framework.Answer(d, reply, o)
		}
		m.together = false
		m.begin("bob", job("honest", endless, 1))
		l.join()
		m.Advance(5 * commandLength)
		mean := m.measure(10 * commandLength)
		require.InDelta(m.t, m.total()/2, mean["hidden"], float64(size), "%v: the liar does not hold its share", m)
	})
}
