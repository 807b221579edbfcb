package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"time"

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

// runJobs replays a trace: proffer jobs [flags] TRACE. See jobsUsage.
func runJobs(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	ctx, stop := interrupts()
	defer stop()
	o, err := jobsFlags(args, stdout)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		return failed(stderr, "jobs", exitUsage, err)
	}
	trace, err := readTrace(o.trace, stdin)
	if err != nil {
		return failed(stderr, "jobs", exitUsage, err)
	}
	o.Progress = progressOf(stderr)
	page := newJobsPage(trace)
	if o.html != "" {
		o.Started = page.started
	}
	result, err := workload.Replay(ctx, trace, o.Options)
	switch {
	case errors.Is(err, context.Canceled):
		return failed(stderr, "jobs", exitInterrupted, errors.New("interrupted"))
	case errors.Is(err, workload.ErrProcessors):
		return failed(stderr, "jobs", exitUsage, fmt.Errorf("%w with --resources, such as cpus:100", err))
	case err != nil:
		return failed(stderr, "jobs", exitUsage, err)
	}
	if o.html != "" { // first, because the reader of the rest may stop early
		err = page.write(o.html, o, result)
	}
	if o.json {
		text, err := json.Marshal(result)
		if err != nil {
			return failed(stderr, "jobs", exitFail, err)
		}
		fmt.Fprintf(stdout, "%s\n", text)
	} else {
		printJobs(stdout, result)
	}
	if err != nil {
		return failed(stderr, "jobs", exitFail, fmt.Errorf("--html: %w", err))
	}
	return exitOK
}

func jobsFlags(args []string, help io.Writer) (o jobsOptions, err error) {
	f := newFlags("jobs")
	f.IntVar(&o.Agents, "agents", 1, "number of agents")
	resources := f.String("resources", "", "resources of each agent, such as cpus:100 (default: the processors of the trace, divided among the agents)")
	behind := f.String("behind", "estimates", "what later jobs do while the first job does not fit. wait: they wait, too. estimates: they start if this does not delay the first job, judged by the requested times. pass: they start whenever they fit")
	roles := f.String("roles", "none", "what becomes a role, so that roles share the cpus fairly: none, user, group or queue")
	f.BoolVar(&o.json, "json", false, "print one JSON object")
	f.StringVar(&o.html, "html", "", "also write a page with pictures of the run to this `FILE`")
	files, err := f.parseAll(args, jobsUsage, help)
	if err != nil {
		return o, err
	}
	var ok bool
	if o.Queue.Behind, ok = behinds[*behind]; !ok {
		return o, fmt.Errorf("--behind %q: want wait, estimates or pass", *behind)
	}
	if o.Role, ok = jobRoles[*roles]; !ok {
		return o, fmt.Errorf("--roles %q: want none, user, group or queue", *roles)
	}
	if o.Agents < 1 || o.Agents > 1_000_000 {
		return o, errors.New("--agents must be from 1 to 1000000")
	}
	if *resources != "" {
		if o.Resources, err = resource.Parse(*resources); err != nil {
			return o, fmt.Errorf("--resources: %w", err)
		}
	}
	if len(files) != 1 {
		return o, fmt.Errorf("name one trace, not %d; - reads standard input", len(files))
	}
	o.trace = files[0]
	return o, nil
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
