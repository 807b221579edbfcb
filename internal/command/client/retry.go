package client

import (
	"errors"
	"strconv"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/command/runspec"
	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/resource"
)

var RetryCommand = operatorCommand{name: "retry", args: "NAME", summary: "submit the commands of a run that did not succeed",
	help: `Submits a new run with those commands of an ended run that failed, were lost or never started, and prints its id. They keep their
indexes and flags, except those that you give here. Only the user who submitted the run may do this, and only once. NAME is the run's
id or name.

If the run did not start because of --after, retry the runs that failed first. Then the new run waits for their newest retries.`,
	flags: func(f *cli.Flags) func(*operator) error {
		read := changeFlags(f)
		return func(o *operator) error {
			changes, err := read()
			if err != nil {
				return err
			}
			return o.withRun(o.Args[0], func(id string) error {
				return o.printReceipt(o.runs(changePatience).Retry(o.Ctx, userName(), id, changes))
			}, nil)
		}
	}}.command()

// changeFlags declares the flags that replace those of the first run.
func changeFlags(f *cli.Flags) (read func() (runs.Changes, error)) {
	cpus := f.String("cpus", "", "another number of `PROCESSORS` for each command")
	mem := f.String("mem", "", "other `MIB` of memory for each command, or an amount such as 2G")
	gpus := f.String("gpus", "", "another `NUMBER` of GPUs for each command")
	limit := f.String("time", "", "another time limit for each command: a `DURATION` such as 90s, 2h30m, 2d or 1:30:00")
	return func() (c runs.Changes, err error) {
		for _, a := range []struct{ name, text, want string }{
			{"cpus", *cpus, "a number of processors above 0, without a unit"},
			{"mem", runspec.InMiB(*mem), "a number of MiB above 0, or an amount such as 2G"},
			{"gpus", *gpus, "a whole number of GPUs"},
		} {
			if !f.Has(a.name) {
				continue
			}
			amount, err := resource.ParseScalar(a.text)
			if _, fraction := strconv.ParseUint(a.text, 10, 16); err != nil || a.name == "gpus" && fraction != nil || a.name != "gpus" && amount == 0 {
				return c, wrongArgument("--"+a.name, errors.New("want "+a.want))
			}
			if c.Needs == nil {
				c.Needs = map[string]string{}
			}
			c.Needs[a.name] = a.text
		}
		if c.Time, err = cli.ReadDuration(*limit); f.Has("time") && (err != nil || c.Time <= 0) {
			return c, wrongArgument("--time", errors.New("want a duration above 0 with its units, such as 90s or 2h30m, or HOURS:MINUTES:SECONDS"))
		}
		return c, nil
	}
}
