package dirs

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSpaceCountsBlocksAndNotTransfers(t *testing.T) {
	for name, s := range map[string]syscall.Statfs_t{
		"ext4":        {Frsize: 4096, Bsize: 4096},
		"virtiofs":    {Frsize: 4096, Bsize: 1 << 20},
		"only a size": {Bsize: 4096},
	} {
		s.Blocks, s.Bfree, s.Bavail = 400, 21, 1
		s.Files, s.Ffree = 9, 3
		require.Equal(t, Space{Bytes: 400 * 4096, FreeBytes: 4096, Files: 9, FreeFiles: 3}, spaceIn(s), name)
	}

	require.Zero(t, SpaceOf(t.TempDir()+"/missing"))
}
