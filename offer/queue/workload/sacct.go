package workload

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file reads the jobs that Slurm's sacct prints (https://slurm.schedmd.com/sacct.html). Such a file is a table like CSV, and may
// also have the columns of CSV. But it lists the steps of a job too, and its amounts are those of all nodes together.

// exportAgain is the cure for an export that cannot be used. docs/queue/replay.md has the same command.
const exportAgain = "this command gives a good file: sacct --allusers --allocations --duplicates --parsable2 --starttime now-30days " +
	"--format JobID,User,Account,Partition,Submit,Start,Elapsed,Timelimit,AllocTRES,State"

var (
	// jsonOrYAML matches the beginning of what sacct --json and --yaml print.
	jsonOrYAML = regexp.MustCompile(`^\x{feff}?\s*((\[\s*)?\{\s*"|%YAML|(---\s+)?(meta|jobs):\s*\n\s*(- |\w+:))`)
	// slurmWords matches the output of sacct, whatever its columns are.
	slurmWords = regexp.MustCompile(`\b(JobID|JobIDRaw|JobName|Elapsed|COMPLETED|FAILED|CANCELLED|TIMEOUT|RUNNING)\b`)
)

// sacctColumns keeps apart the columns that jobColumns takes for synonyms, because sacct can print them side by side.
var sacctColumns = append([]columnSpec{
	{textKind, "jobid"}, {textKind, "jobidraw"}, {textKind, "cluster"}, {textKind, "state"}, {textKind, "account"},
	{textKind, "alloctres"}, {textKind, "reqtres"}, {textKind, "allocgres"}, {textKind, "reqgres"},
	{numberKind, "alloccpus"}, {numberKind, "reqcpus"}, {sizeKind, "reqmem"},
	{numberKind, "nnodes"}, {numberKind, "allocnodes"}, {numberKind, "reqnodes"},
	{timeKind, "eligible"}, {timeKind, "elapsedraw"}, {timeKind, "timelimitraw"}, {timeKind, "cputime"}, {timeKind, "cputimeraw"},
}, jobColumns...)

// sacctSources lists the columns that can give an amount. The first one with a value counts, so an allocation wins over a request.
var sacctSources = map[string][]string{
	"cpus":  {"cpus", "alloccpus", "alloctres", "reqcpus", "reqtres"},
	"mem":   {"mem", "alloctres", "reqmem", "reqtres"},
	"disk":  {"disk"},
	"gpus":  {"gpus", "alloctres", "allocgres", "reqtres", "reqgres"},
	"nodes": {"alloctres", "allocnodes", "nnodes", "reqnodes", "reqtres"},
}

// isSacct reports whether a header has an amount under a title of sacct.
func isSacct(titles []string) bool {
	has := func(names ...string) bool {
		return slices.ContainsFunc(titles, func(title string) bool { return slices.Contains(names, fold(title)) })
	}
	// Other programs write NCPUS and ReqMem, too.
	return has("alloctres", "reqtres", "alloccpus", "reqcpus", "allocgres", "reqgres") || has("ncpus") && has("reqmem") ||
		has("ncpus", "reqmem") && has("jobid", "jobidraw", "nnodes", "elapsedraw", "cputimeraw")
}

// adoptSacctColumns lets columns of sacct stand in for the columns of CSV.
func (t *table) adoptSacctColumns() {
	if limit, ok := t.columns["timelimitraw"]; ok {
		limit.unit = 60
		t.columns["timelimitraw"] = limit
	}
	if t.has("account") && t.has("group") {
		t.notes = append(t.notes, fmt.Sprintf("ignored the column %q: the group of a job is its account", t.columns["group"].title))
		delete(t.columns, "group")
	}
	if t.has("jobid") && t.columns["name"].at > t.columns["jobid"].at { // the first one is the name, as in CSV
		t.columns["jobname"] = t.columns["name"]
		delete(t.columns, "name")
	}
	for _, pair := range [][2]string{{"jobid", "jobidraw"}, {"name", "jobid"}, {"group", "account"}, {"submitted", "eligible"}, {"ran", "elapsedraw"},
		{"asked", "timelimitraw"}, {"cputime", "cputimeraw"}} {
		if !t.has(pair[0]) && t.has(pair[1]) {
			t.columns[pair[0]] = t.columns[pair[1]]
		}
	}
}

// stepID matches the id of a step, also if sacct has cut it, or a spreadsheet has given it a decimal comma.
var stepID = regexp.MustCompile(`^[0-9]+(?:[_+][0-9]+)?[.,](?:batch|extern|interactive|[0-9]+(?:\+[0-9]+)?|\w*\+)$`)

// isStep reports whether a row is a step of a job. Steps run inside the job's allocation.
func (c *cells) isStep() bool {
	if c.has("jobid") {
		return stepID.MatchString(c.text("jobid"))
	}
	return fold(c.columns["name"].title) == "jobname" && (c.text("name") == "batch" || c.text("name") == "extern")
}

// keepSacctJobs removes the rows of steps, and the rows that exports of overlapping times repeat.
func (t *table) keepSacctJobs() error {
	type run struct{ cluster, id, submitted, start string }
	var jobs []row
	var steps, repeated []int // lines
	seen := map[run]int{}     // index in jobs
	for _, r := range t.rows {
		c := cells{table: t, row: r}
		key := run{c.text("cluster"), c.text("jobid"), c.text("submitted"), c.text("start")}
		i, again := seen[key]
		switch {
		case c.isStep() && !t.has("jobid"):
			return errorf("line %d: it is a step of a job, but other steps cannot be told from jobs; "+
				"run sacct with --allocations, or add the column JobID; %s", r.line, exportAgain)
		case c.isStep():
			steps = append(steps, r.line)
		case again && key.id != "" && key.submitted != "":
			if earlier := (cells{table: t, row: jobs[i]}); cmp.Or(cmp.Compare(c.seconds("ran"), earlier.seconds("ran")),
				cmp.Compare(c.seconds("cputime"), earlier.seconds("cputime"))) >= 0 { // it still ran in the earlier export
				jobs[i] = r
			}
			repeated = append(repeated, r.line)
		default:
			seen[key], jobs = len(jobs), append(jobs, r)
		}
	}
	if len(jobs) == 0 && len(steps) > 0 {
		return errorf("the file has only steps of jobs, such as in line %d; %s", steps[0], exportAgain)
	}
	t.rows = jobs
	t.noteLines(steps, "ignored %s: the steps of a job are part of it")
	t.noteLines(repeated, "ignored %s: an earlier line has the same job")
	return nil
}

// state returns the first word of the state: sacct prints "CANCELLED by 1000", or "CANCELLED+".
func (c *cells) state() string {
	word, _, _ := strings.Cut(c.text("state"), " ")
	return strings.ToUpper(strings.TrimSuffix(word, "+"))
}

// neverStarted reports whether a job of sacct never got resources. It has a run time of 0, but so has a job that ended at once.
func (c *cells) neverStarted(ran time.Duration) bool {
	switch {
	case ran > 0:
		return false
	case c.has("start") && !c.given("start"), c.has("alloctres") && !c.given("alloctres"), c.state() == "PENDING":
		return true
	case ran < 0, c.has("alloctres"):
		return false
	case c.given("state"): // some versions give a cancelled job a start
		return slices.Contains([]string{"CANCELLED", "DEADLINE", "REVOKED"}, c.state())
	}
	return !c.has("start")
}

// sacctAmounts returns the amounts of one node, and the number of nodes. sacct does not say how a job was divided, so all parts are equal.
func (c *cells) sacctAmounts() (each map[string]amount, nodes int) {
	each = c.sacctTotals()
	n := max(each["nodes"].value, 1)
	if n != math.Trunc(n) || n > maxCount {
		c.fail(each["nodes"].column, "the nodes must be a whole number up to %d", maxCount)
	}
	if n == 1 || c.err != nil || c.has("count") {
		return each, 1
	}
	for _, name := range amountNames {
		total := each[name]
		part := math.Floor(1000*total.value/n) / 1000 // rounded down, so that the job fits where it ran
		if name == "gpus" && math.Mod(total.value, n) != 0 {
			part, c.unevenGPUs = math.Ceil(total.value/n), append(c.unevenGPUs, c.line)
		}
		each[name] = amount{part, total.column}
	}
	return each, int(n)
}

// sacctTotals returns the amounts of the whole job, and its nodes.
func (c *cells) sacctTotals() map[string]amount {
	lists := map[string]map[string]float64{"alloctres": c.tres("alloctres"), "reqtres": c.tres("reqtres")}
	totals := map[string]amount{}
	for _, name := range []string{"nodes", "cpus", "mem", "disk", "gpus"} { // ReqMem and ReqGRES need the first two
		for _, column := range sacctSources[name] {
			var x float64
			switch list, isList := lists[column]; {
			case isList:
				x = list[name]
			case column == "allocgres":
				x = c.gresGPUs(column, 1)
			case column == "reqgres":
				x = c.gresGPUs(column, max(totals["nodes"].value, 1))
			case column == "reqmem":
				x = c.requestedMemory(totals["cpus"].value, max(totals["nodes"].value, 1))
			default:
				x = c.number(column, 0)
			}
			if x < 0 {
				c.fail(column, "it must not be negative")
			}
			if x > 0 {
				totals[name] = amount{x, column}
				break
			}
		}
	}
	return totals
}

// requestedMemory returns ReqMem for the whole job. Older versions of Slurm add c for "per cpu" or n for "per node".
func (c *cells) requestedMemory(cpus, nodes float64) float64 {
	text := c.text("reqmem")
	if !c.given("reqmem") || text == "0?" {
		return 0
	}
	switch size := text[:len(text)-1]; text[len(text)-1] {
	case 'c', 'C':
		if cpus == 0 {
			c.fail("reqmem", "it is for each cpu, but the line has no cpus; add the column AllocTRES")
		}
		return c.numberIn("reqmem", size, 0) * cpus
	case 'n', 'N':
		return c.numberIn("reqmem", size, 0) * nodes
	}
	return c.number("reqmem", 0)
}

var (
	tresItem  = regexp.MustCompile(`^([^=\s]+)=([0-9]+(?:\.[0-9]+)?)([kmgtp]?)$`)
	tresNames = map[string]string{"cpu": "cpus", "mem": "mem", "node": "nodes", "gres/gpu": "gpus"}
)

// tres reads a list of trackable resources, such as billing=8,cpu=8,gres/gpu:a100=1,gres/gpu=1,mem=16G,node=1.
func (c *cells) tres(column string) map[string]float64 {
	if !c.given(column) {
		return nil
	}
	amounts, ofModels := map[string]float64{}, 0.0
	for item := range strings.SplitSeq(strings.ToLower(c.text(column)), ",") {
		key, _, isPair := strings.Cut(trim(item), "=")
		name, isModel := tresNames[key], strings.HasPrefix(key, "gres/gpu:")
		if isPair && name == "" && !isModel {
			if strings.HasPrefix(key, "gres/") {
				c.ignoreGRES(key)
			}
			continue
		}
		m := tresItem.FindStringSubmatch(trim(item))
		if m == nil {
			c.fail(column, "cannot read %.40q; write a list such as cpu=8,mem=16G,node=1,gres/gpu=1", item)
			return nil
		}
		x, _ := strconv.ParseFloat(m[2], 64)
		if m[3] != "" {
			x = math.Ldexp(x, 10*(1+strings.Index("kmgtp", m[3])))
		}
		switch {
		case isModel:
			ofModels += x
		case name == "mem" && m[3] != "":
			amounts[name] = x / (1 << 20)
		default:
			amounts[name] = x
		}
	}
	amounts["gpus"] = max(amounts["gpus"], ofModels) // a site may track all gpus, each model, or both
	return amounts
}

// gresItem matches an item of AllocGRES or ReqGRES: a scope, a name, a model and a count. Only the name is required.
var gresItem = regexp.MustCompile(`^(?:per_(job|node|socket|task):)?(?:gres[:/])?([^:=\s]+)(?::[^:=]+?)??(?:[:=]([0-9]+))?$`)

// gresDetails matches what Slurm adds to an item, such as (IDX:0,2), and the empty list (null).
var gresDetails = regexp.MustCompile(`\([^)]*\)`)

// gpuPlugin is the number that some versions of Slurm print for the name gpu.
const gpuPlugin = "7696487"

// gresGPUs returns the gpus in a list of Slurm up to 20.02, such as gpu:v100:2,mic:1. A count without a scope is multiplied by nodes:
// ReqGRES is for each node, but AllocGRES is for the whole job.
func (c *cells) gresGPUs(column string, nodes float64) (gpus float64) {
	if !c.given(column) {
		return 0
	}
	for item := range strings.SplitSeq(gresDetails.ReplaceAllString(strings.ToLower(c.text(column)), ""), ",") {
		m := gresItem.FindStringSubmatch(trim(item))
		switch {
		case trim(item) == "":
		case m == nil && strings.Contains(item, "gpu"):
			c.fail(column, "cannot read %.40q; write a list such as gpu:2", item)
		case m == nil || m[2] != "gpu" && m[2] != gpuPlugin:
			name, _, _ := strings.Cut(strings.TrimPrefix(trim(item), "per_node:"), ":")
			c.ignoreGRES("gres/" + name)
		default:
			count, _ := strconv.ParseFloat(cmp.Or(m[3], "1"), 64)
			if m[1] == "socket" || m[1] == "task" {
				c.unclearGPUs = append(c.unclearGPUs, c.line)
			}
			if m[1] != "job" {
				count *= nodes
			}
			gpus += count
		}
	}
	return gpus
}

func (t *table) ignoreGRES(name string) {
	if !slices.Contains(t.otherGRES, name) && len(t.otherGRES) < 10 {
		t.otherGRES = append(t.otherGRES, name)
	}
}

// noteSacctDoubts notes where the replay of these rows differs from what happened.
func (t *table) noteSacctDoubts() {
	var running []int
	for _, r := range t.rows {
		if c := (cells{table: t, row: r}); (t.has("ran") || t.has("cputime")) && (c.state() == "RUNNING" || c.state() == "SUSPENDED") {
			running = append(running, r.line)
		}
	}
	t.noteLines(running, "%s: the job had not ended, so its run time so far counts")
	t.noteLines(t.unevenGPUs, "%s: the gpus cannot be divided equally among the nodes, so they are rounded up")
	t.noteLines(t.unclearGPUs, "%s: the job asked for gpus for each task or socket, and they count once for each node")
	t.noteLines(t.clocksWentBack, "%s: the end is before the start, so the clocks probably went back, and an hour is added")
	t.noteMissingTimes()
	if len(t.otherGRES) > 0 {
		t.notes = append(t.notes, fmt.Sprintf("ignored resources: %.40q", t.otherGRES))
	}
	if !t.has("jobid") {
		t.notes = append(t.notes, "without the column JobID, every line counts as a job, even if it is a step of one")
	}
}
