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
type systemDriver struct{ reader *nvidia.Reader }

func newSystemDriver() driver { return systemDriver{&nvidia.Reader{Root: os.DirFS("/")}} }

func (d systemDriver) cards() ([]nvidia.Card, error) { return d.reader.Cards() }

// systemProber is what detect.System returns on every system.
type systemProber interface {
	detect.Prober
	detect.CgroupProber
	detect.FactProber
}

// driverProber counts the gpus with a driver that has opened them already.
type driverProber struct {
	systemProber
	driver driver
}

func (p driverProber) GPUs(ctx context.Context) (int, error) {
	if all, err := p.driver.cards(); err == nil {
		return len(nvidia.Usable(all)), nil
	}
	return p.systemProber.GPUs(ctx) // it explains the failure
}

func lacksDevice(c nvidia.Card) bool { return errors.Is(c.Err, fs.ErrNotExist) }

// isComplete reports whether the driver lists cards, and each has its device file.
func isComplete(all []nvidia.Card) bool {
	return len(all) > 0 && !slices.ContainsFunc(all, lacksDevice)
}

// makeDevices lets nvidia-smi load the driver, and create missing device files. On some systems both appear only at their first use.
func (d systemDriver) makeDevices(ctx context.Context) {
	if all, _ := d.cards(); !isComplete(all) {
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
	var retry time.Time // of makeDevices
	for {
		all, err := d.cards()
		if listed < 0 && !isComplete(all) && (len(all) > 0 || !optional) {
			c.daemon.report(Status{State: AwaitingGPUs}) // before makeDevices, which may outlast the patience of systemd
		}
		if n := len(nvidia.Usable(all)); len(all) != listed || n != usable {
			d.makeDevices(ctx)
			if told {
				until = time.Now().Add(bootPatience)
			}
			listed, usable, retry = len(all), n, time.Now().Add(bootPatience)
			continue
		}
		if isComplete(all) || usable > 0 && !time.Now().Before(until) || optional && listed == 0 {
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
		if !time.Now().Before(retry) { // the driver may have been installed meanwhile
			d.makeDevices(ctx)
			retry = time.Now().Add(bootPatience)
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
