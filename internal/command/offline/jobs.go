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
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/workload"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

const jobsUsage = `usage: proffer jobs [flags] TRACE

Replays recorded jobs on the job queue, in virtual time, and prints how long they would have waited. TRACE is the output of Slurm's sacct,
CSV, or a file in the Standard Workload Format; it may be compressed with gzip. - reads standard input. A job ends at the latest when its
requested time is over.

Export the jobs of Slurm with this line. A job on N nodes becomes N equal members. Steps, and jobs that never started, are left out.
  sacct --allusers --allocations --duplicates --parsable2 --starttime now-30days \
    --format JobID,User,Account,Partition,Submit,Start,Elapsed,Timelimit,AllocTRES,State >jobs.txt
AllocTRES includes GPUs only if AccountingStorageTRES in slurm.conf lists gres/gpu. sacct also lists jobs that were submitted before
--starttime; one very old job makes the replay begin early, which understates utilisation.

The Parallel Workloads Archive has many files in the Standard Workload Format. A job that used N processors becomes N members with one cpu each.

CSV has a header with some of these columns:
  name
  cpus, mem, disk, gpus     what each member needs; mem and disk in MiB, or such as 4G; gpus below 1 are a share of one device
  count                     members
  models                    allowed models of gpus, separated by |
  submitted                 seconds, or a date and time such as 2024-05-31 13:00:00
  ran, asked                run time and requested time: seconds, 1h30m or 1:30:00; the columns start and end can replace ran
  role, user, group, queue  see --roles
  priority, protected       a number; yes or no
Without run times, jobs never end, and a job that does not fit at once is dropped. The result is how much of the machines is allocated.

In the result:
  wait              the time from a job's submission to its last start
  bounded slowdown  the mean of (wait + run time) / run time, where jobs shorter than 10 s count as 10 s
  skipped           jobs that did not run in the original trace
  never started     jobs that need more than the machines have; all other figures exclude them

`

// behinds are the values of --behind.
var behinds = map[string]queue.Behind{"wait": queue.Wait, "estimates": queue.Backfill, "pass": queue.Pass}

// fills are the values of --fill.
var fills = map[string]queue.Fill{"pack": queue.Pack, "spread": queue.Spread, "least-waste": queue.LeastWaste}

// reclaims are the values of --reclaim.
var reclaims = map[string]queue.Reclaim{"none": 0, "guarantees": queue.ForGuarantees, "shares": queue.ForShares, "priority": queue.ForPriority,
	"all": queue.ForGuarantees | queue.ForShares | queue.ForPriority}

// jobRoles are the values of --roles.
var jobRoles = map[string]func(workload.Job) role.Name{
	"role":  nil,
	"none":  func(workload.Job) role.Name { return "all" },
	"user":  func(j workload.Job) role.Name { return cmp.Or(detailsOf(j).User, numbered("user", j.User)) },
	"group": groupOf, "account": groupOf,
	"queue": queueOf, "partition": queueOf,
}

func groupOf(j workload.Job) role.Name { return cmp.Or(detailsOf(j).Group, numbered("group", j.Group)) }
func queueOf(j workload.Job) role.Name { return cmp.Or(detailsOf(j).Queue, numbered("queue", j.Queue)) }

func detailsOf(j workload.Job) *workload.Details { return cmp.Or(j.Details, &workload.Details{}) }

func numbered(what string, n int64) role.Name {
	if n < 0 {
		return role.Name(what + "-unknown")
	}
	return role.Name(fmt.Sprintf("%s-%d", what, n))
}

// jobsOptions are the flags of proffer jobs.
type jobsOptions struct {
	workload.Options
	trace    string
	machines string // "" no file
	json     bool
	html     string // "" no file
}

var jobsCommand = cli.Command{Name: "jobs", Summary: "replay recorded jobs on the job queue", Usage: jobsUsage, Args: cli.ArgsAnywhere,
	Interrupts: 1, Flags: jobsFlags}

func (o *jobsOptions) run(c *cli.Call) error {
	trace, err := o.read(c)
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
	case errors.Is(err, workload.ErrProcessors) && trace.Jobs[0].Details != nil:
		return cli.Exit(cli.ExitUsage,
			errors.New("the trace does not say which machines there are: name them with --machines FILE, or with --agents and --resources"))
	case errors.Is(err, workload.ErrProcessors):
		return cli.Exit(cli.ExitUsage, fmt.Errorf("%w with --resources, such as cpus:100", err))
	case err != nil:
		return cli.Exit(cli.ExitUsage, err)
	}
	for _, note := range o.missingResources(trace) {
		c.Tell(note)
	}
	if o.html != "" { // first, because the reader of the rest may stop early
		err = page.write(*o, trace, result)
	}
	if o.json {
		text, err := json.Marshal(result)
		if err != nil {
			return err
		}
		fmt.Fprintf(c.Stdout, "%s\n", text)
	} else {
		printJobs(c.Stdout, o.figures(trace, result), trace, result)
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
	behind := f.String("behind", "estimates", "what later jobs do while the first job does not fit. wait: they wait, too. estimates: "+
		"they start if this does not delay the first job, judged by the requested times. pass: they start whenever they fit")
	f.StringVar(&o.machines, "machines", "", "read the agents from this CSV `FILE`, with some of the columns name, cpus, mem, disk, gpus, model and count")
	roles := f.String("roles", "role", "what becomes a role, so that roles share the machines fairly: "+
		"none, user, group or account, queue or partition, or role (the column of CSV, if there is one)")
	fill := f.String("fill", "pack", "which agent a job gets. pack: the fullest. spread: the emptiest. least-waste: "+
		"the one where it takes the least from later jobs with gpus")
	reclaim := f.String("reclaim", "none", "for what running jobs are stopped: "+
		"none, all, or some of guarantees, shares and priority, separated by commas. A stopped job runs again from its beginning")
	f.DurationVar(&o.Queue.MinRun, "min-run", 0, "with --reclaim, stop no job before it has run this long, such as 10m")
	f.DurationVar(&o.Queue.HalfLife, "half-life", 0, "let past use count in a role's share, and forget half of it in this time, such as 24h")
	f.Func("guarantee", "give a role a guarantee: `ROLE=RESOURCES`, such as user-7=cpus:16; may be repeated", func(text string) error {
		name, amounts, ok := strings.Cut(text, "=")
		if !ok {
			return errors.New("want ROLE=RESOURCES, such as user-7=cpus:16")
		}
		q, err := quota.Parse(name, amounts, "")
		o.Queue.Quota = append(o.Queue.Quota, q)
		return err
	})
	f.AllowRepeats("guarantee")
	f.BoolVar(&o.json, "json", false, "print one JSON object")
	f.StringVar(&o.html, "html", "", "also write a page with pictures of the run to this `FILE`")
	return func(c *cli.Call) (err error) {
		var ok bool
		if o.Queue.Behind, ok = behinds[*behind]; !ok {
			return fmt.Errorf("--behind %q: want wait, estimates or pass", *behind)
		}
		if o.Role, ok = jobRoles[*roles]; !ok {
			return fmt.Errorf("--roles %q: want none, user, group, account, queue, partition or role", *roles)
		}
		if o.Queue.Fill, ok = fills[*fill]; !ok {
			return fmt.Errorf("--fill %q: want pack, spread or least-waste", *fill)
		}
		for word := range strings.SplitSeq(*reclaim, ",") {
			bits, ok := reclaims[strings.TrimSpace(word)]
			if !ok {
				return fmt.Errorf("--reclaim %q: want none, all, or some of guarantees, shares and priority, separated by commas", word)
			}
			o.Queue.Reclaim |= bits
		}
		if o.Queue.MinRun < 0 || o.Queue.HalfLife < 0 {
			return errors.New("--min-run and --half-life must not be negative")
		}
		if o.machines != "" && (f.Has("agents") || f.Has("resources")) {
			return errors.New("--machines replaces --agents and --resources; leave them out")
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
		if o.trace = c.Args[0]; o.trace == "-" && o.machines == "-" {
			return errors.New("the trace and --machines cannot both be standard input; name a file")
		}
		return nil
	}, o.run
}

// read reads the trace and the machines, and prints their notes.
func (o *jobsOptions) read(c *cli.Call) (trace *workload.Trace, err error) {
	err = readInput(c, o.trace, func(r io.Reader) (notes []string, err error) {
		if trace, err = workload.Read(r); err != nil {
			return nil, err
		}
		return trace.Notes, nil
	})
	if err != nil || o.machines == "" {
		return trace, err
	}
	return trace, readInput(c, o.machines, func(r io.Reader) (notes []string, err error) {
		o.Machines, notes, err = workload.ReadMachines(r)
		return notes, err
	})
}

// missingResources names the resources that jobs need and no machine has. It is easy to forget the memory, which every job of Slurm needs.
func (o *jobsOptions) missingResources(t *workload.Trace) (notes []string) {
	for _, name := range []string{"cpus", "mem", "disk", "gpus"} {
		if o.Resources.Quantity(name) > 0 || slices.ContainsFunc(o.Machines, func(m offer.AgentSpec) bool { return m.Total.Quantity(name) > 0 }) {
			continue
		}
		jobs := 0
		for _, j := range t.Jobs {
			if d := j.Details; d != nil && (d.Needs.Quantity(name) > 0 || name == "gpus" && d.GPUShare > 0) {
				jobs++
			}
		}
		if jobs > 0 {
			notes = append(notes, fmt.Sprintf("no machine has %s, so %d of %d jobs cannot start; add %s to --resources or --machines", name, jobs, len(t.Jobs), name))
		}
	}
	return notes
}

// readInput calls read with a file, or with standard input for "-".
func readInput(c *cli.Call, name string, read func(io.Reader) (notes []string, err error)) error {
	in, prefix := c.Stdin, ""
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
		in, prefix = file, name+": "
	}
	notes, err := read(in)
	if err != nil {
		return fmt.Errorf("%s%w", prefix, err)
	}
	for _, note := range notes {
		c.Tell(prefix + note)
	}
	return nil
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

func percentText(fraction float64) string { return fmt.Sprintf("%.1f %%", 100*fraction) }

func (o *jobsOptions) figures(t *workload.Trace, r *workload.Result) []figure {
	all := timeFigures(r)
	if t.Endless {
		all = placementFigures(r)
	}
	if o.Queue.Reclaim != 0 {
		all = append(all, figure{"stops", strconv.Itoa(r.Stops)})
	}
	if o.Queue.Reclaim != 0 && !t.Endless {
		lost := fmt.Sprintf("%.0f cpu-seconds", r.LostCPUSeconds)
		if r.GPUs > 0 {
			lost += fmt.Sprintf(", %.0f gpu-seconds", r.LostGPUSeconds)
		}
		all = append(all, figure{"lost work", lost})
	}
	if r.Skipped > 0 {
		all = append(all, figure{"skipped", fmt.Sprintf("%d, which never ran", r.Skipped)})
	}
	if r.NeverStarted > 0 && !t.Endless {
		all = append(all, figure{"never started", fmt.Sprintf("%d, which need more than there is", r.NeverStarted)})
	}
	return all
}

func placementFigures(r *workload.Result) []figure {
	all := []figure{
		{"jobs", fmt.Sprintf("%d, which never end", r.Jobs)},
		{"dropped", fmt.Sprintf("%d, which did not fit", r.NeverStarted)},
		{"cpus allocated", percentText(r.Utilisation)},
	}
	if r.GPUs > 0 {
		all = append(all, figure{"gpus allocated", fmt.Sprintf("%.2f %%", 100*r.GPUUtilisation)})
	}
	if r.GPUsAtFullLoad > 0 {
		all = append(all, figure{"at 100 % load", fmt.Sprintf("%.2f %% of the gpus", 100*r.GPUsAtFullLoad)})
	}
	return all
}

func timeFigures(r *workload.Result) []figure {
	seconds := func(s float64) string {
		return fmt.Sprintf("%.0f s (%v)", s, time.Duration(math.RoundToEven(s))*time.Second)
	}
	all := []figure{
		{"jobs", strconv.Itoa(r.Jobs)},
		{"mean wait", seconds(r.MeanWait)},
		{"longest wait", seconds(r.LongestWait)},
		{"bounded slowdown", fmt.Sprintf("%.1f", r.BoundedSlowdown)},
		{"utilisation", percentText(r.Utilisation)},
	}
	if r.GPUs > 0 {
		all = append(all, figure{"gpu utilisation", percentText(r.GPUUtilisation)})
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
func printJobs(w io.Writer, figures []figure, t *workload.Trace, r *workload.Result) {
	for _, f := range figures {
		fmt.Fprintf(w, "%-17s %s\n", f.Name, f.Text)
	}
	if len(r.Roles) < 2 {
		return
	}
	of := "cpu-seconds used"
	if t.Endless {
		of = "cpus allocated"
	}
	fmt.Fprintf(w, "\n%-20s part of the %s\n", "role", of)
	names, more := largestRoles(r)
	for _, name := range names {
		fmt.Fprintf(w, "%-20s %5.1f %%\n", name, 100*r.Roles[name])
	}
	if more > 0 {
		fmt.Fprintf(w, "and %d more; --json lists all\n", more)
	}
}
