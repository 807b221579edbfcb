package daemon

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/task/nvidia"
	"github.com/proffer-go/proffer/resource"
)

type imitatedDriver func() ([]nvidia.Card, error)

func (d imitatedDriver) cards() ([]nvidia.Card, error) { return d() }
func (imitatedDriver) makeDevices(context.Context)     {}

func cardsOf(models ...string) (all []nvidia.Card) {
	for i, model := range models {
		all = append(all, nvidia.Card{Bus: fmt.Sprint("bus", i), Model: model, UUID: fmt.Sprintf("GPU-%d000", i)})
	}
	return all
}

func TestModelAttribute(t *testing.T) {
	d := imitatedDriver(func() ([]nvidia.Card, error) {
		return cardsOf("NVIDIA A100 80GB PCIe", "NVIDIA A100-PCIE-40GB", "Tesla T4", ""), nil
	})
	for _, c := range []struct{ devices, stated, want, warning string }{
		{"0 1", "rack:a", "rack=a;gpu=a100", ""},
		{"GPU-2", "", "gpu=t4", ""},
		{"1 2", "", "", "different models: a100, t4"},
		{"1 2", "gpu:own", "gpu=own", ""},
		{"3", "", "", "does not name the model"},
		{"", "", "", ""},
	} {
		stated, err := resource.ParseAttributes(c.stated)
		require.NoError(t, err)
		shares := []hostShare{{gpus: strings.Fields(c.devices), attributes: stated}}
		warnings := strings.Join(addCards(shares, d, Worker{Detect: Detect{GPUs: true}}), "")
		require.Equal(t, c.want, strings.ReplaceAll(shares[0].attributes.String(), " ", ""), c)
		require.Contains(t, warnings, c.warning)
		require.Equal(t, c.warning == "", warnings == "", warnings)
	}
}

// A card is the same one in all runs of an agent, whatever its name is.
func TestCardsKeepTheirIdentity(t *testing.T) {
	t.Setenv(rocrDevices, "")
	all := cardList(cardsOf("a", "a", "a"))
	want := all.byName([]string{"2"})["2"]
	require.NotEqual(t, want, all.byName([]string{"1"})["1"])
	require.Equal(t, want, all[1:].byName([]string{"0", "1"})["1"], "the first card is gone")
	require.Equal(t, want, all.byName([]string{"GPU-2"})["GPU-2"])
	withoutDriver := cardList{}.byName([]string{"2"})["2"]
	require.Equal(t, want, all.byName([]string{"0"})[withoutDriver])
	require.False(t, all.mixed())
	require.True(t, cardList(cardsOf("a", "b")).mixed())

	t.Setenv(rocrDevices, "1, 2")
	require.Equal(t, withoutDriver, cardList{}.byName([]string{"0", "1"})["1"])
}

func TestAgentWaitsForItsDriver(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has this driver")
	}
	const never = 1 << 20
	for name, c := range map[string]struct {
		stated  string
		driver  int   // the second at which it appears
		devices []int // the same
		want    int
	}{
		"all is there":   {"", 0, []int{0, 0}, 0},
		"a slow boot":    {"", 200, []int{300, 340, 380}, 380},
		"late devices":   {"gpus:2", 0, []int{0, 5}, 5},
		"a container":    {"", 0, []int{never, 0}, 10},
		"another vendor": {"gpus:2", never, nil, 0},
		"no driver":      {"", never, nil, 1000},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			now := func() int { return int(time.Since(start).Seconds()) }
			d := imitatedDriver(func() (all []nvidia.Card, err error) {
				if now() < c.driver {
					return nil, fs.ErrNotExist
				}
				all = make([]nvidia.Card, len(c.devices))
				for i, at := range c.devices {
					if now() < at {
						all[i].Err = fs.ErrNotExist
					}
				}
				return all, nil
			})
			s, err := newServer(Server{})
			require.NoError(t, err)
			n := &nodes{server: s, daemon: &Daemon{server: s, started: make(chan struct{})}}
			ctx, cancel := context.WithTimeout(t.Context(), 1000*time.Second)
			defer cancel()
			err = n.awaitDriver(ctx, d, Worker{Resources: c.stated, Detect: Detect{GPUs: true}})
			require.Equal(t, c.want, now(), name)
			require.Equal(t, c.want == 1000, err != nil, name)
			require.Equal(t, c.want > 0, n.daemon.status.Load() != nil, name)
		})
	}
}

func TestDriverThatLoadsAtItsFirstUse(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has this driver")
	}
	root := t.TempDir()
	t.Setenv("PATH", root+":"+os.Getenv("PATH"))
	require.NoError(t, os.WriteFile(root+"/nvidia-smi", []byte("#!/bin/sh\n"+`mkdir -p "${0%/*}/proc/driver/nvidia/gpus/0"`), 0o700))
	d := systemDriver{&nvidia.Reader{Root: os.DirFS(root)}}
	d.makeDevices(t.Context())
	n, err := driverProber{detect.System().(systemProber), d}.GPUs(t.Context())
	require.NoError(t, err)
	require.Equal(t, 1, n)
}
