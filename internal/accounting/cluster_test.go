package accounting

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

const interval = 2 * time.Minute // between two writes

// lab is a simulated cluster whose masters each have a Meter. Its executors note when each task really runs.
type lab struct {
	t      *testing.T
	c      *inproc.Cluster
	random *rand.Rand
	meter  *Meter // nil: no master runs
	store  store
	tasks  []*realTask
	began  offer.Time // when the agents started
	closed bool       // no more tasks start
}

type realTask struct {
	user         string
	cpus         float64
	began, ended offer.Time
}

type launcher struct {
	framework.NopScheduler
	*lab
	n int
}

func (s *launcher) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		reply, needs := framework.Reply{RefuseFor: time.Minute}, resource.MustParse(fmt.Sprint("mem:1024;cpus:", 1+s.random.IntN(3)))
		if !s.closed && o.Resources.ContainsQuantities(needs.Quantities()) {
			s.n++
			reply.Tasks = []msg.TaskInfo{{ID: msg.TaskID(fmt.Sprint(s.n)), Resources: needs, Command: &msg.CommandInfo{Value: "work"}}}
		}
		_ = framework.Answer(d, reply, o)
	}
}

type worker struct {
	framework.NopExecutor
	*lab
	user string
}

func (w *worker) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	task := &realTask{user: w.user, cpus: t.Resources.Quantity("cpus").Float(), began: w.c.Now()}
	task.ended = task.began.Add(time.Duration(1+w.random.IntN(3600)) * time.Second)
	w.tasks = append(w.tasks, task)
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
	w.c.After(task.ended.Sub(task.began), func() {
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished})
		d.Stop()
	})
}

func newLab(t *testing.T, seed uint64) *lab {
	l := &lab{t: t, c: inproc.NewCluster(seed), random: rand.New(rand.NewPCG(seed, 1)), store: store{}}
	t.Cleanup(l.c.Close)
	l.c.Observe(func(o host.Observation) {
		if e, ok := o.What.(host.MasterEvent); ok && l.meter != nil {
			l.meter.Note(o.Time, e.Event)
		}
	})
	l.c.Advance(23 * time.Hour) // midnight comes soon
	l.startMaster()
	l.began = l.c.Now()
	executors := host.Executors{"": func(i host.StartInfo) framework.Executor { return &worker{lab: l, user: i.Framework.User} }}
	for _, name := range []msg.Node{"a", "b"} {
		l.c.AddAgent(name, msg.AgentInfo{Resources: resource.MustParse("cpus:6;mem:8192")}, executors)
	}
	for _, user := range []string{"ann", "bob"} {
		info := msg.FrameworkInfo{Name: user, User: user, Roles: []role.Name{role.Name(user)}, Checkpoint: true,
			FailoverTimeout: 24 * time.Hour}
		l.c.AddScheduler(info, &launcher{lab: l})
	}
	return l
}

func (l *lab) startMaster() {
	l.meter = &Meter{}
	l.c.AddMaster(master.Config{Node: host.DefaultMaster, AwaitProcesses: true})
	l.c.Advance(time.Duration(l.random.IntN(2)) * 10 * time.Second) // agents may return before the store is read
	require.Empty(l.t, l.meter.Load(l.c.Now(), l.store))
}

func (l *lab) write() { require.NoError(l.t, l.meter.Store(l.c.Now(), l.store.commit)) }

// run lets time pass with regular writes.
func (l *lab) run(writes int) {
	for range writes {
		l.c.Advance(interval)
		l.write()
	}
}

// blind is a time in which the ends of tasks were not stored: from the last write to the return of the agents.
type blind struct{ from, to offer.Time }

// fail ends the master, and starts another one later. That one may end before it has heard of the agents.
func (l *lab) fail() blind {
	from := l.c.Now()
	l.c.Advance(time.Duration(l.random.Int64N(int64(interval))))
	for again := true; again; again = l.random.IntN(3) == 0 {
		l.c.Kill(host.DefaultMaster)
		l.meter = nil
		l.c.Advance(time.Duration(l.random.IntN(900)) * time.Second)
		l.startMaster()
		l.write()
	}
	l.run(1)
	return blind{from, l.c.Now()}
}

// compare checks the stored use of each user against what the tasks have really held. Only a task that has ended in a blind time may lack
// its part of that time. None counts for longer than it ran, apart from the time that messages take.
func (l *lab) compare(blinds []blind) {
	l.closed = true
	l.run(35)
	require.NoError(l.t, l.c.Err())
	least, most := map[string]float64{}, map[string]float64{}
	for _, t := range l.tasks {
		sure := t.ended
		for _, b := range blinds {
			if b.from <= t.ended && t.ended <= b.to {
				sure = min(sure, max(b.from, t.began))
			}
		}
		least[t.user] += t.cpus * sure.Sub(t.began).Hours()
		most[t.user] += t.cpus * t.ended.Sub(t.began).Hours()
	}
	report := l.store.report(l.t, l.c.Now(), ByUser)
	require.Len(l.t, report.Rows, 2)
	const oneSecond = 1.0 / 3600
	for _, row := range report.Rows {
		require.GreaterOrEqual(l.t, row.CPUHours, least[row.User]-oneSecond, row.User)
		require.LessOrEqual(l.t, row.CPUHours, most[row.User]+oneSecond, row.User)
	}
	require.InDelta(l.t, 12*l.c.Now().Sub(l.began).Hours(), report.Capacity.CPUHours, 0.01)
}

// Without faults the books are exact. With failovers they lose only what no master could know.
func TestBooksAgreeWithTasks(t *testing.T) {
	for seed := range uint64(long.Or(t, 60, 4)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			l := newLab(t, seed)
			var blinds []blind
			l.run(10)
			for range seed % 4 {
				blinds = append(blinds, l.fail())
				l.run(l.random.IntN(20))
			}
			l.compare(blinds)
		})
	}
}
