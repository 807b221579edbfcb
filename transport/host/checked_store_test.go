package host_test

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

var errNoSpace = errors.New("no space left")

// diskFault says how commits fail. The zero value is a good disk.
type diskFault struct {
	err     error
	writes  func([]registry.Op) []registry.Op // what the store gets in spite of err; nil: nothing
	readErr error
}

func allOps(ops []registry.Op) []registry.Op { return ops }

// badDisk holds a master's store and its log.
type badDisk struct {
	mu     sync.Mutex
	memory registry.Memory
	fault  diskFault
	log    strings.Builder
}

func (d *badDisk) set(fault diskFault) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = fault
}

func (d *badDisk) Write(line []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.log.Write(line)
}

func (d *badDisk) timesLogged(text string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return strings.Count(d.log.String(), text)
}

func (d *badDisk) Load(ctx context.Context, each func(registry.Op) error) (registry.Revision, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	at, err := d.memory.Load(ctx, each)
	return at, errors.Join(err, d.fault.readErr)
}

func (d *badDisk) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.fault.err == nil {
		return d.memory.Commit(ctx, at, ops)
	}
	if d.fault.writes != nil {
		_, _ = d.memory.Commit(ctx, at, d.fault.writes(ops))
	}
	return 0, d.fault.err
}

// busyPool has one worker, which is full of small endless jobs.
type busyPool struct {
	t       *testing.T
	disk    badDisk
	master  *host.MasterNode
	jobs    *batch.Scheduler
	running sync.WaitGroup
}

func startBusyPool(t *testing.T) *busyPool {
	p := &busyPool{t: t}
	t.Cleanup(p.running.Wait)
	network := inproc.NewLive(inproc.Config{})

	var err error
	cfg := master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
	logger := slog.New(slog.NewTextHandler(&p.disk, nil))
	p.master, err = host.OpenMaster(t.Context(), network, cfg, host.WithStore(&p.disk), host.WithLogger(logger))
	require.NoError(t, err)
	p.running.Go(func() { _ = p.master.Run(t.Context()) })

	endless := host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
		<-ctx.Done()
		return nil, nil
	})
	worker := agent.Config{Info: msg.AgentInfo{Hostname: "worker", Resources: resource.MustParse("cpus:4;mem:1024")}}
	p.running.Go(func() { _ = host.RunAgent(t.Context(), network, worker, host.Executors{"f": endless}, withoutLog) })

	p.jobs, err = batch.New(batch.Config{})
	require.NoError(t, err)
	p.running.Go(func() { _ = host.RunScheduler(t.Context(), network, msg.FrameworkInfo{}, p.jobs, withoutLog) })

	for range 4 {
		p.call("ann", "cpus:1;mem:64")
	}
	time.Sleep(10 * time.Second)
	return p
}

func (p *busyPool) call(tenant role.Name, needs string) (cancel func()) {
	ctx, cancel := context.WithCancel(p.t.Context())
	job := queue.Job{Role: tenant, Needs: resource.MustParse(needs)}
	p.running.Go(func() { _, _ = p.jobs.Do(ctx, job, msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "f"}}) })
	return cancel
}

func (p *busyPool) callLarge() (cancel func()) { return p.call("bob", "cpus:2;mem:64") }

func (p *busyPool) hasMark() bool {
	var found registry.Contents
	_, err := p.disk.Load(p.t.Context(), found.Add)
	require.NoError(p.t, err)
	return len(found.AgentNames) > 0
}

func (p *busyPool) setWeight() error {
	return p.master.Operate(p.t.Context(), "", msg.UpdateWeights{Weights: []role.Weight{{Role: "eve", Weight: 2}}})
}

// docs/failures.md §7
func TestMarkFollowsLargeJobsThroughFullDisks(t *testing.T) {
	faults := []diskFault{{}, {err: errNoSpace}, {err: errNoSpace, writes: allOps}}

	for seed := range long.Seeds(t, long.Or(t, 200, 6)) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			p := startBusyPool(t)

			var cancel func() // of the large job that waits
			for range 1 + random.IntN(6) {
				p.disk.set(faults[random.IntN(len(faults))])
				if cancel == nil {
					cancel = p.callLarge()
				} else {
					cancel()
					cancel = nil
				}
				time.Sleep(time.Duration(random.IntN(25_000)) * time.Millisecond)
			}

			p.disk.set(diskFault{})
			time.Sleep(20 * time.Second)
			require.Equal(t, cancel != nil, p.hasMark(), "seed %d", seed)
			require.NoError(t, p.setWeight(), "seed %d", seed)
		})
	}
}

func TestFullDiskWarnsOnceAndStillEndsOtherChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startBusyPool(t)
		p.disk.set(diskFault{err: errNoSpace})
		p.callLarge()
		time.Sleep(time.Minute)

		require.Equal(t, 1, p.disk.timesLogged("the registry cannot be written"))
		require.NoError(t, p.master.Do(t.Context(), func(m *master.Machine) {
			if err := m.Check(); err != nil {
				t.Error(err)
			}
		}))
		require.ErrorIs(t, p.setWeight(), master.ErrResigned)
	})
}

func TestMarkWithAnUnknownResultEndsTheMaster(t *testing.T) {
	withForeignKey := func(ops []registry.Op) []registry.Op { return append([]registry.Op{{Key: "weights/x"}}, ops...) }
	onlyFirst := func(ops []registry.Op) []registry.Op { return ops[:1] }
	otherValue := func(ops []registry.Op) []registry.Op { return []registry.Op{ops[0], {Key: ops[1].Key}} }

	for name, fault := range map[string]diskFault{
		"timeout":       {err: context.DeadlineExceeded},
		"fsync":         {err: &fs.PathError{Op: "sync", Err: errNoSpace}, writes: allOps},
		"lost lease":    {err: registry.ErrStale},
		"broken store":  {err: errNoSpace, readErr: errNoSpace},
		"foreign write": {err: errNoSpace, writes: withForeignKey},
		"foreign value": {err: errNoSpace, writes: otherValue},
		"half a commit": {err: errNoSpace, writes: onlyFirst},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := startBusyPool(t)
			p.disk.set(fault)
			p.callLarge()
			time.Sleep(5 * time.Second)

			_, cause := p.master.Ended()
			require.ErrorIs(t, cause, fault.err, name)
		})
	}
}
