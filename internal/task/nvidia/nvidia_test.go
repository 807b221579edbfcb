package nvidia

import (
	"io/fs"
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestCards(t *testing.T) {
	all, err := Cards(os.DirFS("testdata/machine"))
	require.NoError(t, err)
	require.Len(t, all, 4)
	require.ErrorIs(t, all[1].Err, ErrExcluded)
	require.ErrorIs(t, all[3].Err, fs.ErrNotExist)
	require.ErrorContains(t, all[3].Err, "/dev/nvidia1")
	require.Equal(t, []Card{{Bus: "0000-07-00.0", Model: "NVIDIA A100-SXM4-80GB", UUID: "GPU-0a1b2c3d-1111-2222-3333-444455556666"},
		{Bus: "0000-47-00.0"}}, Usable(all))

	_, err = Cards(fstest.MapFS{})
	require.ErrorIs(t, err, fs.ErrNotExist)
}

func TestOddFilesLoseNoCard(t *testing.T) {
	for _, text := range []string{"", "\x00\xff", "Device Minor: ../null", "Device Minor", "GPU Excluded: No\r\nModel: A: B\r\n"} {
		all, err := Cards(fstest.MapFS{cardsDir + "/0000:01:00.0/information": {Data: []byte(text)}})
		require.NoError(t, err)
		require.Len(t, Usable(all), 1, "%q", text)
	}
}

func TestShortModel(t *testing.T) {
	for model, want := range map[string]string{
		"NVIDIA A100-SXM4-80GB": "a100", "NVIDIA A100 80GB PCIe": "a100", "NVIDIA H100 80GB HBM3": "h100", "NVIDIA H100 NVL": "h100",
		"Tesla V100-PCIE-32GB": "v100", "NVIDIA A10G": "a10g", "NVIDIA L40S": "l40s", "NVIDIA GeForce RTX 4090": "rtx-4090",
		"NVIDIA RTX 6000 Ada Generation": "rtx-6000-ada", "GeForce GTX 1080 Ti": "gtx-1080-ti", "NVIDIA GH200 480GB": "gh200",
		"": "", "[;]": "",
	} {
		require.Equal(t, want, Card{Model: model}.ShortModel())
	}
}

type countingFS struct {
	fs.FS
	opens map[string]int
}

func (c countingFS) Open(name string) (fs.File, error) {
	c.opens[name]++
	return c.FS.Open(name)
}

func TestReaderOpensAUsableDeviceOnce(t *testing.T) {
	root := countingFS{os.DirFS("testdata/machine"), map[string]int{}}
	r := Reader{Root: root}
	for range 3 {
		all, _ := r.Cards()
		require.Len(t, Usable(all), 2)
	}
	require.Equal(t, 1, max(root.opens["dev/nvidia0"], root.opens["dev/nvidia2"], root.opens["dev/nvidia3"]))
	require.Equal(t, 3, root.opens["dev/nvidia1"], "a missing device may still appear")
}
