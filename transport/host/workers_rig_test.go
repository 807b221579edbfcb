package host_test

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// A farm is a master, a scheduler and workers, in virtual time. Each message takes a millisecond.
type farm struct {
	framework.NopScheduler
	t        *testing.T
	net      *inproc.Network
	registry registry.Store
	master   *host.MasterNode
	driver   framework.Driver

	mu        sync.Mutex
	offers    []msg.Offer
	statuses  map[msg.TaskID]msg.TaskStatus // the latest, up to the task's end
	standings []msg.Standing
}

var withoutLog = host.WithLogger(slog.New(slog.DiscardHandler))

func onFarm(t *testing.T, info msg.FrameworkInfo, test func(*testing.T, *farm)) {
	synctest.Test(t, func(t *testing.T) {
		f := &farm{t: t, net: inproc.NewLive(inproc.Config{Latency: time.Millisecond}), registry: registry.NewMemory(),
			statuses: map[msg.TaskID]msg.TaskStatus{}}
		f.startMaster()

		info.FailoverTimeout = time.Hour
		info.Roles = append(info.Roles, role.Name("team/ann"))
		n, err := host.OpenScheduler(t.Context(), f.net, framework.SchedulerConfig{Framework: info}, f, withoutLog)
		require.NoError(t, err)
		f.driver = n.Driver()
		f.run(n.Run, n.Close)

		test(t, f)
		require.NoError(t, f.master.Do(t.Context(), func(m *master.Machine) { err = m.Check() }))
		require.NoError(t, err)
	})
}

// run runs a node until the test ends, and gives it time to connect.
func (f *farm) run(run func(context.Context) error, end func() error) {
	var running sync.WaitGroup
	running.Go(func() { _ = run(context.Background()) })
	f.t.Cleanup(func() {
		_ = end()
		running.Wait()
	})

	synctest.Sleep(4 * time.Second) // unlike time.Sleep, this tells the race detector that stopped nodes have left their stores
}

func (f *farm) startMaster() {
	cfg := master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
	n, err := host.OpenMaster(f.t.Context(), f.net, cfg, host.WithStore(f.registry), withoutLog)
	require.NoError(f.t, err)

	f.master = n
	f.run(n.Run, n.Close)
}

func (f *farm) worker(name string, executors host.Executors, opts ...host.Option) *host.AgentNode {
	cfg := agent.Config{BootID: "boot", Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:8;mem:512")}}
	n, err := host.OpenAgent(f.t.Context(), f.net, cfg, executors, append(opts, withoutLog)...)
	require.NoError(f.t, err)

	f.run(n.Run, n.Close)
	return n
}

// launch sends tasks to the only agent, and returns its id.
func (f *farm) launch(tasks ...msg.TaskInfo) offer.AgentID {
	f.mu.Lock()
	defer f.mu.Unlock()
	require.NotEmpty(f.t, f.offers)

	var ids []msg.OfferID
	for _, o := range f.offers {
		ids = append(ids, o.ID)
	}

	on := f.offers[0].Agent
	for i := range tasks {
		tasks[i].Agent = on
		tasks[i].Resources = resource.MustParse("cpus:1;mem:32")
	}

	f.offers = nil
	require.NoError(f.t, f.driver.Launch(ids, msg.Filters{None: true}, tasks...))
	return on
}

func callOf(function msg.ExecutorID, id msg.TaskID) msg.TaskInfo {
	return msg.TaskInfo{ID: id, Executor: &msg.ExecutorInfo{ID: function}}
}

// status returns a task's status after two more seconds.
func (f *farm) status(id msg.TaskID) msg.TaskStatus {
	time.Sleep(2 * time.Second)

	f.mu.Lock()
	defer f.mu.Unlock()
	return f.statuses[id]
}

// standing returns the standing after two more seconds.
func (f *farm) standing() msg.Standing {
	time.Sleep(2 * time.Second)

	f.mu.Lock()
	defer f.mu.Unlock()
	return f.standings[len(f.standings)-1]
}

func (f *farm) ResourceOffers(_ framework.Driver, offers []msg.Offer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.offers = append(f.offers, offers...)
}

func (f *farm) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.statuses[s.Task].State.Terminal() {
		f.statuses[s.Task] = s
	}
}

func (f *farm) StandingChanged(_ framework.Driver, s msg.Standing) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.standings = append(f.standings, s)
}
