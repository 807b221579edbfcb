package detect

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

func TestTheAffinityLimitsOnlyDetectedCPUsUnderClampToCgroup(t *testing.T) {
	for _, c := range []struct {
		allowed int
		quota   string
		opts    Options
		want    int64
	}{
		{2, "max", Options{ClampToCgroup: true}, 2},
		{2, "400000", Options{ClampToCgroup: true}, 2},
		{6, "400000", Options{ClampToCgroup: true}, 4},
		{8, "max", Options{ClampToCgroup: true}, 8},
		{2, "max", Options{}, 8},
		{2, "max", Options{ClampToCgroup: true, Resources: "cpus:6"}, 6},
	} {
		files := fstest.MapFS{
			"sys/devices/system/cpu/online": {Data: []byte("0-7\n")},
			"proc/self/cgroup":              {Data: []byte("0::/\n")},
			"proc/self/mountinfo":           {Data: []byte("1 0 0:1 / /cg rw - cgroup2 none rw\n")},
			"cg/cpu.max":                    {Data: []byte(c.quota + " 100000\n")},
		}
		c.opts.Prober = linux{files: procFS{files}, allowedCPUs: c.allowed}

		found, err := Host(t.Context(), c.opts)
		require.NoError(t, err)
		require.Equal(t, resource.Whole(c.want), found.Resources.Quantity("cpus"), "%+v", c)
	}
}
