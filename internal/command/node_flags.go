package command

import (
	"fmt"
	"math"
	"time"

	"github.com/proffer-go/proffer/offer"
)

// sandboxes adds the flags that limit the files of tasks. After parse, read checks them and completes cfg.
func (f flags) sandboxes(cfg *clusterConfig) (read func() error) {
	mib := f.Int64("max-output", 100, "largest size in `MIB` of a task's files stdout and stderr. A full file is renamed to stdout.1 or stderr.1, which replaces the previous one. 0: no limit")
	keep := f.String("keep-sandboxes", "168h", "`TIME` after which the files of an ended task are removed, such as 30m or 24h. Volumes stay")
	return func() (err error) {
		if *mib < 0 || *mib > math.MaxInt64>>20 {
			return fmt.Errorf("--max-output %d: want a number of MiB, or 0 for no limit", *mib)
		}
		cfg.maxOutput = *mib << 20
		if cfg.keepSandboxes, err = time.ParseDuration(*keep); err != nil || cfg.keepSandboxes < time.Minute {
			return fmt.Errorf("--keep-sandboxes %q: want minutes or hours, such as 30m or 24h, and at least 1m", *keep)
		}
		return nil
	}
}

// offerRules adds the flag that selects the rules of the allocator. After parse, read checks it and completes cfg.
func (f flags) offerRules(cfg *clusterConfig, byDefault string) (read func() error) {
	name := f.String("offer-rules", byDefault, "`RULES` for offers. v1: free resources are offered at once, an unanswered offer ends after a minute, and sub-roles can have quota. mesos: exactly the decisions of Mesos")
	return func() error {
		switch *name {
		case "v1":
			cfg.rules = offer.DefaultRules(offer.V1)
		case "mesos":
			cfg.rules = offer.StrictDRF()
		default:
			return fmt.Errorf("--offer-rules %q: want v1 or mesos", *name)
		}
		return nil
	}
}
