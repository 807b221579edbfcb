package offertest_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// patient is the supervisor's framework with exact states. It hears that a server is unreachable and not lost, so the supervisor waits for it.
func patient() msg.FrameworkInfo {
	aware := info
	aware.Capabilities.PartitionAware = true
	return aware
}

// The default search finds harm that heals, and shrinks it to one fault. The same scheduler passes if only the end counts.
// docs/frameworks.md
func TestHarmThatHealsIsFound(t *testing.T) {
	long.Only(t, "searches and shrinks several failures")
	twoWriters := func(c *offertest.Cluster) { c.Scheduler(info, &supervisor{}) }
	forgetful := func(c *offertest.Cluster) {
		k := &supervisor{}
		c.Scheduler(patient(), k)
		c.AllowRestart("web", func() framework.Scheduler { k = &supervisor{launches: k.launches}; return k })
	}
	for _, x := range []struct {
		add, always func(*offertest.Cluster)
		says, shows string
	}{
		{twoWriters, oneWriter, "2 writers run", "server-2"},
		{forgetful, noKills, "the scheduler kills server-", "kill scheduler-1"},
	} {
		start := func(c *offertest.Cluster) func() error { x.add(c); x.always(c); return nil }
		report := check(start, offertest.WithRuns(50))
		require.Regexp(t, `^offertest: a check of Always fails at \S+: `+x.says, report)
		require.Contains(t, report, x.shows)
		opts, faults := repeat(t, report)
		require.LessOrEqual(t, faults, 2, report)
		require.Equal(t, firstLine(report), firstLine(check(start, opts...)))
		require.Empty(t, check(func(c *offertest.Cluster) func() error { x.add(c); return exampletest.Running(c, 1) }, opts...))
	}
}

func firstLine(report string) string {
	line, _, _ := strings.Cut(report, "\n")
	return line
}

// A supervisor that waits for an unreachable server never has two, and never kills one.
// docs/frameworks.md
func TestAlwaysBlamesNoCorrectScheduler(t *testing.T) {
	long.Only(t, "checks after every step of a search")
	offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(patient(), &supervisor{})
		oneWriter(c)
		noKills(c)
		return nil
	}, offertest.WithRuns(long.Or(t, 10, 1)))
}

// Always changes nothing in a run.
// docs/frameworks.md
func TestAlwaysOnlyWatches(t *testing.T) {
	long.Only(t, "makes two searches")
	events := func(always func(*offertest.Cluster)) (last []string) {
		offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
			c.Scheduler(patient(), &supervisor{})
			always(c)
			return func() error { last = c.Events(); return nil }
		}, offertest.WithRuns(1), offertest.WithSeed(3))
		return last
	}
	require.Equal(t, events(func(*offertest.Cluster) {}), events(noKills))
}

// With New and with Live, a short harm within one Advance is reported once, with the state of that moment.
// docs/frameworks.md
func TestAlwaysShowsTheMoment(t *testing.T) {
	scene := func(t *testing.T, start func(offertest.TB, ...offertest.Option) *offertest.Cluster) {
		r := &fakeTest{}
		defer r.end()
		c := start(r, offertest.WithTasks(func(task *offertest.Task) {
			task.After(time.Minute, task.Running)
			task.After(time.Minute+time.Millisecond, task.Finish)
		}))
		c.Scheduler(web(), &runner{todo: []msg.TaskInfo{task("task-1")}})
		c.Always(func() error {
			_, err := c.Ask(msg.GetAgents{})
			return err
		})
		c.Always(func() error {
			if tasks := c.Snapshot().Master.Tasks; len(tasks) > 0 && tasks[0].State == msg.TaskRunning {
				return errors.New("it runs")
			}
			return nil
		})
		c.Advance(2 * time.Minute)
		c.CheckTask("task-1", msg.TaskFinished)
		require.Len(t, r.said, 1)
		require.Regexp(t, `^offertest: a check of Always fails at 1m\S+: it runs\n`, r.said[0])
		require.Contains(t, r.said[0], "TASK_RUNNING")
		require.NotContains(t, r.said[0], "TASK_FINISHED")
	}
	scene(t, offertest.New)
	synctest.Test(t, func(t *testing.T) { scene(t, offertest.Live) })
}

// Whatever goes wrong in a function of Always is a failure that says why.
// docs/frameworks.md
func TestAlwaysThatCannotBe(t *testing.T) {
	for want, f := range map[string]func(*offertest.Cluster){
		"must not call Advance":    func(c *offertest.Cluster) { c.Advance(time.Second) },
		"panic: planted":           func(*offertest.Cluster) { panic("planted") },
		"the master knows no task": func(c *offertest.Cluster) { c.CheckTask("other", msg.TaskRunning) },
	} {
		report := check(func(c *offertest.Cluster) func() error {
			c.Scheduler(info, &supervisor{})
			c.Always(func() error { f(c); return nil })
			return nil
		})
		require.Regexp(t, "^offertest: a check of Always fails at .*"+want, report)
	}
	require.Contains(t, check(func(c *offertest.Cluster) func() error { c.Always(nil); return nil }), "Always needs a function")

	synctest.Test(t, func(t *testing.T) {
		r := &fakeTest{}
		defer r.end()
		c := offertest.Live(r)
		oneWriter(c)
		c.Scheduler(info, &supervisor{})
		time.Sleep(time.Minute)
		c.Settle()
		require.Len(t, r.said, 1)
		require.Contains(t, r.said[0], "let time pass with Advance")
	})
}

// spoiler is a supervisor whose launches the master refuses.
type spoiler struct {
	supervisor
	spoil func(ids []msg.OfferID, task *msg.TaskInfo) []msg.OfferID
}

func (s *spoiler) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	s.supervisor.ResourceOffers(spoilingDriver{d, s, offers}, offers)
}

// StatusUpdate retries without a backoff.
func (s *spoiler) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if u.Task == s.server && u.State.Terminal() {
		s.server = ""
		report(d.Revive())
	}
}

type spoilingDriver struct {
	framework.Driver
	s      *spoiler
	offers []msg.Offer
}

func (d spoilingDriver) Accept(ids []msg.OfferID, ops []msg.Operation, f msg.Filters) error {
	task := ops[0].Tasks()[0]
	for _, o := range d.offers {
		if !slices.Contains(ids, o.ID) {
			ids = append(ids, o.ID)
		}
	}
	ids = d.s.spoil(ids, &task)
	return d.Driver.Accept(ids, []msg.Operation{msg.Launch(task)}, f)
}

// If the master refuses all launches, the first line says why, whichever check fails because of that.
// docs/frameworks.md
func TestTheFirstLineNamesARefusal(t *testing.T) {
	long.Only(t, "makes several searches")
	for cause, spoil := range map[string]func([]msg.OfferID, *msg.TaskInfo) []msg.OfferID{
		"INVALID_OFFERS": func(ids []msg.OfferID, _ *msg.TaskInfo) []msg.OfferID { return append(ids, "unknown") },
		"TASK_INVALID":   func(ids []msg.OfferID, task *msg.TaskInfo) []msg.OfferID { task.Command = nil; return ids[:1] },
	} {
		start := func(c *offertest.Cluster) func() error {
			c.Scheduler(info, &spoiler{spoil: spoil})
			return exampletest.Running(c, 1)
		}
		for _, seed := range []uint64{1, 2} {
			line := firstLine(check(start, offertest.WithSeed(seed), offertest.WithRuns(1)))
			require.Regexp(t, `^offertest: the master refuses the launches of "web": \w.*`+cause, line)
			require.NotContains(t, line, "wait before")
			require.Contains(t, line, "floods the master", "the run must end soon")
		}
	}
	gaveUp := check(func(c *offertest.Cluster) func() error {
		bad := task("task-1")
		bad.Executor = nil
		c.Scheduler(web(), &runner{todo: []msg.TaskInfo{bad}})
		return exampletest.Running(c, 1)
	}, offertest.WithFaults(""), offertest.WithoutChecks(offertest.UnansweredOffer))
	require.Regexp(t, `^offertest: the master refuses .* Then all faults have healed, but the result is wrong`, gaveUp)
}

// A fault is printed in the words of the method that does the same. Both words for it mean the same in WithFaults.
// docs/frameworks.md
func TestFaultsHaveTheWordsOfMethods(t *testing.T) {
	for _, x := range long.OrFirst(t, 1, []struct{ old, printed, does string }{
		{"kill agent-1 for 5s", "crash-agent agent-1 for 5s", "server-1"},
		{"reboot agent-1 for 5s", "kill-agent agent-1 for 5s", "server-2"},
		{"destroy agent-1 for 5s", "replace-agent agent-1 for 5s", "server-2"},
		{"cut agent-1 master for 5s", "partition agent-1 master for 5s", "server-1"},
		{"break agent-1 master", "lose-link agent-1 master", "server-1"},
		{"depose", "depose-leader", "server-1"},
		{"kill master for 5s", "kill master for 5s", "server-1"},
	}) {
		play := func(fault string) string {
			return check(func(c *offertest.Cluster) func() error {
				c.Scheduler(info, &supervisor{})
				var hit bool
				c.After(11*time.Second, func() { hit = strings.Contains(strings.Join(c.Events(), "\n"), "fault: "+x.printed) })
				return func() error {
					if hit {
						return fmt.Errorf("%s runs", c.Tasks()[0].Info.ID)
					}
					return nil
				}
			}, offertest.WithAgents(1, offertest.DefaultAgent), offertest.WithStandbys(1), offertest.WithFaults("10s "+fault), offertest.WithRuns(1))
		}
		report := play(x.old)
		require.Contains(t, report, "\t10s "+x.printed+"`)")
		require.Contains(t, firstLine(report), x.does+" runs")
		require.Equal(t, report, play(x.printed))
	}
}
