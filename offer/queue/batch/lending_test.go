package batch_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// lendingSite is a cluster with the roles "owner", "other" and "guest", whose jobs are preemptible. It judges by what the executors see.
type lendingSite struct {
	*inproc.Cluster
	t            testing.TB
	policy       offer.Policy
	totals       []resource.Resources // of the agents
	schedulers   map[role.Name]*batch.Scheduler
	jobs         map[queue.JobID]*lendingJob
	useful, lost time.Duration // times cpus; of the tasks that have ended
	running      map[msg.TaskID]*lendingTask
}

type lendingJob struct {
	queue.Job
	takes     time.Duration
	submitted offer.Time
	starts    []offer.Time // of members
	preempted int
	ended     bool
}

type lendingTask struct {
	job    *lendingJob
	exec   *lendingExecutor
	holds  resource.Resources
	since  offer.Time
	killed bool
}

const usualLend = 30 * time.Second

func newLendingSite(t testing.TB, agents int, lend time.Duration, changes ...func(*batch.Config)) *lendingSite {
	return newUnequalSite(t, slices.Repeat([]int{8}, agents), nil, lend, changes...)
}

func newUnequalSite(t testing.TB, cpus []int, policy offer.Policy, lend time.Duration, changes ...func(*batch.Config)) *lendingSite {
	s := &lendingSite{Cluster: inproc.NewClusterOn(inproc.Config{Seed: 1, Latency: time.Millisecond}), t: t, policy: policy,
		schedulers: map[role.Name]*batch.Scheduler{}, jobs: map[queue.JobID]*lendingJob{}, running: map[msg.TaskID]*lendingTask{}}
	t.Cleanup(s.Close)
	s.addMaster(lend)
	for i, n := range cpus {
		s.totals = append(s.totals, resource.MustParse(fmt.Sprintf("cpus:%d;mem:8192;disk:%d;ports:[9000-9019]", n, 125*n)))
		s.AddAgent(msg.Node(fmt.Sprint("a", i)), msg.AgentInfo{Resources: s.totals[i]},
			host.Executors{"": func(host.StartInfo) framework.Executor { return &lendingExecutor{s: s, agent: i} }})
	}
	for _, r := range []role.Name{"owner", "guest", "other"} {
		s.addScheduler(r, r == "guest", changes...)
	}
	s.pass(15 * time.Second)
	return s
}

func (s *lendingSite) addScheduler(r role.Name, borrows bool, changes ...func(*batch.Config)) {
	cfg := batch.Config{Now: s.Now, AtMostOnce: true, StoredLaunches: true,
		Returned:  func(queue.JobID, msg.TaskStatus, []offer.AgentID) {},
		Preempted: func(id queue.JobID, _ msg.TaskStatus) { s.jobs[id].preempted++ },
		Ended: func(id queue.JobID, last msg.TaskStatus) {
			j := s.jobs[id]
			j.ended = true

			// hasPartlyStartedGang cannot see launches that are on their way.
			restartSplitGang := last.State == msg.TaskDropped && last.Reason == msg.ReasonAgentRestarted && len(j.starts)%j.Count != 0
			if last.State != msg.TaskFinished && !restartSplitGang {
				s.Fail(fmt.Errorf("job %s is lost: %v, %s, %s", id, last.State, last.Reason, last.Message))
			}
		}}
	for _, change := range changes {
		change(&cfg)
	}
	b, err := batch.New(cfg)
	require.NoError(s.t, err)
	info := msg.FrameworkInfo{Name: string(r), User: "u", Roles: []role.Name{r}, Checkpoint: true, FailoverTimeout: time.Hour,
		Capabilities: msg.Capabilities{PartitionAware: true}}
	if borrows {
		info.Labels = []resource.Label{{Key: msg.PreemptibleLabel}}
	}
	s.schedulers[r] = b
	s.AddScheduler(info, b)
}

func (s *lendingSite) addMaster(lend time.Duration) {
	rules := offer.DefaultRules(offer.V2)
	rules.Lend, rules.Interval = lend, time.Minute
	s.AddMaster(master.Config{Allocator: offer.Config{Rules: rules, Policy: s.policy},
		PingTimeout: 5 * time.Minute, HeartbeatInterval: time.Hour})
}

func (s *lendingSite) pass(d time.Duration) {
	s.t.Helper()
	s.Advance(d)
	require.NoError(s.t, s.Check())
}

func (s *lendingSite) newJob(r role.Name, members, cpus int, takes time.Duration) (*lendingJob, msg.TaskInfo) {
	j := &lendingJob{takes: takes, submitted: s.Now(), Job: queue.Job{ID: queue.JobID(fmt.Sprint(r, len(s.jobs))), Role: r, Count: members,
		Needs: resource.MustParse(fmt.Sprint("mem:64;cpus:", cpus, ";disk:", 125*cpus))}}
	s.jobs[j.ID] = j
	return j, msg.TaskInfo{Name: string(j.ID), Kill: msg.KillPolicy{Grace: time.Hour}, Executor: &msg.ExecutorInfo{ID: "e", Command: &msg.CommandInfo{Value: "e"}}}
}

func (s *lendingSite) submit(r role.Name, members, cpus int, takes time.Duration) *lendingJob {
	j, task := s.newJob(r, members, cpus, takes)
	require.NoError(s.t, s.schedulers[r].Submit(j.Job, task))
	return j
}

func (j *lendingJob) startsWithin(d time.Duration) bool {
	return len(j.starts) > 0 && j.starts[0].Sub(j.submitted) <= d
}

// hasPartlyStartedGang reports whether some members of a regular gang run, while others still wait for borrowers to stop.
func (s *lendingSite) hasPartlyStartedGang() bool {
	for _, j := range s.jobs {
		if j.Role == "owner" && len(j.starts)%j.Count != 0 {
			return true
		}
	}
	return false
}

func (s *lendingSite) stops() (n int) {
	for _, j := range s.jobs {
		n += j.preempted
	}
	return n
}

// guarantee sets the owner's guarantee.
func (s *lendingSite) guarantee(cpus int) {
	q, err := quota.Parse("owner", fmt.Sprint("cpus:", cpus), "")
	require.NoError(s.t, err)
	require.NoError(s.t, s.Operate(msg.UpdateQuota{Configs: []quota.Config{q}}))
}

// reserve reserves resources for the owner.
func (s *lendingSite) reserve(agent msg.Node, text string) error {
	reserved, err := resource.MustParse(text).PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "owner"})
	require.NoError(s.t, err)
	return s.Operate(msg.ChangeAgent{Agent: s.Agent(agent).Info().ID, Op: reservation.Reserve{Resources: reserved}})
}

func (s *lendingSite) workOf(t *lendingTask) time.Duration {
	return s.Now().Sub(t.since) * time.Duration(t.job.Needs.Quantity("cpus").Float())
}

// lendingExecutor uses the whole grace period of a preemption.
type lendingExecutor struct {
	framework.NopExecutor
	s     *lendingSite
	agent int
}

func (e *lendingExecutor) LaunchTask(d framework.ExecutorDriver, info msg.TaskInfo) {
	s, j := e.s, e.s.jobs[queue.JobID(info.Name)]
	task := &lendingTask{job: j, exec: e, holds: info.Resources.Unallocate().ToUnreserved(), since: s.Now()}
	s.running[info.ID], j.starts = task, append(j.starts, s.Now())
	var used resource.Quantities
	var ports resource.Resources
	for _, t := range s.running {
		if t.exec.agent == e.agent {
			used = used.Add(t.holds.Quantities())
			ports = ports.Add(t.holds.Named("ports"))
		}
	}
	if !s.totals[e.agent].ContainsQuantities(used) || ports.Quantity("ports") < used.Get("ports") {
		s.Fail(fmt.Errorf("with %s, agent %d runs %s", info.ID, e.agent, used))
	}
	_ = d.SendStatus(msg.TaskStatus{Task: info.ID, State: msg.TaskRunning})
	s.After(j.takes, func() {
		if !task.killed {
			e.end(d, info.ID, msg.TaskFinished, &s.useful)
		}
	})
}

func (e *lendingExecutor) KillTask(d framework.ExecutorDriver, id msg.TaskID, p msg.KillPolicy) {
	if t := e.s.running[id]; t != nil {
		if t.killed = true; !t.job.Role.IsWithin("guest") {
			e.s.Fail(fmt.Errorf("the regular task %s is stopped", id))
		}
		e.s.After(p.Grace, func() { e.end(d, id, msg.TaskKilled, &e.s.lost) })
	}
}

func (e *lendingExecutor) end(d framework.ExecutorDriver, id msg.TaskID, state msg.TaskState, sum *time.Duration) {
	if t := e.s.running[id]; t != nil {
		*sum += e.s.workOf(t)
		delete(e.s.running, id)
		_ = d.SendStatus(msg.TaskStatus{Task: id, State: state})
	}
}

// One member finds an idle agent, and the other waits ten minutes for a stop.
func TestGangStartsTogetherAfterAPreemption(t *testing.T) {
	s := newLendingSite(t, 2, 10*time.Minute)
	guest := s.submit("guest", 1, 8, 5*time.Minute)
	s.pass(time.Minute)
	gang := s.submit("owner", 2, 8, time.Minute)
	s.pass(time.Minute)
	s.Kill(host.DefaultMaster)
	s.addMaster(10 * time.Minute)
	s.pass(9 * time.Minute)
	require.Empty(t, gang.starts)
	s.pass(10 * time.Second)
	require.Len(t, gang.starts, 2)
	require.Equal(t, gang.starts[0], gang.starts[1])
	require.Equal(t, 1, guest.preempted)
	waiting, err := s.Ask(msg.GetWaiting{})
	require.NoError(t, err)
	require.Regexp(t, "other tasks use the resources.*it is preemptible", fmt.Sprint(waiting))

	s.pass(2 * time.Minute)
	roles, err := s.Ask(msg.GetRoles{})
	require.NoError(t, err)
	require.Equal(t, map[role.Name]uint64{"guest": 1}, roles.(master.RolesResult).Preemptions)
	metrics, err := s.Ask(msg.GetMetrics{})
	require.NoError(t, err)
	require.Regexp(t, "{master/cpus_borrowed 8}.*{master/tasks_preempted 1}", fmt.Sprint(metrics))
	s.pass(5 * time.Minute)
	require.True(t, guest.ended && gang.ended)
}

func TestWaitingGangOutlastsAnAgentsRestart(t *testing.T) {
	s := newLendingSite(t, 2, time.Minute, func(c *batch.Config) { c.Returned = nil })
	s.submit("guest", 1, 8, time.Hour)
	s.pass(time.Second)
	gang := s.submit("owner", 2, 8, time.Minute)
	s.pass(30 * time.Second)
	s.RestartAgent("a0")
	s.pass(5 * time.Minute)
	require.True(t, gang.ended)
	require.Len(t, gang.starts, 2)
}

// volumeMaker reserves the resources of its task, makes a volume of the disk, and launches the task, all in one answer.
type volumeMaker struct {
	framework.NopScheduler
	needs resource.Resources
	reply framework.Reply
}

func (v *volumeMaker) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	var reply framework.Reply
	if offers[0].Resources.Contains(v.needs) {
		reply, v.reply = v.reply, reply
	}
	_ = framework.Answer(d, reply, offers...)
}

func TestVolumeOfBorrowedDisk(t *testing.T) {
	s := newLendingSite(t, 1, 20*time.Second)
	older := s.submit("guest", 1, 4, time.Hour)
	s.pass(time.Second)
	younger := s.submit("guest", 1, 4, time.Hour)
	s.pass(time.Second)
	j, task := s.newJob("owner", 1, 4, time.Minute)
	reserved, err := j.Needs.PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "owner"})
	require.NoError(t, err)
	disk := resource.Resource{Name: "disk", Scalar: reserved.Quantity("disk"), Reservations: []resource.Reservation{{Type: resource.Dynamic, Role: "owner"}}}
	disk.Disk = &resource.Disk{Persistence: &resource.Persistence{ID: "v"}, Volume: &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite}}
	volume, err := resource.New(disk)
	require.NoError(t, err)
	task.ID, task.Resources = "db", reserved.SubSaturating(reserved.Named("disk")).Add(volume)
	s.AddScheduler(msg.FrameworkInfo{Name: "db", User: "u", Roles: []role.Name{"owner"}}, &volumeMaker{needs: j.Needs, reply: framework.Reply{
		Operations: []msg.Operation{{Do: msg.Change{Op: reservation.Reserve{Resources: reserved}}}, {Do: msg.Change{Op: reservation.Create{Volumes: volume}}}},
		Tasks:      []msg.TaskInfo{task}}})
	s.pass(25 * time.Second)
	require.Equal(t, []int{1, 0, 1}, []int{len(j.starts), older.preempted, younger.preempted})
	s.pass(5 * time.Minute)
	require.True(t, s.Agent("a0").Total().Contains(volume))
	require.Len(t, younger.starts, 1, "reserved resources are not lent")
}

// Masters come back with another Lend, agents restart, and borrowed resources are reserved. No agent is overbooked, and no job is lost.
func TestLendingOverRestarts(t *testing.T) {
	random, preempted := long.Rand(t), 0
	lends := []time.Duration{0, 5 * time.Second, 30 * time.Second, 2 * time.Minute}
	for range long.Or(t, 150, 3) {
		s := newLendingSite(t, 3, lends[random.IntN(4)])
		for step := range 30 {
			if step%10 == 5 {
				_ = s.reserve(msg.Node(fmt.Sprint("a", step/10)), "cpus:2;disk:250") // an error: they are in use, or the agent is away
			}

			switch n := random.IntN(10); n {
			case 0:
				s.Kill(host.DefaultMaster)
				s.addMaster(lends[random.IntN(4)])
			case 1:
				agent := msg.Node(fmt.Sprint("a", random.IntN(3)))
				if !s.hasPartlyStartedGang() { // a restart may drop the launch of its last member, and with AtMostOnce the gang then fails
					s.RestartAgent(agent)
				}
			default:
				s.submit([]role.Name{"owner", "guest"}[n%2], 1+random.IntN(3), 1+random.IntN(6), time.Duration(10+random.IntN(90))*time.Second)
			}
			s.pass(time.Duration(100+random.IntN(20_000)) * time.Millisecond)
		}
		s.pass(time.Hour)
		for _, id := range slices.Sorted(maps.Keys(s.jobs)) {
			j := s.jobs[id]
			require.True(t, j.ended, id)
			require.LessOrEqual(t, len(j.starts), j.Count*(1+j.preempted), id)
			preempted += j.preempted
		}
		s.Close()
	}
	require.Positive(t, preempted)
}

// Half of ten agents is guaranteed to an owner, who fills that half for 20 minutes every two hours. The guest always has jobs.
func BenchmarkLending(b *testing.B) {
	const span, cpus = 24 * time.Hour, 80
	for _, mean := range []time.Duration{10 * time.Minute, time.Hour, 4 * time.Hour} {
		for _, lend := range []time.Duration{0, 30 * time.Second} {
			b.Run(fmt.Sprintf("jobs=%v/lend=%v", mean, lend), func(b *testing.B) {
				for b.Loop() {
					s, random := newLendingSite(b, cpus/8, lend), long.Rand(b)
					s.guarantee(40)
					for range cpus / 4 * (span/mean + 2) {
						s.submit("guest", 1, 4, mean/2+time.Duration(random.Float64()*float64(mean)))
					}
					var wait time.Duration
					for range span / (2 * time.Hour) {
						s.pass(100 * time.Minute)
						began, j := s.Now(), s.submit("owner", 10, 4, 20*time.Minute)
						s.pass(20 * time.Minute)
						wait = max(wait, j.starts[0].Sub(began))
					}
					for _, t := range s.running {
						s.useful += s.workOf(t)
					}
					b.ReportMetric(100*float64(s.useful)/float64(cpus*span), "useful-%")
					b.ReportMetric(100*float64(s.lost)/float64(cpus*span), "lost-%")
					b.ReportMetric(wait.Seconds(), "owner-wait-s")
				}
			})
		}
	}
}
