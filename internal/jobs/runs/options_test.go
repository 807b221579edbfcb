package runs

import (
	"fmt"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Every field of a run goes through a retry, a restart and a backup. The test fails for a new field until one of its runs sets it.
func TestEveryFieldOutlastsARetryARestartAndABackup(t *testing.T) {
	gang, service := job("gang", 3, 2), job("service", 2, 2)
	gang.Nodes, gang.MPI, gang.AtOnce, gang.MaxFails, gang.Port, gang.Many.Items = 2, true, 1, 2, 7000, []string{"x", "y", "z"}
	gang.On, gang.Env = []runner.Pair{{Name: "rack", Value: "a"}}, []runner.Pair{{Name: "A-B", Value: "1"}}
	gang.Dir, gang.Umask, gang.OddNames, gang.Script, gang.Signal = "/home", "022", true, "exit 1", "USR1"
	service.Time, service.Grace, service.Image = time.Hour, time.Minute, "/a.sif"
	service.Preemptible = true
	unset := map[string]bool{}
	for _, v := range []any{runner.Spec{}, Options{}} {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(v)) {
			unset[f.Name] = f.Name != "Attach" // only proffer run has it
		}
	}
	for _, c := range []struct {
		runner.Spec
		Options
	}{{gang, Options{Priority: 7, Retries: 2}}, {service, Options{Restart: true}}} {
		for name := range unset {
			unset[name] = unset[name] && reflect.ValueOf(c).FieldByName(name).IsZero()
		}
		w, _ := calmWorld(t, 1)
		w.service.cfg.Lends = true
		first := w.submit("ann", c.Spec, c.Options)
		w.kill("ann", first)
		id, err := w.retry("ann", first, Changes{})
		require.NoError(t, err)
		check := func(after string) {
			r := w.service.runs[parseID(id)]
			require.Equal(t, c.Options, r.Options, after)
			got := r.Spec.Spec
			require.True(t, c.Needs.Equal(got.Needs), after)
			got.Needs = c.Needs
			require.Equal(t, c.Spec, got, after)
		}
		check("a retry")
		w.restart()
		check("a restart")
		w.crash()
		w.data, err = Restored(w.data)
		require.NoError(t, err)
		w.start()
		check("a backup")
	}
	for name, is := range unset {
		require.False(t, is, "no run of this test sets %s", name)
	}
}

func heapInUse() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// Each flag is at its limit in one waiting array. The run takes the fixed memory of its part of the queue, and a small multiple of its
// stored size. The test fails for a new field until a case names it.
func TestAWaitingRunTakesLittleMemory(t *testing.T) {
	const queued, multiple = 1000 * 3 << 10, 8 // at most 1,000 commands of a run are in the queue
	text := func(n int) string { return strings.Repeat("x", n) }
	pairs := func(n, size int) (all []runner.Pair) {
		for i := range n {
			all = append(all, runner.Pair{Name: fmt.Sprint("a", i), Value: text(size)})
		}
		return all
	}
	const most = maxCommandSize - 100
	cases := map[string]func(*runner.Spec, *Options){
		"Name Role": func(s *runner.Spec, _ *Options) { s.Name, s.Role = text(maxNameBytes), "a/b/c/d" },
		"Time Grace Signal Port": func(s *runner.Spec, _ *Options) {
			s.Time, s.Grace, s.Signal, s.Port = 1<<63-1, runner.MaxGrace, "USR1", 1
		},
		"AtOnce MaxFails":             func(s *runner.Spec, _ *Options) { s.AtOnce, s.MaxFails = 1<<31-1, 1<<31-1 },
		"Priority Retries":            func(_ *runner.Spec, o *Options) { o.Priority, o.Retries = MaxPriority, MaxRetries },
		"Preemptible":                 func(s *runner.Spec, _ *Options) { s.Preemptible = true },
		"Restart":                     func(_ *runner.Spec, o *Options) { o.Restart = true },
		"Command":                     func(s *runner.Spec, _ *Options) { s.Command = []string{text(most)} },
		"Command with many arguments": func(s *runner.Spec, _ *Options) { s.Command = strings.Split(text(most/4), "") },
		"Script":                      func(s *runner.Spec, _ *Options) { s.Script = text(most) },
		"Image":                       func(s *runner.Spec, _ *Options) { s.Image = text(most) },
		"Dir Umask OddNames":          func(s *runner.Spec, _ *Options) { s.Dir, s.Umask, s.OddNames = text(most), "022", true },
		"Env":                         func(s *runner.Spec, _ *Options) { s.Env = pairs(most/14, 1) },
		"On":                          func(s *runner.Spec, _ *Options) { s.On = pairs(1000, 1) },
		"On with long values":         func(s *runner.Spec, _ *Options) { s.On = pairs(60, 4096) },
		"Nodes MPI":                   func(s *runner.Spec, _ *Options) { s.Nodes, s.MPI = runner.MaxNodes, true },
		"Many":                        func(s *runner.Spec, _ *Options) { s.Many.Count = 1_000_000 },
		"Many with lines": func(s *runner.Spec, _ *Options) {
			s.Many.Count, s.Many.Items = 100_000, strings.Split(text(100_000), "")
		},
		"Needs": func(s *runner.Spec, _ *Options) { s.Needs = s.Needs.Add(manyNames("a", 253)) },
	}
	var named []string
	for name, change := range cases {
		named = append(named, strings.Fields(name)...)
		if long.Or(t, 1, 0) == 0 && name != "Command" && name != "Many" {
			continue
		}
		s, o := job("a", 1000, 99), Options{}
		change(&s, &o)
		w := newWorld(t, offertest.New(t, offertest.WithEvents(1)), 1)
		w.start()
		w.submit("ann", job("first", 1, 99))
		before := heapInUse()
		r := w.service.runs[parseID(w.submit("ann", s, o))]
		w.Advance(time.Second)
		took := heapInUse() - before
		t.Logf("%s: %d KiB for %d KiB", name, took>>10, r.bytes>>10)
		require.Less(t, took, queued+multiple*r.bytes, name)
		runtime.KeepAlive(s)
		w.crash()
	}
	for _, v := range []any{runner.Spec{}, Options{}} {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(v)) {
			require.Contains(t, append(named, "Attach"), f.Name)
		}
	}
}

// Many roles give a user no longer queues.
func TestTheQueuesOfAUserAreBounded(t *testing.T) {
	w, _ := calmWorld(t, 1)
	w.service.maxQueued = 2000
	for n := range 12 {
		s := job("a", 1000, 2+n)
		s.Role = role.Name(fmt.Sprint("role", n/4))
		w.submit("ann", s)
	}
	var queued []int
	for _, fw := range w.service.frameworks {
		queued = append(queued, fw.session.scheduler.Queued())
	}
	require.Equal(t, []int{4000, 1003, 1003}, queued)
}

func manyNames(prefix string, n int) resource.Resources {
	var names []string
	for i := range n {
		names = append(names, prefix+strconv.Itoa(i)+":1")
	}
	return resource.MustParse(strings.Join(names, ";"))
}

// A queue has room for 256 names of resources. A run beyond them says why it waits, and starts when an earlier run has ended, also while
// other commands keep the queue busy, and after a restart.
func TestRunsBeyondTheLimitOfNames(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		w := newWorld(t, offertest.New(t, offertest.WithAgents(1, "cpus:3;mem:64;license:1;seat:1"),
			offertest.WithTasks(offertest.RunFor(time.Hour))), 1)
		w.start()
		with := func(name string, more resource.Resources) string {
			s := job(name, 1, 1)
			s.Needs = s.Needs.Add(more)
			return w.submit("ann", s)
		}
		wide := with("wide", manyNames("a", 252))
		seated := with("seated", resource.MustParse("seat:1"))
		licensed := with("licensed", resource.MustParse("license:1"))
		w.Advance(time.Minute)
		if restarts {
			w.restart()
			w.Advance(time.Minute)
		}
		require.Contains(t, w.report("ann", licensed).queued, "too many different resources")
		w.kill("ann", wide)
		w.Advance(10 * time.Second)
		require.Equal(t, []State{Running, Running}, []State{w.report("ann", seated).State, w.report("ann", licensed).State})
		w.Advance(time.Hour)
		require.Equal(t, []State{Succeeded, Succeeded}, []State{w.report("ann", seated).State, w.report("ann", licensed).State})
	}
}

func TestTinyCommandsCountAs4MiB(t *testing.T) {
	w := newWorld(t, offertest.New(t, offertest.WithAgents(1, "cpus:1;mem:64")), 1)
	w.start()
	s := job("tiny", 100, 1)
	s.Needs = resource.MustParse("cpus:0.001;mem:0.001")
	w.submit("ann", s)
	w.Advance(10 * time.Second)
	require.Len(t, w.Tasks(), 16)
}
