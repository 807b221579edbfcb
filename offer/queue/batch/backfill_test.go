package batch_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/replay"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// lab is a cluster with the rules of proffer master, and agents of 4 cpus. Its executors ignore time limits.
type lab struct {
	*inproc.Cluster
	t      *testing.T
	cfg    master.Config
	users  map[string]*batch.Scheduler
	jobs   int
	starts map[string][]time.Duration // of the tasks of each user
}

func newLab(t *testing.T, seed uint64, agents int) *lab {
	l := &lab{Cluster: inproc.NewClusterOn(inproc.Config{Seed: seed, Latency: time.Millisecond}), t: t,
		users: map[string]*batch.Scheduler{}, starts: map[string][]time.Duration{}}
	l.cfg.Allocator = offer.Config{Seed: seed, Rules: offer.DefaultRules(offer.V2)}
	l.cfg.Allocator.Rules.Interval = time.Hour
	var recorded tape
	l.Record(func(*replay.Header) (io.WriteCloser, error) { return &recorded, nil })
	l.AddMaster(l.cfg)
	l.Record(nil)
	for i := range agents {
		l.AddAgent(msg.Node(fmt.Sprint("agent", i)), msg.AgentInfo{Resources: cpus(4)},
			host.Executors{"": func(host.StartInfo) framework.Executor { return &worker{lab: l} }})
	}
	l.Advance(5 * time.Second)
	t.Cleanup(func() {
		require.NoError(t, l.Check())
		l.Close()
		recorded.play(t)
	})
	return l
}

type tape struct{ bytes.Buffer }

func (*tape) Close() error { return nil }

// play checks that the master decides the same again.
func (x *tape) play(t *testing.T) {
	r, err := replay.NewReader(x)
	require.NoError(t, err)
	p, err := replay.NewPlayer(r, replay.Known{})
	require.NoError(t, err)
	require.NoError(t, p.To(context.Background(), replay.End, nil))
}

type worker struct {
	framework.NopExecutor
	*lab
}

func (w *worker) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	w.starts[t.Name] = append(w.starts[t.Name], w.Now().Sub(inproc.Begin))
	runs, _ := time.ParseDuration(string(t.Data))
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
	w.After(runs, func() {
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished})
		d.Stop()
	})
}

func (l *lab) join(user string, cfg batch.Config) {
	cfg.Now, cfg.Ended = l.Now, func(_ queue.JobID, last msg.TaskStatus) {
		require.Equal(l.t, msg.TaskFinished, last.State, last.Message)
	}
	s, err := batch.New(cfg)
	require.NoError(l.t, err)
	l.users[user] = s
	l.AddSchedulerAs(msg.Node(user), msg.FrameworkInfo{Name: user, User: user, Roles: []role.Name{role.Name(user)}, FailoverTimeout: time.Hour}, s)
	l.Advance(3 * time.Second)
}

// work is a job of one task, or of one on each of several agents.
type work struct {
	cpus, agents       int
	runs, limit, grace time.Duration
}

func (l *lab) submit(user string, count int, w work) {
	if l.users[user] == nil {
		l.join(user, batch.Config{})
	}
	task := msg.TaskInfo{Name: user, Data: []byte(w.runs.String()), MaxCompletion: w.limit, Command: &msg.CommandInfo{Value: "work"}}
	if w.grace > 0 {
		task.Kill.Grace, task.Labels = w.grace, []resource.Label{{Key: taskmeta.GraceLabel}}
	}
	for range count {
		l.jobs++
		job := queue.Job{ID: queue.JobID(fmt.Sprint(l.jobs)), Role: role.Name(user), Needs: cpus(w.cpus), Count: w.agents, Apart: true}
		require.NoError(l.t, l.users[user].Submit(job, task))
	}
	l.Advance(time.Second)
}

// gathering returns a lab of two agents. Bob's gang needs both, and waits for one task of Ann, which ends after half an hour.
func gathering(t *testing.T, seed uint64) *lab {
	l := newLab(t, seed, 2)
	l.submit("ann", 1, work{cpus: 1, runs: 30 * time.Minute, limit: 30 * time.Minute})
	l.submit("bob", 1, work{cpus: 4, agents: 2, runs: time.Hour})
	return l
}

func (l *lab) startsBy(user string, latest time.Duration) {
	l.t.Helper()
	l.Advance(latest - l.Now().Sub(inproc.Begin))
	require.NotEmpty(l.t, l.starts[user], "seed %d: %+v", l.cfg.Allocator.Seed, l.Master().Allocator().KeptRoom())
}

// Whatever comes later, a job starts by the time that the master has named. Meanwhile its room is used.
func TestBackfillDelaysNoJob(t *testing.T) {
	borrowed := 0
	for seed := range long.Seeds(t, long.Or(t, 100, 3)) {
		n := rand.New(rand.NewPCG(seed, 1)).IntN
		agents := 1 + n(4)
		l := newLab(t, seed, agents)
		minutes := func(most int) time.Duration { return time.Duration(1+n(most)) * time.Minute }
		for range agents {
			runs := minutes(20)
			l.submit("ann", 1, work{cpus: 3, runs: runs, limit: runs + time.Duration(n(2))*minutes(10)})
		}
		l.submit("bob", 1, work{cpus: 2 + n(3), agents: max(agents-n(2), 1), runs: time.Hour})
		kept := l.Master().Allocator().KeptRoom()[0]
		promised := l.Now().Sub(inproc.Begin) + kept.FreeIn
		for range 12 { // more shapes than an older master reads
			w := work{cpus: 1 + n(2), agents: 1 + n(2), limit: minutes(15), grace: time.Duration(n(2)) * minutes(10)}
			if w.runs = w.limit + w.grace; n(4) == 0 {
				w.limit = 0
			}
			l.submit([]string{"eve", "eve", "eve", "ann"}[n(4)], 1+n(3), w)
		}
		l.startsBy("bob", promised+time.Second)
		if len(kept.Agents) == agents && l.starts["eve"] != nil && l.starts["eve"][0] < l.starts["bob"][0] {
			borrowed++
		}
	}
	require.GreaterOrEqual(t, borrowed, long.Or(t, 33, 1)) // of 100; the mean is 53, four standard deviations more
}

// Bob's gang needs three of four agents, so one is spare. After 19 minutes, Ann's gang without a time limit fits on a kept agent and the
// unkept one. It must not get both.
func TestABorrowingGangTakesSpareRoomOnlyOnce(t *testing.T) {
	const m = time.Minute

	l := newLab(t, 4, 4)
	l.submit("ann", 1, work{cpus: 3, runs: 20 * m, limit: 20 * m})
	l.submit("ann", 1, work{cpus: 3, runs: 19 * m, limit: 23 * m})
	l.submit("ann", 1, work{cpus: 3, runs: 5 * m, limit: 9 * m})
	l.submit("ann", 1, work{cpus: 3, runs: 17 * m, limit: 24 * m})
	l.submit("bob", 1, work{cpus: 4, agents: 3, runs: time.Hour})

	l.submit("eve", 1, work{cpus: 1, runs: 9 * m, limit: 9 * m})
	l.submit("ann", 1, work{cpus: 2, agents: 2, runs: 12 * m})
	l.submit("ann", 2, work{cpus: 1, agents: 2, runs: 12 * m, limit: 12 * m})
	l.startsBy("bob", 24*m)
}

func TestTheGracePeriodIsPartOfTheTimeLimit(t *testing.T) {
	l := gathering(t, 1)
	l.submit("eve", 1, work{cpus: 1, runs: time.Minute, limit: 20 * time.Minute, grace: 15 * time.Minute})
	require.Empty(t, l.starts["eve"])
	l.submit("eve", 9, work{cpus: 1, runs: time.Minute, limit: 20 * time.Minute, grace: 5 * time.Minute})
	require.Len(t, l.starts["eve"], 7)
}

func TestIgnoredTimeLimitsDelayAJobOnlyOnce(t *testing.T) {
	for _, runs := range long.OrFirst(t, 1, []time.Duration{4 * time.Minute, 17 * time.Minute, 45 * time.Minute}) {
		l := gathering(t, 1)
		for range 4 { // so they never end together
			l.submit("eve", 1, work{cpus: 1, runs: runs, limit: time.Minute})
			l.Advance(50 * time.Second)
		}
		l.submit("eve", 100, work{cpus: 1, runs: runs, limit: time.Minute})
		require.Len(t, l.starts["eve"], 7)
		l.startsBy("bob", 30*time.Minute+runs)
	}
}

// The master refuses the task, and its job waits for room that is not lent.
func TestALaunchCannotExtendALoan(t *testing.T) {
	for _, limit := range []time.Duration{0, time.Minute + 1} {
		l, refusal := gathering(t, 1), ""
		l.join("eve", batch.Config{
			Launch:      func(_ queue.JobID, task *msg.TaskInfo, _ msg.Offer) { task.MaxCompletion = limit },
			MemberEnded: func(_ queue.JobID, _ int, last msg.TaskStatus) { refusal = last.Message },
		})
		l.submit("eve", 1, work{cpus: 1, runs: time.Minute, limit: time.Minute})
		require.Contains(t, refusal, "uses a backfill offer, so it needs a maximum completion time of at most 1m0s")
		require.Empty(t, l.starts["eve"])
		l.startsBy("eve", 91*time.Minute)
	}
}

func TestKeptRoomOutlastsShortOutages(t *testing.T) {
	for name, outage := range map[string]func(*lab){
		"connection": func(l *lab) { l.Network().Break("bob", host.DefaultMaster) },
		"master": func(l *lab) {
			l.Kill(host.DefaultMaster)
			l.Advance(5 * time.Second)
			l.AddMaster(l.cfg)
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range long.Seeds(t, long.Or(t, 30, 1)) {
				l := gathering(t, seed)
				l.submit("eve", 20, work{cpus: 1, runs: time.Hour})
				l.Advance(20 * time.Minute)
				outage(l)
				l.Advance(time.Minute)
				l.submit("ann", 1, work{cpus: 1, runs: time.Minute, limit: 5 * time.Minute})
				require.Len(t, l.starts["ann"], 2, "seed %d: backfill goes on", seed)
				l.startsBy("bob", 31*time.Minute)
			}
		})
	}
}

func TestExplainNamesTheWaitAfterAFailover(t *testing.T) {
	l := newLab(t, 1, 1)
	l.submit("ann", 1, work{cpus: 1, runs: time.Hour})
	l.submit("bob", 1, work{cpus: 4, runs: time.Hour})
	l.Advance(5 * time.Second)
	l.Kill(host.DefaultMaster)
	l.Kill("bob")
	l.AddMaster(l.cfg)
	l.Advance(6 * time.Second)
	l.submit("ann", 2, work{cpus: 2, runs: time.Hour})
	require.Contains(t, l.users["ann"].Explain("3"), "after a failover")
	require.Equal(t, queue.NoAgents, l.users["ann"].Why("3").Cause)
	waiting, err := l.Ask(msg.GetWaiting{})
	require.NoError(t, err)
	require.Contains(t, waiting.(master.WaitingResult).Frameworks[0].Reason, "after a failover")
	l.Advance(30 * time.Second)
	require.Len(t, l.starts["ann"], 2)
	require.Contains(t, l.users["ann"].Explain("4"), "too full")
}

// A gang waits while its user's earlier jobs end one by one. Later jobs do not take their room.
func TestAnArrayDoesNotOvertakeItsUsersGang(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 20, 4)) {
		random, l := rand.New(rand.NewPCG(seed, 1)), newLab(t, seed, 2)
		for range 8 {
			l.submit("ann", 1, work{cpus: 1, runs: time.Duration(60+random.IntN(60)) * time.Second})
		}
		l.submit("ann", 1, work{cpus: 4, agents: 2, runs: time.Hour})
		l.submit("ann", 30, work{cpus: 1 + int(seed%2), runs: time.Hour})
		l.Advance(3 * time.Minute)
		require.Len(t, l.starts["ann"], 8+2, "seed %d", seed)
	}
}
