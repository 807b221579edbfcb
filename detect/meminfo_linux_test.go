package detect

import (
	"fmt"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestASmallerMemTotalLimitsOnlyClampedMemory(t *testing.T) {
	host, err := linux{}.MemoryBytes(t.Context())
	require.NoError(t, err)

	const small = "MemTotal:       65536 kB\nMemFree:        100 kB\n"
	for _, c := range []struct {
		meminfo, group string
		want           uint64
	}{
		{small, "max", 64 << 20},
		{small, fmt.Sprint(128 << 20), 64 << 20},
		{small, fmt.Sprint(32 << 20), 32 << 20},
		{"MemTotal: 0 kB\n", fmt.Sprint(32 << 20), 32 << 20},
		{"MemTotal: 0 kB\n", "max", 0},
		{"MemTotal: many kB\n", "max", 0},
		{"", "max", 0},
		{fmt.Sprintf("MemTotal: %d kB\n", host>>10), "max", 0},
		{fmt.Sprintf("MemTotal: %d kB\n", uint64(1<<54+1)), "max", 0},
	} {
		files := fstest.MapFS{
			"proc/self/cgroup":    {Data: []byte("0::/\n")},
			"proc/self/mountinfo": {Data: []byte("1 0 0:1 / /cg rw - cgroup2 none rw\n")},
			"cg/memory.max":       {Data: []byte(c.group)},
		}
		if c.meminfo != "" {
			files["proc/meminfo"] = &fstest.MapFile{Data: []byte(c.meminfo)}
		}
		prober := linux{files: procFS{files}}

		limits, err := prober.CgroupLimits(t.Context())
		require.NoError(t, err)
		require.Equal(t, c.want, limits.MemoryBytes, "%+v", c)

		for clamps, total := range map[bool]uint64{false: host, true: clampBytes(host, c.want)} {
			found, err := Host(t.Context(), Options{Prober: prober, ClampToCgroup: clamps})
			require.NoError(t, err)
			require.Equal(t, memAmount(total), found.Resources.Quantity("mem"), "%+v", c)
		}
	}
}
