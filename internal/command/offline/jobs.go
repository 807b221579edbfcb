package offline

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/workload"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const jobsUsage = `usage: proffer jobs [flags] TRACE

Replays recorded jobs on the job queue, in virtual time, and prints how long they would have waited. TRACE is a file in the Standard
Workload Format; it may be compressed with gzip. - reads standard input. The Parallel Workloads Archive has many such files.

A job that used N processors becomes N members with one cpu each. A job ends at the latest when its requested time is over.

`

// behinds are the values of --behind.
var behinds = map[string]queue.Behind{"wait": queue.Wait, "estimates": queue.Backfill, "pass": queue.Pass}

// jobRoles are the values of --roles.
var jobRoles = map[string]func(workload.Job) role.Name{
	"none":  nil,
	"user":  func(j workload.Job) role.Name { return numbered("user", j.User) },
	"group": func(j workload.Job) role.Name { return numbered("group", j.Group) },
	"queue": func(j workload.Job) role.Name { return numbered("queue", j.Queue) },
}

func numbered(what string, n int64) role.Name {
	if n < 0 {
		return role.Name(what + "-unknown")
	}
	return role.Name(fmt.Sprintf("%s-%d", what, n))
}

// jobsOptions are the flags of proffer jobs.
type jobsOptions struct {
	workload.Options
	trace string
	json  bool
	html  string // "" no file
}

var jobsCommand = cli.Command{Name: "jobs", Summary: "replay recorded jobs on the job queue", Usage: jobsUsage, Args: cli.ArgsAnywhere, Interrupts: 1, Flags: jobsFlags}

func (o *jobsOptions) run(c *cli.Call) error {
	trace, err := readTrace(o.trace, c.Stdin)
	if err != nil {
		return cli.Exit(cli.ExitUsage, err)
	}
	o.Progress = progressOf(c.Stderr)
	page := newJobsPage(trace)
	if o.html != "" {
		o.Started = page.started
	}
	result, err := workload.Replay(c.Ctx, trace, o.Options)
	switch {
	case errors.Is(err, context.Canceled):
		return cli.Exit(cli.ExitInterrupted, cli.ErrInterrupted)
	case errors.Is(err, workload.ErrProcessors):
		return cli.Exit(cli.ExitUsage, fmt.Errorf("%w with --resources, such as cpus:100", err))
	case err != nil:
		return cli.Exit(cli.ExitUsage, err)
	}
	if o.html != "" { // first, because the reader of the rest may stop early
		err = page.write(o.html, *o, result)
	}
	if o.json {
		text, err := json.Marshal(result)
		if err != nil {
			return err
		}
		fmt.Fprintf(c.Stdout, "%s\n", text)
	} else {
		printJobs(c.Stdout, result)
	}
	if err != nil {
		return fmt.Errorf("--html: %w", err)
	}
	return nil
}

func jobsFlags(f *cli.Flags) (check, run cli.Action) {
	var o jobsOptions
	f.IntVar(&o.Agents, "agents", 1, "number of agents")
	resources := f.String("resources", "", "resources of each agent, such as cpus:100 (default: the processors of the trace, divided among the agents)")
	behind := f.String("behind", "estimates", "what later jobs do while the first job does not fit. wait: they wait, too. estimates: they start if this does not delay the first job, judged by the requested times. pass: they start whenever they fit")
	roles := f.String("roles", "none", "what becomes a role, so that roles share the cpus fairly: none, user, group or queue")
	f.BoolVar(&o.json, "json", false, "print one JSON object")
	f.StringVar(&o.html, "html", "", "also write a page with pictures of the run to this `FILE`")
	return func(c *cli.Call) (err error) {
		var ok bool
		if o.Queue.Behind, ok = behinds[*behind]; !ok {
			return fmt.Errorf("--behind %q: want wait, estimates or pass", *behind)
		}
		if o.Role, ok = jobRoles[*roles]; !ok {
			return fmt.Errorf("--roles %q: want none, user, group or queue", *roles)
		}
		if o.Agents < 1 || o.Agents > 1_000_000 {
			return errors.New("--agents must be from 1 to 1000000")
		}
		if *resources != "" {
			if o.Resources, err = resource.Parse(*resources); err != nil {
				return fmt.Errorf("--resources: %w", err)
			}
		}
		if len(c.Args) != 1 {
			return fmt.Errorf("name one trace, not %d; - reads standard input", len(c.Args))
		}
		o.trace = c.Args[0]
		return nil
	}, o.run
}

func readTrace(name string, stdin io.Reader) (*workload.Trace, error) {
	if name == "-" {
		return workload.Read(stdin)
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	trace, err := workload.Read(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return trace, nil
}

// progressOf returns a function that prints the progress of a long replay every few seconds.
func progressOf(w io.Writer) func(done, jobs int) {
	told := time.Now()
	return func(done, jobs int) {
		if time.Since(told) > 5*time.Second {
			told = time.Now()
			fmt.Fprintf(w, "%d of %d jobs have started\n", done, jobs)
		}
	}
}

// figure is a result with its name.
type figure struct{ Name, Text string }

func jobsFigures(r *workload.Result) []figure {
	seconds := func(s float64) string {
		return fmt.Sprintf("%.0f s (%v)", s, time.Duration(math.RoundToEven(s))*time.Second)
	}
	all := []figure{
		{"jobs", strconv.Itoa(r.Jobs)},
		{"mean wait", seconds(r.MeanWait)},
		{"longest wait", seconds(r.LongestWait)},
		{"bounded slowdown", fmt.Sprintf("%.1f", r.BoundedSlowdown)},
		{"utilisation", fmt.Sprintf("%.1f %%", 100*r.Utilisation)},
	}
	if r.Skipped > 0 {
		all = append(all, figure{"skipped", fmt.Sprintf("%d, which never ran", r.Skipped)})
	}
	if r.NeverStarted > 0 {
		all = append(all, figure{"never started", fmt.Sprintf("%d, which need more than there is", r.NeverStarted)})
	}
	return all
}

// largestRoles returns the roles that used most, and the number of other roles.
func largestRoles(r *workload.Result) (names []role.Name, more int) {
	const most = 20
	names = slices.SortedFunc(maps.Keys(r.Roles), func(a, b role.Name) int {
		return cmp.Or(cmp.Compare(r.Roles[b], r.Roles[a]), cmp.Compare(a, b))
	})
	n := min(most, len(names))
	return names[:n], len(names) - n
}

// printJobs prints a table for people.
func printJobs(w io.Writer, r *workload.Result) {
	for _, f := range jobsFigures(r) {
		fmt.Fprintf(w, "%-17s %s\n", f.Name, f.Text)
	}
	if len(r.Roles) < 2 {
		return
	}
	fmt.Fprintf(w, "\n%-20s part of the cpu-seconds used\n", "role")
	names, more := largestRoles(r)
	for _, name := range names {
		fmt.Fprintf(w, "%-20s %5.1f %%\n", name, 100*r.Roles[name])
	}
	if more > 0 {
		fmt.Fprintf(w, "and %d more; --json lists all\n", more)
	}
}
