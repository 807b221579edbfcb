package daemon

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"time"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/task/nvidia"
	"github.com/proffer-go/proffer/resource"
)

// AwaitingGPUs is the state of an agent with [Detect.GPUs] until Nvidia's driver and its devices have appeared.
const AwaitingGPUs State = "waits for the driver of its gpus"

// A container lacks the device files of some cards for ever, and a machine only while it boots. So an agent starts without them if
// nothing has changed for some time.
const (
	driverPoll      = time.Second
	devicesPatience = 10 * time.Second
	bootPatience    = time.Minute // after a change
)

// driver is Nvidia's driver.
type driver interface {
	cards() ([]nvidia.Card, error)
	makeDevices(context.Context)
}

// systemDriver is the driver of this machine.
type systemDriver struct{}

func (systemDriver) cards() ([]nvidia.Card, error) { return nvidia.Cards(os.DirFS("/")) }

func lacksDevice(c nvidia.Card) bool { return errors.Is(c.Err, fs.ErrNotExist) }

// makeDevices lets nvidia-smi create missing device files. On some systems they appear only when a program uses the driver.
func (d systemDriver) makeDevices(ctx context.Context) {
	if all, _ := d.cards(); slices.ContainsFunc(all, lacksDevice) {
		ctx, cancel := context.WithTimeout(ctx, bootPatience)
		defer cancel()
		_ = exec.CommandContext(ctx, "nvidia-smi", "-L").Run() // an error: the cards still lack them
	}
}

// awaitDriver waits until an agent can detect its gpus.
func (c *nodes) awaitDriver(ctx context.Context, d driver, w Worker) error {
	if !w.Detect.GPUs || runtime.GOOS != "linux" {
		return nil
	}
	optional, told := !needsDriver(w), false
	listed, usable, until := -1, -1, time.Now().Add(devicesPatience)
	for {
		all, err := d.cards()
		if n := len(nvidia.Usable(all)); len(all) != listed || n != usable {
			d.makeDevices(ctx)
			if told {
				until = time.Now().Add(bootPatience)
			}
			listed, usable = len(all), n
			continue
		}
		complete := listed > 0 && !slices.ContainsFunc(all, lacksDevice)
		if complete || usable > 0 && !time.Now().Before(until) || optional && listed == 0 {
			return nil
		}
		if !told {
			told = true
			if err == nil {
				err = errors.New("the driver lists no card, or /dev/nvidiaN is missing for a card")
			}
			c.Log.Warn("the agent waits for its gpus; on a machine without Nvidia's cards, remove --detect gpus", "why", err)
			c.daemon.report(Status{State: AwaitingGPUs})
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(driverPoll):
		}
	}
}

// needsDriver reports whether only the driver can tell the number of gpus. Invalid resources are reported at once.
func needsDriver(w Worker) bool {
	text, err := detect.ReadSource(w.Resources)
	items, invalid := resource.ParseItems(text)
	return err == nil && invalid == nil && !slices.ContainsFunc(items, func(r resource.Resource) bool { return r.Name == "gpus" })
}
