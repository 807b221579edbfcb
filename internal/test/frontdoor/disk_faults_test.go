package frontdoor_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/system"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// A task sees all that was written to its volume, or does not start. One agent has a root disk and two PATH disks, with real files.
// It restarts in all ways, its disks go and return, volumes are created again, and operations fail.
// docs/reservations.md §3
func TestTaskSeesItsWholeVolumeOrDoesNotStart(t *testing.T) {
	system.NeedLinks(t)

	for seed := range long.Seeds(t, long.Or(t, 40, 1)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := newStorage(t, seed)
			steps := []func(){s.create, s.create, s.destroy, s.recreate, s.changeDisk, s.changeDisk, s.restart, s.useOne, s.useOne, s.useOne}
			for range 60 {
				pick(s.random, steps...)()
			}

			for _, disk := range s.disks {
				disk.become(t, mounted)
			}
			for _, v := range s.volumes {
				if !v.exists {
					s.operate(reservation.Create{Volumes: v.resources})
					s.noteCreated(v)
				}
				s.use(v)
			}
		})
	}
}

type diskState string

const (
	mounted   diskState = "mounted"
	unmounted diskState = "unmounted" // the directory below the mount point shows
	broken    diskState = "broken"    // a file is in its place, so all work fails
)

// Windows reports a path below a file as missing, so its removal succeeds.
var canBreakDisks = runtime.GOOS != "windows"

// A dataDisk imitates mounts by renaming: each state has its own files.
type dataDisk struct {
	source *resource.DiskSource
	path   string
	state  diskState
}

func newDataDisk(t *testing.T, root string, source *resource.DiskSource) *dataDisk {
	d := &dataDisk{source: source, path: filepath.Join(root, "volumes"), state: mounted}
	require.NoError(t, os.Mkdir(d.path, 0o755))
	require.NoError(t, os.Mkdir(d.hidden(unmounted), 0o755))
	require.NoError(t, os.WriteFile(d.hidden(broken), nil, 0o600))
	return d
}

func (d *dataDisk) hidden(state diskState) string { return d.path + "." + string(state) }

func (d *dataDisk) become(t *testing.T, state diskState) {
	require.NoError(t, os.Rename(d.path, d.hidden(d.state)))
	require.NoError(t, os.Rename(d.hidden(state), d.path))
	d.state = state
}

// A modelVolume is what the test knows of a volume. It may not have been created yet.
type modelVolume struct {
	id        string
	disk      *dataDisk
	resources resource.Resources

	written string
	home    diskState // the state of its disk in which its directory shows
	exists  bool
	doomed  bool // a DESTROY has failed, so its directory may be gone
}

// storage is the cluster of the test, and its scheduler.
type storage struct {
	framework.NopScheduler
	t       *testing.T
	random  *rand.Rand
	cluster *offertest.Cluster
	driver  framework.Driver

	disks   []*dataDisk
	volumes []*modelVolume
	names   int

	wanted   *modelVolume // for the next task
	launched *modelVolume
	last     msg.TaskStatus
}

func newStorage(t *testing.T, seed uint64) *storage {
	s := &storage{t: t, random: rand.New(rand.NewPCG(seed, 0))}

	total := resource.MustParse("cpus:4;mem:1024").Add(diskOf(t, 1000, resource.Disk{}))
	for range 2 {
		source := &resource.DiskSource{Type: resource.SourcePath, Root: t.TempDir()}
		s.disks = append(s.disks, newDataDisk(t, source.Root, source))
		total = total.Add(diskOf(t, 1000, resource.Disk{Source: source}))
	}

	parent := t.TempDir()
	newWriter := func(info host.StartInfo) framework.Executor { return &journalWriter{s: s, sandbox: info.Directory} }
	s.cluster = offertest.New(t, offertest.WithSeed(seed), offertest.WithRules(offer.DefaultRules(offer.V2)),
		offertest.WithAgent("a", msg.AgentInfo{Hostname: "a", Resources: total}),
		offertest.WithWorkDir(parent), offertest.WithExecutor("writer", newWriter))

	workDirs, err := os.ReadDir(parent)
	require.NoError(t, err)
	s.disks = append(s.disks, newDataDisk(t, filepath.Join(parent, workDirs[0].Name()), nil))

	info := msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}, Checkpoint: true, FailoverTimeout: time.Hour}
	s.driver = s.cluster.Scheduler(info, s)
	s.cluster.Advance(time.Second)
	return s
}

// diskOf returns disk that is reserved for the role db.
func diskOf(t *testing.T, mib int64, disk resource.Disk) resource.Resources {
	item := resource.Resource{Name: "disk", Scalar: resource.Whole(mib), Reservations: []resource.Reservation{{Type: resource.Static, Role: "db"}}}
	if disk != (resource.Disk{}) {
		item.Disk = &disk
	}

	all, err := resource.New(item)
	require.NoError(t, err)
	return all
}

// plan adds a volume to the model. Its directory may have files already, as after a reinstallation.
func (s *storage) plan() *modelVolume {
	s.names++
	v := &modelVolume{id: fmt.Sprint("v", s.names), disk: pick(s.random, s.disks...)}
	v.resources = diskOf(s.t, 1, resource.Disk{
		Source:      v.disk.source,
		Persistence: &resource.Persistence{ID: v.id},
		Volume:      &resource.Volume{ContainerPath: v.id, Mode: resource.ReadWrite},
	})
	s.volumes = append(s.volumes, v)

	if v.disk.state == mounted && s.random.IntN(2) == 0 {
		dir := filepath.Join(v.disk.path, "roles", "db", v.id)
		v.written = "adopted;"
		require.NoError(s.t, os.MkdirAll(dir, 0o700))
		require.NoError(s.t, os.WriteFile(filepath.Join(dir, "journal"), []byte(v.written), 0o600))
	}
	return v
}

func (s *storage) create() {
	first, second := s.plan(), s.plan()
	s.operate(reservation.Create{Volumes: first.resources.Add(second.resources)})

	works := first.disk.state != broken && second.disk.state != broken
	for _, v := range []*modelVolume{first, second} {
		require.Equal(s.t, works, s.agentHas(v), v.id)
		if works {
			s.noteCreated(v)
		}
	}
}

func (s *storage) noteCreated(v *modelVolume) { v.exists, v.home = true, v.disk.state }

func (s *storage) destroy() {
	chosen := s.existing()
	chosen = chosen[:min(len(chosen), 1+s.random.IntN(2))]
	if len(chosen) == 0 {
		return
	}

	var all resource.Resources
	works := true
	for _, v := range chosen {
		all = all.Add(v.resources)
		works = works && v.disk.state != broken
	}
	s.operate(reservation.Destroy{Volumes: all})

	for _, v := range chosen {
		require.Equal(s.t, !works, s.agentHas(v), v.id)
		v.doomed = true
	}
	if works {
		s.volumes = slices.DeleteFunc(s.volumes, func(v *modelVolume) bool { return slices.Contains(chosen, v) })
	}
}

// recreate destroys a volume and creates it again. If its directory is hidden, that stays, and may show again later.
func (s *storage) recreate() {
	for _, v := range s.existing() {
		if v.disk.state == broken || v.doomed {
			continue
		}

		s.operate(reservation.Destroy{Volumes: v.resources})
		require.False(s.t, s.agentHas(v), v.id)

		s.operate(reservation.Create{Volumes: v.resources})
		require.True(s.t, s.agentHas(v), v.id)
		s.noteCreated(v)
		v.written = ""

		s.use(v)
		return
	}
}

// existing returns the created volumes, in random order.
func (s *storage) existing() (found []*modelVolume) {
	for _, i := range s.random.Perm(len(s.volumes)) {
		if s.volumes[i].exists {
			found = append(found, s.volumes[i])
		}
	}
	return found
}

func (s *storage) operate(op reservation.Op) {
	require.NoError(s.t, s.cluster.Operate(msg.ChangeAgent{Agent: "a", Op: op}))
	s.cluster.Advance(time.Second)
}

func (s *storage) agentHas(v *modelVolume) bool {
	return s.cluster.Snapshot().Agents[0].Total.Contains(v.resources)
}

func (s *storage) changeDisk() {
	states := []diskState{mounted, mounted, unmounted, unmounted}
	if canBreakDisks {
		states = append(states, broken)
	}
	pick(s.random, s.disks...).become(s.t, pick(s.random, states...))
}

func (s *storage) restart() {
	end := pick(s.random, s.cluster.KillAgent, s.cluster.CrashAgent, s.cluster.StopAgent)
	end("a")
	s.cluster.Advance(6 * time.Second)

	s.changeDisk()
	s.cluster.RestartAgent("a")
	s.cluster.Advance(15 * time.Second)
}

func (s *storage) useOne() {
	if all := s.existing(); len(all) > 0 {
		s.use(all[0])
	}
}

// use launches a task on a volume. It must run if the files are there, and else say what is wrong.
func (s *storage) use(v *modelVolume) {
	s.wanted, s.last = v, msg.TaskStatus{}
	require.NoError(s.t, s.driver.Revive())
	s.cluster.Advance(2 * time.Second)

	isThere := v.disk.state == v.home
	if isThere && !v.doomed || s.last.State == msg.TaskFinished {
		require.Equal(s.t, msg.TaskFinished, s.last.State, "%s: %s", v.id, s.last.Message)
		return
	}

	require.Equal(s.t, msg.ReasonContainerLaunchFailed, s.last.Reason, "%s: %v", v.id, s.last)
	require.Contains(s.t, s.last.Message, v.id)
	require.Contains(s.t, s.last.Message, "its disk")
}

func (s *storage) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		s.names++
		task := msg.TaskInfo{ID: msg.TaskID(fmt.Sprint("t", s.names)), Resources: resource.MustParse("cpus:1;mem:32"),
			Executor: &msg.ExecutorInfo{ID: "writer"}}

		if s.wanted != nil && plan.Launch(task, framework.Volume{ID: s.wanted.id}) {
			s.launched, s.wanted = s.wanted, nil
		}
		_ = plan.Answer()
	}
}

func (s *storage) StatusUpdate(_ framework.Driver, status msg.TaskStatus) { s.last = status }

// A journalWriter runs all tasks until its machine stops. Each task checks the journal on its volume, and adds to it.
type journalWriter struct {
	framework.NopExecutor
	s       *storage
	sandbox string
}

func (w *journalWriter) LaunchTask(d framework.ExecutorDriver, task msg.TaskInfo) {
	t, v := w.s.t, w.s.launched
	file := filepath.Join(w.sandbox, v.id, "journal")

	seen, _ := os.ReadFile(file)
	if string(seen) != v.written {
		t.Errorf("%s sees %q on %s, but %q was written", task.ID, seen, v.id, v.written)
	}

	v.written += string(task.ID) + ";"
	if err := os.WriteFile(file, []byte(v.written), 0o600); err != nil {
		t.Errorf("%s has started without its volume: %v", task.ID, err)
	}
	_ = d.SendStatus(msg.TaskStatus{Task: task.ID, State: msg.TaskFinished})
}
