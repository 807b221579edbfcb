package runs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/system"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// diskWorld has one agent, whose volume "data" is a real directory.
type diskWorld struct {
	*world
	volume     resource.Resources
	mountPoint string
	starts     int
}

func newDiskWorld(t *testing.T) *diskWorld {
	w, dir := &diskWorld{}, t.TempDir()
	play := func(task *offertest.Task) {
		w.starts++
		task.Running()
	}

	info := msg.AgentInfo{Hostname: "host", Resources: resource.MustParse("cpus:4;mem:128;disk:10")}
	cluster := offertest.New(t, offertest.WithRules(offer.DefaultRules(offer.V2)), offertest.WithAgent("a", info),
		offertest.WithWorkDir(dir), offertest.WithTasks(play))
	w.world = newWorld(t, cluster, 1)
	w.volume = w.addVolumes()
	w.start()

	found, err := filepath.Glob(filepath.Join(dir, "*", "volumes"))
	require.NoError(t, err)
	require.Len(t, found, 1)
	w.mountPoint = found[0]
	return w
}

func (w *diskWorld) submitWithVolume(flags Options) string {
	spec := job("db", 1, 1)
	spec.Needs = spec.Needs.Add(w.volume)
	return w.submit("ann", spec, flags)
}

func (w *diskWorld) unmount() { require.NoError(w.t, os.Rename(w.mountPoint, w.mountPoint+".away")) }
func (w *diskWorld) mount()   { require.NoError(w.t, os.Rename(w.mountPoint+".away", w.mountPoint)) }

// docs/cluster/submit.md: a command waits for the disk of its volume, and uses up no retry meanwhile.
func TestCommandWaitsForItsDisk(t *testing.T) {
	system.NeedLinks(t)

	for name, flags := range map[string]Options{"plain": {}, "retries": {Retries: 1}, "service": restart} {
		t.Run(name, func(t *testing.T) {
			w := newDiskWorld(t)
			var id string
			if flags.repeats() {
				id = w.submitWithVolume(flags)
				w.Advance(5 * time.Second)
				require.Equal(t, 1, w.starts)
			}

			before := w.starts
			w.KillAgent("a")
			w.unmount()
			w.RestartAgent("a")
			if !flags.repeats() {
				id = w.submitWithVolume(flags)
			}

			w.Advance(30 * time.Second)
			w.restart()
			w.Advance(30 * time.Second)
			report := w.report("ann", id)
			require.Equal(t, Waiting, report.State)
			require.Contains(t, report.Reason+report.LastCause, "is missing; mount its disk")
			require.Equal(t, before, w.starts)

			w.mount()
			w.Advance(3 * time.Minute)
			require.Equal(t, Running, w.report("ann", id).State)
			require.Equal(t, before+1, w.starts)
		})
	}
}

func TestKillEndsTheWaitForADisk(t *testing.T) {
	w := newDiskWorld(t)
	w.unmount()
	id := w.submitWithVolume(Options{})
	w.Advance(10 * time.Second)

	w.kill("ann", id)
	w.mount()
	w.Advance(time.Minute)
	require.Equal(t, Killed, w.report("ann", id).State)
	require.Zero(t, w.starts)
}

// No disk cures a container path that is too long for a file name.
func TestOtherLinkErrorsDoNotWait(t *testing.T) {
	w := newDiskWorld(t)
	w.volume = w.addVolumesAt("other", strings.Repeat("x", 300))
	id := w.submitWithVolume(Options{})

	w.Advance(10 * time.Second)
	report := w.report("ann", id)
	require.Equal(t, Failed, report.State)
	require.Contains(t, report.Lines[0], "linking a volume failed")
}

func TestWaitForADiskEndsAfterADay(t *testing.T) {
	long.Only(t, "runs a cluster for a day")
	w := newDiskWorld(t)
	w.unmount()
	id := w.submitWithVolume(Options{})

	w.Advance(23 * time.Hour)
	require.Equal(t, Waiting, w.report("ann", id).State)

	w.Advance(3 * time.Hour)
	report := w.report("ann", id)
	require.Equal(t, Failed, report.State)
	require.Contains(t, report.Lines[0], "is missing; mount its disk")
}
