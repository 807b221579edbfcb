package frontdoor_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/system"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// twinSite is an agent with the PATH disks "one" and "two". Both take the role DB for db: by themselves, or through a link.
type twinSite struct {
	t           *testing.T
	dir         string
	ignoresCase bool
	cluster     *proffer.Cluster
	node        *host.AgentNode
}

type volumeName struct{ disk, role, id string }

func newTwinSite(t *testing.T) *twinSite {
	s := &twinSite{t: t, dir: t.TempDir(), ignoresCase: system.IgnoresCase(t)}
	for _, disk := range []string{"one", "two"} {
		require.NoError(t, os.MkdirAll(s.path(volumeName{disk, "db", ""}), 0o700))
		if !s.ignoresCase {
			require.NoError(t, os.Symlink("db", s.path(volumeName{disk, "DB", ""})))
		}
	}

	s.start(host.Directories{})
	t.Cleanup(func() { s.cluster.Close() })
	return s
}

func (s *twinSite) start(volumes host.Volumes) {
	var disks []string
	for _, disk := range []string{"one", "two"} {
		disks = append(disks, s.diskJSON(disk, "db", 100), s.diskJSON(disk, "DB", 100))
	}

	var err error
	quiet := host.WithLogger(slog.New(slog.DiscardHandler))
	s.cluster, err = proffer.Start(proffer.Config{Dir: filepath.Join(s.dir, "master")}, quiet, host.WithVolumes(volumes))
	require.NoError(s.t, err)

	resources := "[" + strings.Join(disks, ",") + "]"
	s.node, err = s.cluster.AddAgent(proffer.Agent{Name: "a", Dir: filepath.Join(s.dir, "agent"), Resources: resources})
	require.NoError(s.t, err)
}

func (s *twinSite) restart(volumes host.Volumes) {
	require.NoError(s.t, s.cluster.Close())
	s.start(volumes)
}

func (s *twinSite) diskJSON(disk, role string, size int) string {
	const format = `{"name":"disk","type":"SCALAR","scalar":{"value":%d},"role":%q,"disk":{"source":{"type":"PATH","path":{"root":%q}}}}`
	return fmt.Sprintf(format, size, role, filepath.Join(s.dir, disk))
}

func (s *twinSite) resources(names ...volumeName) (all resource.Resources) {
	for _, v := range names {
		for item := range resource.MustParse("[" + s.diskJSON(v.disk, v.role, 1) + "]").All() {
			item.Disk.Persistence = &resource.Persistence{ID: v.id}
			item.Disk.Volume = &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite}

			volume, err := resource.New(item)
			require.NoError(s.t, err)
			all = all.Add(volume)
		}
	}
	return all
}

func (s *twinSite) path(v volumeName) string {
	return filepath.Join(s.dir, v.disk, "volumes", "roles", v.role, v.id)
}

func (s *twinSite) rows(v volumeName) string { return filepath.Join(s.path(v), "rows") }

func (s *twinSite) operate(op reservation.Op) {
	_ = s.cluster.Master().Operate(s.t.Context(), "", msg.ChangeAgent{Agent: "a", Op: op}) // the callers look at the agent
	time.Sleep(time.Second)
}

func (s *twinSite) has(v volumeName) (has bool) {
	require.NoError(s.t, s.node.Do(s.t.Context(), func(m *agent.Machine) { has = m.Total().Contains(s.resources(v)) }))
	return has
}

// create reports whether the agent has created the volumes.
func (s *twinSite) create(names ...volumeName) bool {
	s.operate(reservation.Create{Volumes: s.resources(names...)})
	return s.has(names[0])
}

func (s *twinSite) createWithRows(v volumeName) {
	require.True(s.t, s.create(v), "%v is refused", v)
	require.NoError(s.t, os.WriteFile(s.rows(v), nil, 0o600))
}

func (s *twinSite) destroy(names ...volumeName) {
	s.operate(reservation.Destroy{Volumes: s.resources(names...)})
	require.False(s.t, s.has(names[0]), "%v stays", names)
}

// hasTwin reports whether one of the volumes has the directory of v.
func (s *twinSite) hasTwin(volumes []volumeName, v volumeName) bool {
	return slices.ContainsFunc(volumes, func(other volumeName) bool {
		return other.disk == v.disk && (other.id == v.id || s.ignoresCase && strings.EqualFold(other.id, v.id))
	})
}

// An agent refuses exactly the twins. A directory stays as long as one of its volumes, and no longer.
func TestVolumesNeverLoseFilesToATwin(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 50, 3)) {
		synctest.Test(t, func(t *testing.T) {
			t.Log("seed", seed)
			changeTwins(t, rand.New(rand.NewPCG(seed, 0)))
		})
	}
}

func changeTwins(t *testing.T, random *rand.Rand) {
	var kept []volumeName
	pick := func(names ...string) string { return names[random.IntN(len(names))] }
	draw := func() (v volumeName, isNew bool) {
		v = volumeName{pick("one", "one", "two"), pick("db", "DB"), pick("data", "Data", "größe")}
		return v, !slices.ContainsFunc(kept, func(other volumeName) bool { return other.role == v.role && other.id == v.id })
	}

	s := newTwinSite(t)
	s.restart(struct{ host.Directories }{}) // another type has no guard, like an earlier release
	for range 10 {
		if v, isNew := draw(); isNew {
			s.createWithRows(v)
			kept = append(kept, v)
		}
	}

	s.restart(host.Directories{})
	for range 15 {
		switch v, isNew := draw(); {
		case isNew && s.hasTwin(kept, v):
			require.False(t, s.create(v), "%v beside %v", v, kept)
		case isNew:
			s.createWithRows(v)
			kept = append(kept, v)
		default:
			doomed := kept[:1+random.IntN(len(kept))]
			kept = kept[len(doomed):]
			s.destroy(doomed...)

			for _, v := range doomed {
				if !s.hasTwin(kept, v) {
					require.NoDirExists(t, s.path(v))
				}
			}
		}

		for _, v := range kept {
			require.FileExists(t, s.rows(v))
		}
	}
}

func TestRefusedTwinLeavesNoDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTwinSite(t)
		own, twin := volumeName{"one", "db", "data"}, volumeName{"one", "DB", "data"}

		require.False(t, s.create(own, twin))
		require.NoDirExists(t, s.path(own))

		require.True(t, s.create(own))
		require.NoError(t, os.Remove(s.path(own)))
		require.False(t, s.create(twin))
		require.NoDirExists(t, s.path(own), "a task would start without its data")
	})
}

// The directory may belong to another agent on the same disk.
func TestVolumeAdoptsOnlyADirectoryOfItsOwnName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTwinSite(t)
		found := volumeName{"one", "db", "data"}
		require.NoError(t, os.Mkdir(s.path(found), 0o700))

		require.Equal(t, !s.ignoresCase, s.create(volumeName{"one", "db", "Data"}))
		require.True(t, s.create(found))
	})
}

// Windows drops dots and spaces at the end of a name.
func TestVolumeWithDotsDeletesNoOtherFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTwinSite(t)
		own := volumeName{"one", "db", "data"}
		s.createWithRows(own)

		for _, id := range []string{"data.", "data ", "...", ".. ", " "} {
			if other := (volumeName{"one", "db", id}); s.create(other) {
				s.destroy(other)
			}
			require.FileExists(t, s.rows(own), "%q", id)
		}
	})
}
