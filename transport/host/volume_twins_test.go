package host

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
)

func TestWhichVolumesAreCompared(t *testing.T) {
	onWindows := runtime.GOOS == "windows"

	for _, c := range []struct {
		dir, other string
		want       bool
	}{
		{"db/data", "db/data", false},
		{"db/data", "db/logs", false},
		{"db/data", "web/data", false},
		{"db/größe", "web/cache", false},
		{"db/größe-1", "db/größe-2", false},
		{"db/data", "db/Data", true},
		{"db/data", "DB/data", true},
		{"db/data-1", "db./data-1. ", true},
		{"db/caf\u00e9-1", "db/cafe\u0301-1", true},
		{"caf\u00e9/data", "cafe\u0301/data", true},
		{"db/pg:1", "db/pg:2", onWindows},
		{"db/long-name", "db/LONG-N~1", onWindows},
		{"db/data", "db/data:$I30:$INDEX_ALLOCATION", onWindows},
		{"db/data", `web-1\..\db/data`, onWindows},
	} {
		dir := "/disk/volumes/roles/" + c.dir
		other := "/disk/volumes/roles/" + c.other
		require.Equal(t, c.want, mayBeTwins(dir, other), "%q and %q", c.dir, c.other)
		require.Equal(t, c.want, mayBeTwins(other, dir), "%q and %q", c.other, c.dir)
	}
}

// An operator may give a role its own disk, which can fail or hang.
func TestBrokenDirectoryOfARoleHindersNoOtherRole(t *testing.T) {
	roles := filepath.ToSlash(t.TempDir())
	require.NoError(t, os.WriteFile(roles+"/db", nil, 0o600))
	guard := &twinGuard{kept: []string{roles + "/db/data", roles + "/db/größe"}}

	dir := roles + "/web/data"
	require.NoError(t, guard.Do(agent.Volume{Kind: agent.VolumeCreate, Path: dir}))
	require.DirExists(t, dir)

	require.NoError(t, guard.Do(agent.Volume{Kind: agent.VolumeRemove, Path: dir}))
	require.NoDirExists(t, dir)
}
