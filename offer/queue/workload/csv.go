package workload

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Details has the fields of a job that only CSV and sacct have.
type Details struct {
	Name      string
	Needs     resource.Resources // of each member
	GPUShare  float64
	Models    []string // it needs an agent whose attribute "model" is one of these; empty: any agent
	Priority  int
	Protected bool
	// The columns of these names, with _ for spaces; "": unknown.
	Role, User, Group, Queue role.Name
}

// amountNames are the columns that become resources.
var amountNames = []string{"cpus", "mem", "disk", "gpus"}

var amountColumns = []columnSpec{
	{numberKind, "cpus cpu cores ncpus numcpus vcpus processors alloccpus"},
	{sizeKind, "mem memory ram reqmem"},
	{sizeKind, "disk"},
	{numberKind, "gpus gpu ngpus numgpus numgpu"},
}

var jobColumns = append([]columnSpec{
	{textKind, "name id job jobid jobname"},
	{numberKind, "count members"},
	{textKind, "models model gpumodel gpumodels"},
	{timeKind, "submitted submit submittime submittedat arrival"},
	{timeKind, "ran runs runtime duration elapsed"},
	{timeKind, "start started starttime"},
	{timeKind, "end ended endtime"},
	{timeKind, "asked takes estimate timelimit"},
	{textKind, "role team"},
	{textKind, "user"},
	{textKind, "group account"},
	{textKind, "queue partition"},
	{numberKind, "priority"},
	{textKind, "protected"},
}, amountColumns...)

var machineColumns = append([]columnSpec{
	{textKind, "name id host hostname node machine agent"},
	{numberKind, "count"},
	{textKind, "model models gpumodel"},
}, amountColumns...)

// modelAttribute is the attribute of an agent that names the model of its gpus.
const modelAttribute = "model"

func readJobs(r io.Reader) (*Trace, error) {
	table, err := readTable(r, jobColumns, true)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(table.checkNotDays("submitted"), table.checkNotDays("start"), table.checkNotDays("end")); err != nil {
		return nil, err
	}
	for _, name := range []string{"role", "user", "group", "queue"} {
		table.noteSimilarNames(name)
	}
	t := &Trace{Endless: !table.hasRunTime()}
	if t.Endless && table.has("end") {
		cure := "add that, or a column ran"
		if table.sacct {
			cure = exportAgain
		}
		return nil, errorf("the column %q gives no run time without a column start; %s", table.columns["end"].title, cure)
	}
	var times []float64             // of submission
	var skipped, neverStarted []int // lines
	dates := 0
	for i, row := range table.rows {
		c := &cells{table: table, row: row}
		ran := c.runTime()
		at, dated := c.submitted(ran)
		if table.sacct && c.err == nil && c.neverStarted(ran) {
			neverStarted = append(neverStarted, row.line)
			continue
		}
		j := c.job(ran)
		j.Number = int64(i + 1)
		if dated {
			dates++
		}
		switch {
		case c.err != nil:
			return nil, c.err
		case at < 0 || j.Ran < 0 && !t.Endless || j.Count == 0 || j.Details.Needs.IsEmpty() && j.Details.GPUShare == 0:
			skipped = append(skipped, row.line)
		case dated != (dates > 0) || dated && dates == 1 && len(times) > 0:
			return nil, errorf("line %d: some times of submission are dates and some are not; write all in the same way", row.line)
		default:
			j.Ran = max(j.Ran, 0)
			t.Jobs, times = append(t.Jobs, j), append(times, at)
		}
	}
	if len(t.Jobs) == 0 && len(neverStarted) > 0 {
		return nil, errorf("the file has no job that ran; the start, allocation or run time is missing in %s", linesText(neverStarted))
	}
	if len(t.Jobs) == 0 {
		return nil, errorf("the file has no job that needs something and ran")
	}
	table.noteLines(skipped, "skipped %s: a job needs resources and times")
	table.noteLines(neverStarted, "skipped %s: the job never started")
	if table.sacct {
		table.noteSacctDoubts()
	}
	t.Skipped, t.Notes = len(skipped)+len(neverStarted), table.notes
	first := slices.Min(times)
	for i, at := range times {
		if at-first > longest {
			return nil, errorf("the submissions span more than %d s, which is the maximum; name a smaller unit in the header, such as submitted (ms)", longest)
		}
		t.Jobs[i].Submitted = milliseconds(at - first)
	}
	return t, nil
}

// submitted returns the time of submission. Without it the start counts, which sacct's end can give, too. Otherwise all jobs come at once.
func (c *cells) submitted(ran time.Duration) (seconds float64, dated bool) {
	for _, name := range []string{"submitted", "start"} {
		if c.has(name) {
			return c.moment(name)
		}
	}
	if c.sacct && c.has("end") {
		end, dated := c.moment("end")
		return end - max(ran, 0).Seconds(), dated
	}
	return 0, false
}

// maxPriority is the largest priority that both an int and a float64 hold. Those of Slurm go up to 2^32 - 1.
const maxPriority = min(math.MaxInt, 1<<53-1)

func (c *cells) job(ran time.Duration) Job {
	d := &Details{
		Name: c.text("name"), Priority: c.whole("priority", 0, -maxPriority-1, maxPriority), Protected: c.yes("protected"),
		Role: c.role("role"), User: c.role("user"), Group: c.role("group"), Queue: c.role("queue"),
	}
	amounts, members := c.amounts()
	d.Needs, d.GPUShare = c.resources(amounts, true)
	if c.given("models") {
		for _, m := range strings.FieldsFunc(c.text("models"), func(c rune) bool { return c == '|' || c == ',' || c == ';' }) {
			d.Models = append(d.Models, modelName(m))
		}
	}
	return Job{Details: d, Ran: ran, Asked: c.duration("asked", max(c.seconds("asked"), 0)), Count: c.whole("count", members, 0, maxCount),
		User: -1, Group: -1, Queue: -1}
}

// runTime returns a negative time if it is unknown.
func (c *cells) runTime() time.Duration {
	if c.sacct {
		return c.sacctRunTime()
	}
	if c.has("ran") {
		return c.duration("ran", max(c.seconds("ran"), -1))
	}
	start, _ := c.moment("start")
	end, _ := c.moment("end")
	switch {
	case start < 0 || end < 0:
	case end < start:
		c.fail("end", "it is before the start")
	default:
		return c.duration("end", end-start)
	}
	return -1
}

func modelName(text string) string { return strings.ToUpper(trim(text)) }

// amount is a number of a row, and the column that it comes from.
type amount struct {
	value  float64
	column string
}

// amounts returns the amounts of one member by their amountNames, and the number of members unless the column count gives it.
func (c *cells) amounts() (each map[string]amount, members int) {
	if c.sacct {
		return c.sacctAmounts()
	}
	each = map[string]amount{}
	for _, name := range amountNames {
		each[name] = amount{c.number(name, 0), name}
	}
	return each, 1
}

// resources converts the amounts of a row. If shares are allowed, gpus below 1 are returned apart.
func (c *cells) resources(amounts map[string]amount, shares bool) (r resource.Resources, gpuShare float64) {
	var list []resource.Resource
	for _, name := range amountNames {
		x, column := amounts[name].value, amounts[name].column
		scalar, err := resource.ScalarFromFloat(x)
		switch {
		case err != nil:
			c.fail(column, "%v", err)
		case x > 0 && scalar == 0:
			c.fail(column, "the least amount is 0.001")
		case name != "gpus" || scalar%resource.Whole(1) == 0:
			list = append(list, resource.Resource{Name: name, Scalar: scalar})
		case shares && scalar < resource.Whole(1):
			gpuShare = scalar.Float()
		case shares:
			c.fail(column, "write whole devices, or a share below 1")
		default:
			c.fail(column, "write whole devices")
		}
	}
	r, err := resource.New(list...)
	if err != nil && c.err == nil {
		c.err = errorf("line %d: %w", c.line, err)
	}
	return r, gpuShare
}

// role returns a cell as the name of a role.
func (c *cells) role(name string) role.Name {
	if c.text(name) == "" {
		return ""
	}
	r := role.Name(strings.Join(strings.FieldsFunc(c.text(name), func(c rune) bool { return unicode.IsSpace(c) || c == '\\' }), "_"))
	if err := r.Validate(); err != nil && c.given(name) {
		c.fail(name, "%v", err)
	} else if err != nil {
		return ""
	}
	return r
}

// maxMachines limits the machines of a file.
const maxMachines = 1_000_000

// hostList matches Slurm's lists of hosts, such as node[01-40] and gpu[1,3], and the shell's node{01..40}.
var hostList = regexp.MustCompile(`\[\d+([-,:]\d+)+\]|\{\d+\.\.\d+\}`)

// ReadMachines reads agents from CSV, which may be compressed with gzip. Its header has some of the columns name, cpus, mem,
// disk, gpus, model (of the gpus) and count (of such machines). A name such as node[01-40] is not expanded, so it needs a count.
// The notes say which parts of the file were ignored.
func ReadMachines(r io.Reader) (machines []offer.AgentSpec, notes []string, err error) {
	in, err := open(r)
	if err != nil {
		return nil, nil, csvError{err}
	}
	table, err := readTable(in, machineColumns, false)
	if err != nil {
		return nil, nil, err
	}
	lines := map[offer.AgentID]int{}
	for _, row := range table.rows {
		c := &cells{table: table, row: row}
		m, count := c.machine(), c.whole("count", 1, 0, maxMachines)
		if !c.given("count") && hostList.MatchString(string(m.ID)) {
			c.fail("name", "a list of hosts is not expanded; give the number of its machines in the column count")
		}
		if len(machines)+count > maxMachines {
			return nil, nil, errorf("line %d: the maximum is %d machines", row.line, maxMachines)
		}
		for i, name := 1, m.ID; i <= count; i++ {
			if count > 1 {
				m.ID = offer.AgentID(fmt.Sprintf("%s-%d", name, i))
			}
			if other, twice := lines[m.ID]; twice {
				c.fail("name", "line %d has this name, too; give each machine its own", other)
			}
			machines, lines[m.ID] = append(machines, m), row.line
		}
		if c.err != nil {
			return nil, nil, c.err
		}
	}
	if len(machines) == 0 {
		return nil, nil, errorf("the file has no machine")
	}
	return machines, table.notes, nil
}

func (c *cells) machine() offer.AgentSpec {
	m := offer.AgentSpec{ID: offer.AgentID(c.text("name"))}
	if m.ID == "" {
		m.ID = offer.AgentID(fmt.Sprintf("line-%07d", c.line))
	}
	amounts, _ := c.amounts()
	m.Total, _ = c.resources(amounts, false)
	if c.given("model") {
		var err error
		m.Attributes, err = resource.NewAttributes(resource.Attribute{Name: modelAttribute, Kind: resource.KindText, Text: modelName(c.text("model"))})
		if err != nil {
			c.fail("model", "%v", err)
		}
	}
	return m
}
