package accounting

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const hour = offer.Time(time.Hour)

var (
	noon      = offer.Time(time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC).UnixNano())
	everybody = Viewer{func(string) bool { return true }, func(role.Name) bool { return true }}
	oneOfEach = resource.MustParse("cpus:1;gpus:1;mem:1024")
)

type store map[string][]byte

func (s store) commit(ops []registry.Op) error {
	if err := registry.Check(ops); err != nil {
		return err
	}
	registry.Apply(s, ops)
	return nil
}

// report returns what a new master makes of the store.
func (s store) report(t *testing.T, now offer.Time, by string) Report {
	var m Meter
	require.Empty(t, m.Load(now, s))
	r, err := m.Report(now, Query{"1970-01-01", "2200-01-01", by}, everybody)
	require.NoError(t, err)
	return r
}

// start starts a task with one cpu, one gpu and one GiB.
func start(m *Meter, now offer.Time, principal, user string, r role.Name) *master.TaskReport {
	id := offer.FrameworkID(principal + user)
	m.Note(now, master.FrameworkAdded{Framework: master.FrameworkReport{Info: msg.FrameworkInfo{ID: id, Principal: principal, User: user}}})
	t := &master.TaskReport{Framework: id, Agent: "a", ID: msg.TaskID(r), Role: r, Resources: oneOfEach, State: msg.TaskRunning,
		Launched: now}
	m.Note(now, master.TaskAdded{Task: t})
	return t
}

func hours(n float64) Amounts { return Amounts{CPUHours: n, GPUHours: n, MemGiBHours: n} }

func TestReports(t *testing.T) {
	var m Meter
	m.Load(noon, nil)
	start(&m, noon, "ann", "lab", "web/a")
	lost := *start(&m, noon, "", "bob", "web/b")
	killed := *start(&m, noon, "", "bob", "etl")
	lost.Unreachable = noon + hour
	m.Note(noon+hour, master.TaskUpdated{Task: &lost})
	left, bob := killed, &msg.FrameworkInfo{User: "bob"}
	left.Leftover = true
	m.Note(noon+hour, master.LeftoverChanged{Task: &left, Framework: bob})
	m.Note(noon+hour, master.TaskRemoved{Task: &killed})
	m.Note(noon+2*hour, master.LeftoverChanged{Task: &left, Framework: bob, Gone: true})

	rows := func(since, by string, v Viewer) []Row {
		r, err := m.Report(noon+16*hour, Query{since, "2026-02-01", by}, v)
		require.NoError(t, err)
		return r.Rows
	}
	require.Equal(t, []Row{{User: "ann", Amounts: hours(16)}, {User: "bob", Amounts: hours(3)}}, rows("2026-01-31", ByUser, everybody))
	require.Equal(t, []Row{{Day: "2026-01-31", Amounts: hours(15)}, {Day: "2026-02-01", Amounts: hours(4)}}, rows("2026-01-01",
		ByDay, everybody))
	require.Equal(t, []Row{{Role: "web", Day: "2026-02-01", Amounts: hours(4)}}, rows("2026-02-01", ByTeamDay, everybody))
	require.Equal(t, hours(17), *m.Roles(noon + 16*hour)["web"])

	bobAndETL := Viewer{func(user string) bool { return user == "bob" }, func(r role.Name) bool { return r == "etl" }}
	require.Equal(t, []Row{{User: "bob", Amounts: hours(3)}}, rows("2026-01-31", ByUser, bobAndETL))
	require.Equal(t, []Row{{Day: "2026-01-31", Amounts: hours(3)}}, rows("2026-01-31", ByDay, bobAndETL))
	require.Equal(t, []Row{{Role: "etl", Amounts: hours(2)}}, rows("2026-01-31", ByRole, bobAndETL))
	_, err := m.Report(noon, Query{"yesterday", "2026-02-01", ByDay}, everybody)
	require.ErrorContains(t, err, "dates such as")
}

// Invented roles are folded, and every user's total stays right. Only far more invented users are folded, too.
func TestSizeHasALimit(t *testing.T) {
	for _, users := range []int{1, 500, 3000} {
		m, s := &Meter{}, store{}
		m.Load(noon, s)
		for i := range 3000 {
			start(m, noon, "", fmt.Sprint("<user>", i%users), role.Name(fmt.Sprint(i, strings.Repeat("r", 100))))
		}
		require.NoError(t, m.Store(noon+hour, s.commit))
		require.Less(t, len(s["usage/day-2026-01-31"]), registry.MaxCommit/(KeptDays+2))
		require.LessOrEqual(t, len(m.Roles(noon+hour)), countedRoles+1)
		r := s.report(t, noon+hour, ByUser)
		require.Equal(t, hours(3000), r.Total())
		if users == 3000 {
			require.Equal(t, OtherUsers, r.Rows[0].User)
			continue
		}
		for _, row := range r.Rows {
			require.Equal(t, hours(float64(3000/users)), row.Amounts)
		}
		if users == 1 {
			start(m, noon+hour, "", "ann", "web")
			require.NoError(t, m.Store(noon+2*hour, s.commit))
			require.Contains(t, s.report(t, noon+2*hour, ByRole).Rows, Row{Role: "web", Amounts: hours(1)})
		}
	}
}

// A write fails, with or without an effect. The next one makes up for it. Old days go.
func TestFailedWritesAndOldDays(t *testing.T) {
	for _, lands := range []bool{false, true} {
		m, s := &Meter{}, store{"usage/day-2020-01-01": []byte("damaged")}
		require.Equal(t, []string{"usage/day-2020-01-01"}, m.Load(noon, s))
		start(m, noon, "", "ann", "web")
		require.Error(t, m.Store(noon+24*hour, func(ops []registry.Op) error {
			if lands {
				require.NoError(t, s.commit(ops))
			}
			return errors.New("no space")
		}))
		m.Load(noon+24*hour, s)
		require.NoError(t, m.Store(noon+25*hour, s.commit))
		require.Equal(t, hours(25), s.report(t, noon+25*hour, ByUser).Total())
		end := noon + 500*24*hour
		require.NoError(t, m.Store(end, s.commit))
		require.Len(t, s.report(t, end, ByDay).Rows, KeptDays+1)
	}
}

// The new leader's clock is behind that of the former one.
func TestNoTimeCountsTwice(t *testing.T) {
	s := store{}
	for _, from := range []offer.Time{noon, noon + hour} {
		m := &Meter{}
		m.Load(from, s)
		start(m, from, "", "ann", "web")
		require.NoError(t, m.Store(from+2*hour, s.commit))
	}
	require.Equal(t, hours(3), s.report(t, noon+3*hour, ByUser).Total())
}

// The former leader writes once more, while the new one counts already but has not read the store.
func TestLateWriteOfFormerLeader(t *testing.T) {
	s, former, next := store{}, &Meter{}, &Meter{}
	former.Load(noon, s)
	start(former, noon, "", "ann", "web")
	task := start(next, noon+hour, "", "ann", "web")
	require.NoError(t, former.Store(noon+2*hour, s.commit))
	next.Note(noon+3*hour, master.TaskRemoved{Task: task})
	next.Load(noon+4*hour, s)
	require.NoError(t, next.Store(noon+4*hour, s.commit))
	require.Equal(t, hours(3), s.report(t, noon+4*hour, ByUser).Total())
}

func TestPeak(t *testing.T) {
	var p Peak
	for _, u := range []taskmeta.Used{{Took: time.Hour, CPU: time.Minute, PeakMem: 3100 << 20}, {Took: 10 * time.Second,
		CPU: 9 * time.Second}} {
		u.FullPeak = true
		read, known := taskmeta.UsedBy(msg.TaskStatus{Labels: []resource.Label{u.Label()}})
		require.True(t, known)
		p = p.With(read)
	}
	require.Equal(t, "took at most 1h0m0s; needed at most 3.1 GiB of 16 GiB, and 0.9 of 8 cpus",
		p.Sentence(map[string]float64{"mem": 16384, "cpus": 8}))
	full := taskmeta.Used{Took: time.Second, FullPeak: true}
	for _, s := range []msg.TaskStatus{{Labels: []resource.Label{taskmeta.Used{Took: time.Second}.Label()}},
		{Labels: []resource.Label{full.Label()}, Reason: msg.ReasonContainerLimitationMemory}} {
		partial, _ := taskmeta.UsedBy(s)
		require.Contains(t, p.With(partial).With(full).Sentence(nil), "needed at least 3.1 GiB")
	}
	for _, text := range []string{"", "ms=1", "ms=-1 cpu_ms=0 peak_kib=0", "ms=1 cpu_ms=9223372036854775807 peak_kib=0"} {
		_, known := taskmeta.UsedBy(msg.TaskStatus{Labels: []resource.Label{{Key: taskmeta.UsedLabel, Value: &text}}})
		require.False(t, known, text)
	}
}

// A task has begun after the last write of the former leader, so only its own time counts. It counts once, although it
// becomes a leftover at the moment of its agent's return.
func TestBooksBeginWithTheTask(t *testing.T) {
	m, s := &Meter{}, store{cursorKey: encode(cursor{Until: noon})}
	m.Load(noon+3*hour, s)
	info := msg.AgentInfo{ID: "a"}
	m.Note(noon+3*hour, master.AgentsInherited{Recovered: []master.RecoveredRow{{Info: info}}})
	m.Note(noon+3*hour, master.AgentAdded{Agent: master.AgentReport{Info: info}})
	task := master.TaskReport{Agent: "a", ID: "t", Role: "web", Resources: oneOfEach, Launched: noon + hour}
	m.Note(noon+3*hour, master.TaskAdded{Task: &task})
	m.Note(noon+3*hour, master.TaskRemoved{Task: &task})
	task.Leftover = true
	m.Note(noon+3*hour, master.LeftoverChanged{Task: &task, Framework: &msg.FrameworkInfo{}})
	require.NoError(t, m.Store(noon+4*hour, s.commit))
	require.Equal(t, hours(3), s.report(t, noon+4*hour, ByRole).Total())
}

// Ann's regular task waits an hour for her preemptible one to stop. That hour counts once.
func TestBorrowedHoursAndPreemptions(t *testing.T) {
	m, s := Meter{Lends: true}, store{}
	m.Load(noon, nil)
	note := func(at offer.Time, f offer.FrameworkID, status msg.TaskStatus) {
		task := &master.TaskReport{Framework: f, Agent: "a", ID: "t", Role: "ml", Resources: oneOfEach, State: status.State, Forwarded: status}
		if status.State == msg.TaskStaging {
			m.Note(noon+at*hour, master.TaskAdded{Task: task})
		}
		m.Note(noon+at*hour, master.TaskUpdated{Task: task})
		if status.State.Terminal() {
			m.Note(noon+at*hour, master.TaskRemoved{Task: task})
		}
	}
	for id, labels := range map[offer.FrameworkID][]resource.Label{"owner": nil, "borrower": {{Key: msg.PreemptibleLabel}}} {
		m.Note(noon, master.FrameworkAdded{Framework: master.FrameworkReport{Info: msg.FrameworkInfo{ID: id, User: "ann", Labels: labels}}})
	}
	note(0, "borrower", msg.TaskStatus{State: msg.TaskStaging})
	note(0, "borrower", msg.TaskStatus{State: msg.TaskRunning})
	note(1, "owner", msg.TaskStatus{State: msg.TaskStaging})
	note(2, "borrower", msg.TaskStatus{State: msg.TaskKilled, Reason: msg.ReasonContainerPreempted})
	note(2, "owner", msg.TaskStatus{State: msg.TaskRunning})
	note(5, "owner", msg.TaskStatus{State: msg.TaskFinished})
	note(6, "owner", msg.TaskStatus{State: msg.TaskStaging}) // it reports only its end
	note(7, "owner", msg.TaskStatus{State: msg.TaskFinished})
	require.NoError(t, m.Store(noon+8*hour, s.commit))
	require.Equal(t, []Row{{User: "ann", Amounts: Amounts{6, 6, 6, 1}, Borrowed: Amounts{2, 2, 2, 1}}}, s.report(t, noon+8*hour, ByUser).Rows)
	require.Empty(t, m.staging)
}
