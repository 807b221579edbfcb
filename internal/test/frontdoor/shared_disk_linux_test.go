package frontdoor_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/isolate"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

var sharers = []msg.Node{"a", "b", "c"}

// sharedDisk is a small file system with one data set, which all sharers have as a volume. It is also the scheduler of the test.
type sharedDisk struct {
	framework.NopScheduler
	t       *testing.T
	cluster *offertest.Cluster
	driver  framework.Driver
	root    string
	volume  resource.Resources

	wanted msg.Node // for the next task
	tasks  int
	last   msg.TaskStatus
}

func newSharedDisk(t *testing.T) *sharedDisk {
	s := &sharedDisk{t: t, root: t.TempDir()}
	if err := syscall.Mount("tmpfs", s.root, "tmpfs", 0, "size=64k"); err != nil {
		t.Skip("needs the right to mount: ", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(s.root, syscall.MNT_DETACH) })
	require.NoError(t, os.MkdirAll(filepath.Join(s.root, "volumes/roles/db/data"), 0o700))

	source := &resource.DiskSource{Type: resource.SourcePath, Root: s.root}
	s.volume = diskOf(t, 1, resource.Disk{
		Source:      source,
		Persistence: &resource.Persistence{ID: "data"},
		Volume:      &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite},
	})

	total := resource.MustParse("cpus:4;mem:1024").Add(diskOf(t, 1, resource.Disk{Source: source}))
	options := []offertest.Option{offertest.WithWorkDir(t.TempDir()), offertest.WithTasks((*offertest.Task).Finish)}
	for _, name := range sharers {
		options = append(options, offertest.WithAgent(name, msg.AgentInfo{Hostname: string(name), Resources: total}))
	}

	s.cluster = offertest.New(t, options...)
	s.driver = s.cluster.Scheduler(msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}}, s)
	s.cluster.Advance(time.Second)
	return s
}

func (s *sharedDisk) makeReadOnly() (undo func()) {
	remount := func(flags uintptr) { require.NoError(s.t, syscall.Mount("", s.root, "", syscall.MS_REMOUNT|flags, "")) }
	remount(syscall.MS_RDONLY)
	return func() { remount(0) }
}

func (s *sharedDisk) fill() (undo func()) {
	ballast := filepath.Join(s.root, "ballast")
	require.ErrorIs(s.t, os.WriteFile(ballast, make([]byte, 1<<20), 0o600), syscall.ENOSPC)
	return func() { require.NoError(s.t, os.Remove(ballast)) }
}

func (s *sharedDisk) operate(op reservation.Op, agents ...msg.Node) {
	for _, name := range agents {
		require.NoError(s.t, s.cluster.Operate(msg.ChangeAgent{Agent: offer.AgentID(name), Op: op}))
		s.cluster.Advance(time.Second)
	}
}

func (s *sharedDisk) useOn(name msg.Node) msg.TaskStatus {
	s.wanted = name
	s.last = msg.TaskStatus{}
	require.NoError(s.t, s.driver.Revive())
	s.cluster.Advance(2 * time.Second)
	return s.last
}

// requireRunsAcrossRestarts restarts each agent in turn, and then uses the volume on all.
func (s *sharedDisk) requireRunsAcrossRestarts() {
	for _, restarted := range sharers {
		s.cluster.CrashAgent(restarted)
		s.cluster.RestartAgent(restarted)
		s.cluster.Advance(15 * time.Second)

		for _, name := range sharers {
			last := s.useOn(name)
			require.Equal(s.t, msg.TaskFinished, last.State, "on %s, after a restart of %s: %s", name, restarted, last.Message)
		}
	}
}

func (s *sharedDisk) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		s.tasks++
		task := msg.TaskInfo{ID: msg.TaskID(fmt.Sprint("t", s.tasks)), Resources: resource.MustParse("cpus:1;mem:32"),
			Command: &msg.CommandInfo{Value: "true"}}

		if o.Hostname == string(s.wanted) && plan.Launch(task, framework.Volume{ID: "data"}) {
			s.wanted = ""
		}
		_ = plan.Answer()
	}
}

func (s *sharedDisk) StatusUpdate(_ framework.Driver, status msg.TaskStatus) { s.last = status }

func TestSharedDiskThatTookNoMarkerAtCreate(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	for name, block := range map[string]func(*sharedDisk) func(){"read-only": (*sharedDisk).makeReadOnly, "full": (*sharedDisk).fill} {
		for early := 1; early <= len(sharers); early++ {
			t.Run(fmt.Sprintf("%s for %d agents", name, early), func(t *testing.T) {
				s := newSharedDisk(t)
				undo := block(s)
				s.operate(reservation.Create{Volumes: s.volume}, sharers[:early]...)
				undo()

				s.operate(reservation.Create{Volumes: s.volume}, sharers[early:]...)
				s.requireRunsAcrossRestarts()
			})
		}
	}
}

// One agent destroys and creates the volume, so the others refuse it. Their cure also works on a read-only disk.
func TestCureOnASharedDiskLasts(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	s := newSharedDisk(t)
	s.operate(reservation.Create{Volumes: s.volume}, sharers...)
	s.operate(reservation.Destroy{Volumes: s.volume}, sharers[0])
	s.operate(reservation.Create{Volumes: s.volume}, sharers[0])

	undo := s.makeReadOnly()
	for _, name := range sharers[1:] {
		cure := regexp.MustCompile(`remove "([^"]+)"`).FindStringSubmatch(s.useOn(name).Message)
		require.NotNil(t, cure, s.last)
		require.NoError(t, os.Remove(cure[1]))
		require.Equal(t, msg.TaskFinished, s.useOn(name).State)
	}
	undo()

	s.requireRunsAcrossRestarts()
}
