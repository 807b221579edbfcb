package runs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// slots is how many commands fit on an agent of a probeWorld. So many may find out together that its disk is missing.
const slots = 4

// probeWorld has agents with a shared volume each. Their disks are missing at first.
type probeWorld struct {
	*world
	volume  resource.Resources
	mounted map[msg.Node]bool
	runTime time.Duration
	// intercept may play a launch instead.
	intercept func(*offertest.Task) bool

	refusals map[msg.Node]int
	starts   map[string]int // by the name of the task
}

func newProbeWorld(t *testing.T, agents int, seed uint64) *probeWorld {
	w := &probeWorld{mounted: map[msg.Node]bool{}, runTime: time.Second, refusals: map[msg.Node]int{}, starts: map[string]int{}}
	options := []offertest.Option{
		offertest.WithRules(offer.DefaultRules(offer.V2)), offertest.WithSeed(seed), offertest.WithEvents(50),
		offertest.WithLatency(time.Millisecond, 10*time.Millisecond), offertest.WithTasks(w.play),
	}

	rack, err := resource.ParseAttributes("rack:a")
	require.NoError(t, err)
	total := resource.MustParse(fmt.Sprintf("cpus:%d;mem:128;disk:10;ports:[1-9]", slots))
	for n := 1; n <= agents; n++ {
		info := msg.AgentInfo{Hostname: string(agentName(n)), Resources: total, Attributes: rack}
		options = append(options, offertest.WithAgent(agentName(n), info))
	}

	cluster := offertest.New(t, options...)
	cluster.Advance(5 * time.Second)

	w.world = newWorld(t, cluster, seed)
	w.volume = w.addVolumes()
	w.start()
	return w
}

func (w *probeWorld) play(task *offertest.Task) {
	switch {
	case w.intercept != nil && w.intercept(task):
	case w.mounted[task.Agent]:
		w.starts[task.Info.Name]++
		offertest.RunFor(w.runTime)(task)
	default:
		w.refusals[task.Agent]++
		task.Send(msg.TaskStatus{State: msg.TaskFailed, Reason: msg.ReasonContainerLaunchFailed,
			Message: taskmeta.VolumeFailure + taskmeta.CureMissingVolume})
	}
}

func (w *probeWorld) submitArray(count, nodes int) string {
	spec := job("a", count, 1)
	spec.Needs = spec.Needs.Add(w.volume)
	spec.Nodes = nodes
	return w.submit("ann", spec)
}

func (w *probeWorld) killCommand(id string, index int) {
	_, err := w.ask(func(s *Service) (any, error) { return s.kill("ann", id, &index) })
	require.NoError(w.t, err)
}

// awaitLaunch lets time pass until the next launch, and leaves it staging.
func (w *probeWorld) awaitLaunch() (held *offertest.Task) {
	w.intercept = func(task *offertest.Task) bool {
		held, w.intercept = task, nil
		return true
	}
	for range 301 {
		if w.Advance(time.Second); held != nil {
			return held
		}
	}

	w.t.Fatal("no command probes the disk")
	return nil
}

func agentName(n int) msg.Node { return msg.Node(fmt.Sprint("agent-", n)) }

// proffer help submit: one command at a time probes each agent. Probes come after 5, 15, 35, 75, 155, 315 and 615 s.
func TestOneProbeForEachAgent(t *testing.T) {
	for _, c := range long.OrFirst(t, 1, []struct{ agents, nodes int }{{1, 0}, {3, 0}, {2, 2}}) {
		const count = 30
		w := newProbeWorld(t, c.agents, 1)
		id := w.submitArray(count, c.nodes)

		w.Advance(10 * time.Minute)
		require.Contains(t, w.report("ann", id).Reason, taskmeta.CureMissingVolume)
		for n := 1; n <= c.agents; n++ {
			require.Positive(t, w.refusals[agentName(n)], c)
			require.LessOrEqual(t, w.refusals[agentName(n)], slots+6, c)
			w.mounted[agentName(n)] = true
		}

		w.Advance(5*time.Minute + 30*time.Second)
		require.Equal(t, count, w.report("ann", id).Commands.Succeeded, c)
	}
}

// More commands wait than the queue holds. All slots are used as soon as the probe runs, long before it ends.
func TestAProbeThatStartsReleasesTheOthers(t *testing.T) {
	w := newProbeWorld(t, 1, 1)
	w.runTime = time.Hour
	id := w.submitArray(3000, 0)

	w.Advance(20 * time.Second)
	require.Equal(t, slots+2, w.refusals["agent-1"])

	w.mounted["agent-1"] = true
	w.Advance(20 * time.Second)
	require.Equal(t, slots, w.report("ann", id).Commands.Running)
}

// The probe may go to the agent that works. Then another command takes over.
func TestAMissingDiskDelaysNoOtherAgent(t *testing.T) {
	long.Only(t, "runs many commands")
	w := newProbeWorld(t, 2, 1)
	w.mounted["agent-2"] = true
	w.runTime = 7 * time.Second
	id := w.submitArray(1000, 0)

	w.Advance(100 * time.Second)
	require.GreaterOrEqual(t, w.report("ann", id).Commands.Succeeded, 12*slots)
	require.Equal(t, slots+4, w.refusals["agent-1"])

	w.mounted["agent-1"] = true
	w.Advance(time.Minute)
	require.Greater(t, w.report("ann", id).Commands.Running, slots)
}

// A probe that ends without a verdict neither releases the others, nor leaves them waiting for ever.
func TestAProbeWithoutAVerdictIsReplaced(t *testing.T) {
	for name, end := range map[string]func(w *probeWorld, id string, probe *offertest.Task){
		"killed": func(w *probeWorld, id string, probe *offertest.Task) {
			index, _ := strconv.Atoi(strings.TrimPrefix(probe.Info.Name, "a."))
			w.killCommand(id, index)
		},
		"lost in a reboot": func(w *probeWorld, _ string, _ *offertest.Task) {
			w.KillAgent("agent-1")
			w.RestartAgent("agent-1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			const count = 20
			w := newProbeWorld(t, 1, 1)
			id := w.submitArray(count, 0)
			w.Advance(3 * time.Second)

			probe := w.awaitLaunch()
			w.Advance(time.Minute)
			require.Equal(t, slots, w.refusals["agent-1"], "the others wait for the probe")
			require.Contains(t, w.report("ann", id).Reason, "it tries again now")

			end(w, id, probe)
			w.Advance(9 * time.Second)
			require.Equal(t, slots+1, w.refusals["agent-1"])

			w.mounted["agent-1"] = true
			w.Advance(time.Minute)
			report := w.report("ann", id)
			require.True(t, report.State.Ended())
			require.GreaterOrEqual(t, report.Commands.Succeeded, count-1)
		})
	}
}

// A probe may be the last command of its run. Its timers must not touch what has ended.
func TestARunEndsWithItsProbe(t *testing.T) {
	w := newProbeWorld(t, 2, 1)
	id := w.submitArray(1, 0)
	w.Advance(time.Minute)

	w.mounted["agent-2"] = true
	w.Advance(10 * time.Minute)
	require.Equal(t, Succeeded, w.report("ann", id).State)
	require.Equal(t, 1, w.starts["a.1"])
}

// The constraints of a command leave room to avoid only one agent. Then it fails, and is not launched for ever.
func TestTooManyMissingDisks(t *testing.T) {
	w := newProbeWorld(t, 3, 1)
	spec := job("a", 1, 1)
	spec.Needs = spec.Needs.Add(w.volume)
	spec.On = slices.Repeat([]runner.Pair{{Name: "rack", Value: "a"}}, 999)
	id := w.submit("ann", spec)

	w.Advance(3 * time.Second)
	report := w.report("ann", id)
	require.Equal(t, Failed, report.State)
	require.Contains(t, report.Lines[0], taskmeta.CureMissingVolume)
}

// Commands that got the volume before its disk failed do not show that the disk is back.
func TestEarlierCommandsEndNoOutage(t *testing.T) {
	w := newProbeWorld(t, 1, 1)
	var early []*offertest.Task
	w.intercept = func(task *offertest.Task) bool {
		if len(early) == slots-1 {
			return false
		}
		early = append(early, task)
		task.Running()
		return true
	}
	w.submitArray(20, 0)
	w.Advance(20 * time.Second)
	require.Equal(t, 3, w.refusals["agent-1"])

	for _, task := range early {
		task.Finish()
	}
	w.Advance(5 * time.Second)
	require.Equal(t, 3, w.refusals["agent-1"])
}

// The backoff and the count of tries survive a restart of the master. At the end each command fails with the cause.
func TestAnArrayGivesUpAfterADay(t *testing.T) {
	long.Only(t, "runs a cluster for a day")
	const count = 20
	w := newProbeWorld(t, 1, 1)
	id := w.submitArray(count, 0)

	w.Advance(12 * time.Hour)
	w.restart()
	w.Advance(11 * time.Hour)
	require.Equal(t, count, w.report("ann", id).Commands.Waiting)

	w.Advance(3 * time.Hour)
	report := w.report("ann", id)
	require.Equal(t, count, report.Commands.Failed)
	require.Contains(t, report.Lines[0], taskmeta.CureMissingVolume)
	require.LessOrEqual(t, w.refusals["agent-1"], 300+2*slots+count)
}

// Masters restart, commands are killed, and the disks return one by one. Launches stay rare, and every other command runs once.
func TestProbesUnderRandomFaults(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 30, 1)) {
		const count, steps = 40, 8
		random := rand.New(rand.NewPCG(seed, 1))
		agents := 1 + random.IntN(3)
		w := newProbeWorld(t, agents, seed)
		w.runTime = time.Duration(random.IntN(5000)) * time.Millisecond

		spec := job("a", count, 1)
		spec.Needs = spec.Needs.Add(w.volume)
		spec.AtOnce = random.IntN(2) * random.IntN(10)
		id := w.submit("ann", spec, Options{Retries: random.IntN(2)})

		restarts, kills := 0, 0
		for range steps {
			w.Advance(time.Duration(random.IntN(20_000)) * time.Millisecond)
			switch random.IntN(5) {
			case 0:
				restarts++
				w.restart()
			case 1:
				w.mounted[agentName(1+random.IntN(agents))] = true
			default:
				kills++
				w.killCommand(id, kills) // often the probe
			}
		}

		const probes = 5 // in 160 s
		for agent, n := range w.refusals {
			require.LessOrEqual(t, n, (restarts+1)*(slots+probes), "seed %d, %s", seed, agent)
		}

		w.mounted[agentName(1+random.IntN(agents))] = true
		w.Advance(9 * time.Minute)
		report := w.report("ann", id)
		require.True(t, report.State.Ended(), "seed %d: %+v", seed, report)
		for index := kills + 1; index <= count; index++ {
			require.Equal(t, 1, w.starts[fmt.Sprint("a.", index)], "seed %d, command %d", seed, index)
		}
	}
}
