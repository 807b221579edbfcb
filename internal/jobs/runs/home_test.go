package runs

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// twins is a world with two agents on one host. Both have a volume "data", and the command of r1 has started on one of them.
type twins struct {
	*world
	home, other msg.Node
}

var twinsMachine = []msg.MachineID{{Hostname: "host"}}

func newTwins(t *testing.T, seed uint64, flags Options, ports [2]int) *twins {
	w := &twins{}
	opts := []offertest.Option{offertest.WithSeed(seed), offertest.WithRules(offer.DefaultRules(offer.V2)),
		offertest.WithTasks(func(task *offertest.Task) {
			require.NotEqual(t, w.other, task.Agent, "the command has started on other files")
			task.Running()
		})}
	for i, name := range []msg.Node{"a", "b"} {
		info := msg.AgentInfo{Hostname: "host", Port: ports[i], Resources: resource.MustParse("cpus:2;mem:128;disk:10")}
		opts = append(opts, offertest.WithAgent(name, info))
	}
	w.world = newWorld(t, offertest.New(t, opts...), seed)

	db := job("db", 1, 1)
	db.Needs = db.Needs.Add(w.addVolumes())
	w.start()
	w.submit("ann", db, flags)
	w.Advance(5 * time.Second)

	w.home = w.Tasks()[0].Agent
	w.other = map[msg.Node]msg.Node{"a": "b", "b": "a"}[w.home]
	return w
}

// maintain shuts both agents down, and does not start them.
func (w *twins) maintain() {
	window := msg.MaintenanceWindow{Machines: twinsMachine, Window: offer.Window{Start: w.Now(), Duration: time.Hour}}
	require.NoError(w.t, w.Operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{window}}))
	require.NoError(w.t, w.Operate(msg.StartMaintenance{Machines: twinsMachine}))
	w.Advance(10 * time.Second)
	require.NoError(w.t, w.Operate(msg.StopMaintenance{Machines: twinsMachine}))
}

// upgrade restarts the Service on what release bc11ffe3 would have stored.
func (w *twins) upgrade() {
	w.crash()
	delete(w.data, nodesPrefix+"r1")
	w.start()
}

func (w *twins) why() string {
	r := w.report("ann", "r1")
	r.explain(w.Ask)
	return r.Reason
}

func TestCommandFollowsItsVolumeToANewAgentID(t *testing.T) {
	outages := []func(*twins){
		(*twins).maintain,
		func(w *twins) { w.maintain(); w.upgrade() },
		func(w *twins) { w.crash(); w.maintain(); w.upgrade() },
		func(w *twins) { // the end of the attempt is lost with the master
			w.crash()
			w.maintain()
			w.KillLeader()
			w.StartMaster()
			w.start()
		},
		func(w *twins) { // the master does not hear of the shutdown
			heal := w.Partition(w.home, "master")
			w.StopAgent(w.home)
			w.Advance(11 * time.Minute)
			heal()
		},
		func(w *twins) { // the agent leaves again around the next launch
			w.maintain()
			w.RestartAgent(w.home)
			w.Advance(time.Second + time.Duration(w.random.IntN(3000))*time.Millisecond)
			w.StopAgent(w.home)
			w.restart()
		},
	}

	for seed := range long.Seeds(t, long.Or(t, 24, 2)) {
		w := newTwins(t, seed, []Options{restart, {Retries: 20}}[seed%2], [2]int{5051, 5052})
		for _, i := range w.random.Perm(len(outages)) {
			outages[i](w)
			w.RestartAgent(w.other)
			w.Advance(time.Duration(1+w.random.IntN(90)) * time.Second)
			require.Empty(t, w.Tasks())

			w.RestartAgent(w.home)
			w.Advance(longestPause + 15*time.Second)
			require.Len(t, w.Tasks(), 1, "seed %d, outage %d: %v", seed, i, w.report("ann", "r1"))
		}
		if r := w.service.runs[1]; r.Restart {
			require.LessOrEqual(t, len(r.nodes), 2, "old ids are forgotten")
		}

		w.kill("ann", "r1")
		w.Advance(time.Minute)
		w.skip(keepEnded)
		require.NotContains(t, w.data, nodesPrefix+"r1")
	}
}

func TestAnotherWorkDirectoryAtTheSameAddressIsNotHome(t *testing.T) {
	w := newTwins(t, 1, restart, [2]int{5051, 5051})
	w.maintain()
	w.restart()
	w.RestartAgent(w.other)
	w.Advance(time.Minute)
	require.Contains(t, w.why(), "another work directory")

	w.RestartAgent(w.home)
	w.Advance(10 * time.Second)
	require.Len(t, w.Tasks(), 1)
}

func TestAmbiguousHomeWaitsAndSaysSo(t *testing.T) {
	for ports, homeReturns := range map[[2]int]bool{{5051, 5052}: false, {0, 0}: false, {5051, 5051}: true} {
		w := newTwins(t, 1, restart, ports)
		w.maintain()
		w.crash()
		w.RestartAgent(w.other)
		if homeReturns {
			w.RestartAgent(w.home)
		}
		w.Advance(10 * time.Second)

		w.upgrade()
		w.Advance(time.Minute)
		require.Empty(t, w.Tasks())
		require.Contains(t, w.why(), "it is ambiguous which agent has the data", fmt.Sprint(ports))
	}
}

func TestHealthyServiceReadsAndStoresNothing(t *testing.T) {
	w := newTwins(t, 1, restart, [2]int{5051, 5052})
	before := maps.Clone(w.data)
	w.service.cfg.Ask = func(string, msg.OperatorCall, func(master.Result)) { t.Error("it asks the master") }
	w.Advance(time.Minute)
	require.Equal(t, before, w.data)
}
