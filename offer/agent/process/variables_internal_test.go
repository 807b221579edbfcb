package process

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
)

func TestWarningOfMIGInstances(t *testing.T) {
	for devices, warns := range map[string]bool{"": false, "0,1": false, "MIG-a": false, "MIG-a,MIG-b": true, "0,MIG-b": true} {
		require.Equal(t, warns, migWarning(reaper.Command{Env: []string{"CUDA_VISIBLE_DEVICES=" + devices}}) != "", devices)
	}
}

func TestDevicesOfImages(t *testing.T) {
	amd := fstest.MapFS{"dev/kfd": {}, "dev/dri/renderD128": {}, "dev/infiniband/uverbs0": {}}
	require.Equal(t, "--nv --bind /dev/infiniband --bind /dev/kfd --bind /dev/dri", strings.Join(deviceFlags(amd, true), " "))
	require.Equal(t, []string{"--bind", "/dev/infiniband"}, deviceFlags(amd, false))
	require.Equal(t, []string{"--nv"}, deviceFlags(fstest.MapFS{"dev/dri/card0": {}}, true))
}
