package sandbox

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A disk with many free bytes may still have no room for files. It is crowded before it is full.
func TestDiskThatRunsOutOfInodes(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("test", dir, "tmpfs", 0, "size=100m,nr_inodes=100"); err != nil {
		t.Skip("needs the right to mount: ", err)
	}
	defer syscall.Unmount(dir, syscall.MNT_DETACH)
	want := map[int][2]bool{70: {false, false}, 85: {true, false}, 95: {true, true}}
	for files := 1; files <= 95; files++ {
		require.NoError(t, os.WriteFile(fmt.Sprint(dir, "/", files), nil, 0o600))
		if w, ok := want[files]; ok {
			require.Equal(t, w, [2]bool{Crowded(dir), Full(dir)}, "%d files", files)
		}
	}
}
