package runs

import (
	"bytes"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/offertest"
)

// A newer release has stored a run, whose commands are under way. After the next upgrade each of them has run once, with its result.
func TestUnreadableRunsAreSetAside(t *testing.T) {
	for name, spoil := range map[string]func(header []byte) []byte{
		"newer field": func(h []byte) []byte { return append([]byte(`{"newer":1,`), h[1:]...) },
		"no JSON":     func([]byte) []byte { return []byte("newer") },
	} {
		w, started := calmWorld(t, 4)
		other := w.submit("ann", job("r2", 1, 1))
		spec := job("r1", 3, 1)
		spec.AtOnce = 2
		id := w.submit("ann", spec)
		dependent := w.submit("ann", job("dependent", 1, 1), after(id))
		w.Advance(5 * time.Second)
		w.crash()
		header := w.data["run/2"]
		w.data["run/2"], w.data["newer"] = spoil(header), []byte("1")
		before := maps.Clone(w.data)
		var log bytes.Buffer
		w.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
		w.start()
		later := w.submit("ann", job("later", 1, 1))
		w.Advance(time.Minute)
		require.Equal(t, []any{Succeeded, Succeeded, "r4"}, []any{w.report("ann", other).State, w.report("ann", later).State, later}, name)
		require.Contains(t, w.report("ann", dependent).Reason, "r2 (set aside)")
		require.Regexp(t, "set aside.* run=r2", log.String())
		_, err := w.ask(func(s *Service) (any, error) { return s.kill("ann", id, nil) })
		require.Equal(t, http.StatusConflict, codeOf(err))
		for key, value := range before {
			if key == "newer" || strings.Contains(key+"/", "/2/") && !strings.HasPrefix(key, "fate/1/") {
				require.Equal(t, value, w.data[key], key)
			}
		}

		w.crash()
		w.data["run/2"] = header
		w.start()
		w.Advance(5 * time.Minute)
		require.Equal(t, Counts{Succeeded: 3}, w.report("ann", id).Commands, name)
		require.ElementsMatch(t, []string{"r2.1", "r1.1", "r1.2", "later.1", "r1.3", "dependent.1"}, *started, name)
	}
}

// The framework of a run that is set aside outlasts its other runs, and an operator's teardown.
func TestTheFrameworkOfAnUnreadableRunStays(t *testing.T) {
	w, started := calmWorld(t, 4)
	w.submit("ann", job("a", 1, 1))
	id := w.submit("ann", job("b", 1, 1))
	w.Advance(5 * time.Second)
	framework := w.report("ann", id).Framework
	w.crash()
	w.data["newer/2/0"] = []byte("1")
	w.start()
	w.Advance(time.Minute)
	w.skip(keepEnded)
	require.Empty(t, w.service.frameworks)
	_, err := w.ask(func(s *Service) (any, error) { return s.killFramework("", framework) })
	require.ErrorIs(t, err, master.ErrInvalid)
	w.crash()
	delete(w.data, "newer/2/0")
	w.start()
	w.Advance(5 * time.Minute)
	require.Equal(t, Succeeded, w.report("ann", id).State)
	require.Len(t, *started, 2)
}

func TestAnEndedRunDropsItsList(t *testing.T) {
	var got []string
	w := newWorld(t, offertest.New(t, offertest.WithAgents(1, "cpus:1;mem:64"), offertest.WithTasks(func(task *offertest.Task) {
		if got = append(got, task.Info.Command.Arguments[1]); len(got) == 2 {
			task.Fail("no")
		} else {
			task.Finish()
		}
	})), 1)
	w.start()
	spec := job("a", 3, 1)
	spec.Command, spec.Many.Items = []string{"work", "{}"}, []string{"x", "y", "z"}
	id := w.submit("ann", spec)
	w.Advance(time.Minute)
	for range 2 {
		require.Nil(t, w.service.runs[1].Spec.Many.Items)
		require.Contains(t, w.report("ann", id).Lines[0], `Command 2 ("y")`)
		w.restart()
	}
	again, err := w.retry("ann", id, Changes{})
	require.NoError(t, err)
	w.restart()
	_, err = w.retry("ann", id, Changes{})
	require.ErrorContains(t, err, "retried already, as "+again)
	w.Advance(time.Minute)
	require.Equal(t, []string{"x", "y", "z", "y"}, got)
}

func TestStatedSizesAreAccepted(t *testing.T) {
	s := spec{job("a", 1, 1)}
	s.Command = []string{"echo", strings.Repeat(">\x01", maxCommandSize/2-10)}
	require.NoError(t, s.check(""))
	s.Command = []string{"echo", "{}"}
	require.NoError(t, s.check("1-32768\nx"+strings.Repeat(strings.Repeat("x", 1023)+"\n", 32768)[:maxListBytes-1]))
}

// Commit 6b9af8d has stored commands that {} makes larger than any system allows. They fail without being built.
func TestOversizedStoredCommandsFail(t *testing.T) {
	w, started := calmWorld(t, 2)
	s := spec{runner.Spec{Name: "a", Role: "dev", Needs: job("a", 1, 1).Needs, Command: slices.Repeat([]string{"{}"}, 12_000)}}
	list := "1-2\nx\n" + strings.Repeat("x", 100_000)
	w.crash()
	w.data["list/1/0"] = []byte(list)
	w.data["run/1"] = encode(header{Owner: owner{Principal: "ann", User: "ann", Role: "dev"}, Framework: "runs-000000000000", Spec: s, ListBytes: len(list)})
	w.start()
	w.Advance(time.Minute)
	require.Equal(t, []string{"a.1"}, *started)
	require.Contains(t, w.report("ann", "r1").Lines[0], "more than 2 MiB")
	_, err := w.retry("ann", "r1", Changes{})
	require.ErrorContains(t, err, "use fewer {}")
}

// The master refuses launches that were under way when their owner lost the right to run.
func TestWithdrawnRightsFailNoCommand(t *testing.T) {
	allowed, refusals, starts := true, 0, map[string]int{}
	authorize := func(r master.Request) error {
		if r.Action == master.RunTask && !allowed {
			return errors.New("no rule allows it")
		}
		return nil
	}
	c := offertest.New(t, offertest.WithAgents(1, "cpus:4;mem:1024"), offertest.WithLatency(20*time.Millisecond, 0),
		offertest.WithTasks(func(task *offertest.Task) { starts[task.Info.Name]++; task.Finish() }),
		offertest.WithMaster(func(cfg *master.Config) {
			cfg.Authorize = func(r master.Request) (err error) {
				if err = authorize(r); err != nil {
					refusals++
				}
				return err
			}
		}))
	w := newWorld(t, c, 1)
	w.cfg.Authorize = authorize
	w.start()
	id := w.submit("ann", job("a", 200, 1))
	for range 60 {
		w.Advance(time.Duration(w.random.IntN(1500)) * time.Millisecond)
		allowed = !allowed
	}
	w.Advance(5 * time.Minute)
	require.Positive(t, refusals)
	require.Equal(t, Counts{Succeeded: 200}, w.report("ann", id).Commands)
	require.Equal(t, 1, slices.Max(slices.Collect(maps.Values(starts))))
}

func TestWhoWaits(t *testing.T) {
	w, _ := calmWorld(t, 1)
	w.submit("ann", job("long", 5000, 1))
	w.submit("ann", job("held", 7, 1), after("r1"))
	for range 3 {
		w.submit("ann", job("later", 2, 1))
	}
	w.submit("ann", job("urgent", 1, 9), Options{Priority: 1})
	w.Advance(time.Second)
	got := w.service.waitingRuns("ann")[w.report("ann", "r1").Framework]
	require.Equal(t, []any{6, 5013, "urgent", 4999, 6}, []any{got.Runs, got.Commands, got.First[0].Name, got.First[1].Commands.Waiting, len(got.First)})
	require.Equal(t, "held", got.First[5].Name)
	require.Contains(t, got.First[5].Reason, "r1")
	w.service.cfg.Authorize = func(master.Request) error { return errors.New("no") }
	require.Empty(t, w.service.waitingRuns("bob"))
}
