package frontdoor_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/test/isolate"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// An extraDisk has 10 MiB, which are reserved for the role db.
type extraDisk struct{ kind, root string }

func mountDisk(root string) extraDisk { return extraDisk{"MOUNT", root} }
func pathDisk(root string) extraDisk  { return extraDisk{"PATH", root} }

func (d extraDisk) json() string {
	return fmt.Sprintf(`{"name":"disk","type":"SCALAR","scalar":{"value":10},"role":"db","disk":{"source":{"type":%q,%q:{"root":%q}}}}`,
		d.kind, strings.ToLower(d.kind), d.root)
}

func (d extraDisk) volume(t *testing.T, id string) resource.Resources {
	items, err := resource.ParseItems("[" + d.json() + "]")
	require.NoError(t, err)

	items[0].Disk.Persistence = &resource.Persistence{ID: id}
	items[0].Disk.Volume = &resource.Volume{ContainerPath: id, Mode: resource.ReadWrite}
	volume, err := resource.New(items...)
	require.NoError(t, err)
	return volume
}

// mountPoint returns an empty mount point.
func mountPoint(t *testing.T) string {
	root := t.TempDir()
	isolate.BindMount(t, root, root)
	return root
}

// storeVolumes gives an agent's directory the checkpoint of a release that has accepted these volumes.
func storeVolumes(t *testing.T, dir string, volumes resource.Resources) {
	store, err := dirstore.Open(filepath.Join(dir, "checkpoint"))
	require.NoError(t, err)
	defer store.Close()

	value, err := msg.MarshalKept(msg.KeptTotal{Saved: reservation.Saved(volumes)})
	require.NoError(t, err)
	require.NoError(t, store.Save(t.Context(), []agent.Record{{Key: "total", Value: value}}))
}

// addDisks starts a cluster with one agent, and returns a function that changes that agent.
func addDisks(t *testing.T, dir string, disks ...extraDisk) (operate func(reservation.Op) error, err error) {
	var entries []string
	for _, d := range disks {
		entries = append(entries, d.json())
	}

	c := start(t, proffer.Config{}, new(logbook).option())
	node, err := c.AddAgent(proffer.Agent{Name: "box", Dir: dir, Resources: "[" + strings.Join(entries, ",") + "]"})
	if err != nil {
		return nil, err
	}

	var id offer.AgentID
	require.NoError(t, node.Do(t.Context(), func(m *agent.Machine) { id = m.ID() }))
	return func(op reservation.Op) error {
		return c.Master().Operate(t.Context(), "", msg.ChangeAgent{Agent: id, Op: op, Wait: true})
	}, nil
}

func touch(t *testing.T, parts ...string) string {
	file := filepath.Join(parts...)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	return file
}

func TestMountDisks(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	for name, scene := range map[string]func(*testing.T){
		"overlaps are refused":                 overlapsAreRefused,
		"an unmounted disk is refused":         unmountedDiskIsRefused,
		"a volume gets no other files":         volumeGetsNoOtherFiles,
		"Destroy spares the agent's directory": destroySparesTheDirectory,
		"Destroy spares other volumes":         destroySparesOtherVolumes,
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, scene) })
	}
}

func overlapsAreRefused(t *testing.T) {
	root := mountPoint(t)
	link, bound := filepath.Join(t.TempDir(), "link"), t.TempDir()
	require.NoError(t, os.Symlink(root, link))
	isolate.BindMount(t, root, bound)

	for _, other := range []extraDisk{mountDisk(root), mountDisk(link), mountDisk(bound), pathDisk(root), pathDisk(link + "/not/yet")} {
		_, err := addDisks(t, t.TempDir(), mountDisk(root), other)
		require.ErrorContains(t, err, "declare only one of them", other)
	}

	for _, way := range []string{root, link, bound} {
		_, err := addDisks(t, filepath.Join(way, "proffer"), mountDisk(root))
		require.ErrorContains(t, err, "declare a PATH disk", way)
	}

	dir := t.TempDir()
	isolate.BindMount(t, t.TempDir(), filepath.Join(dir, "volumes"))
	_, err := addDisks(t, dir, mountDisk("volumes"))
	require.ErrorContains(t, err, "declare a PATH disk")

	_, err = addDisks(t, dir, mountDisk(mountPoint(t)), mountDisk(mountPoint(t)), pathDisk(dir))
	require.NoError(t, err, "these share only their device")
}

func unmountedDiskIsRefused(t *testing.T) {
	bare := mountDisk(t.TempDir())
	for _, d := range []extraDisk{bare, mountDisk(filepath.Join(bare.root, "missing"))} {
		_, err := addDisks(t, t.TempDir(), d)
		require.ErrorContains(t, err, "mount the disk")
	}

	stored := t.TempDir()
	storeVolumes(t, stored, bare.volume(t, "rows"))
	_, err := addDisks(t, stored, bare)
	require.ErrorContains(t, err, "mount the disk", "the volume would start empty")

	touch(t, bare.root, "rows")
	_, err = addDisks(t, t.TempDir(), bare)
	require.ErrorContains(t, err, "mount the disk")
	_, err = addDisks(t, stored, bare)
	require.NoError(t, err, "the volume has always been a plain directory")
}

func volumeGetsNoOtherFiles(t *testing.T) {
	disk := mountDisk(mountPoint(t))
	ledger := touch(t, disk.root, "ledger")
	for _, name := range []string{"lost+found/1", ".snapshot/1", ".Trash-1000/1", "aquota.user"} {
		touch(t, disk.root, name)
	}

	operate, err := addDisks(t, t.TempDir(), disk)
	require.NoError(t, err)
	create := reservation.Create{Volumes: disk.volume(t, "index")}
	require.ErrorContains(t, operate(create), `already has "ledger"`)

	require.NoError(t, os.Rename(ledger, filepath.Join(disk.root, "lost+found/ledger")), "as the error advises")
	require.NoError(t, operate(create))
}

func destroySparesTheDirectory(t *testing.T) {
	disk := mountDisk(mountPoint(t))
	dir := filepath.Join(disk.root, "proffer")
	storeVolumes(t, dir, disk.volume(t, "rows"))

	operate, err := addDisks(t, dir, disk)
	require.NoError(t, err)
	require.ErrorContains(t, operate(reservation.Destroy{Volumes: disk.volume(t, "rows")}), "the agent's own directory")
	require.DirExists(t, filepath.Join(dir, "checkpoint"))
}

func destroySparesOtherVolumes(t *testing.T) {
	disk, dir := mountDisk(mountPoint(t)), t.TempDir()
	inner := pathDisk(filepath.Join(disk.root, "inner"))
	first, second, third := disk.volume(t, "first"), disk.volume(t, "second"), inner.volume(t, "third")
	storeVolumes(t, dir, first.Add(second).Add(third))
	common, own := touch(t, disk.root, "rows"), touch(t, inner.root, "volumes/roles/db/third/rows")

	operate, err := addDisks(t, dir, disk, disk, inner)
	require.NoError(t, err)

	require.NoError(t, operate(reservation.Destroy{Volumes: first}))
	require.FileExists(t, common)

	require.ErrorContains(t, operate(reservation.Destroy{Volumes: second}), "destroy that one first")
	require.FileExists(t, own)

	require.NoError(t, operate(reservation.Destroy{Volumes: third}))
	require.NoError(t, operate(reservation.Destroy{Volumes: second}))
	require.NoFileExists(t, common)
}
