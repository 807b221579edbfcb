// Package workload replays the recorded jobs of your site on a job queue, and shows how long they would have waited.
//
// [Read] reads a [Trace]: the output of Slurm's sacct, CSV, or the Standard Workload Format of the Parallel Workloads Archive.
// [Replay] runs it on the machines of [Options], which [ReadMachines] can read from CSV. The command proffer jobs does the same;
// [Replay a history] says how to export jobs, and what a replay leaves out.
//
// [Replay a history]: https://github.com/proffer-go/proffer/blob/main/docs/queue/replay.md
package workload

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// ErrTrace is wrapped by every error about an invalid trace. The error names the line.
var ErrTrace = errors.New("not a trace in the Standard Workload Format")

// Job is a line of a trace.
type Job struct {
	Number    int64
	Submitted time.Duration // since the start of the trace
	Ran       time.Duration
	Asked     time.Duration // requested time; 0: unknown
	Count     int           // members; each is one processor, unless there are Details
	User      int64         // -1: unknown, also for Group and Queue
	Group     int64
	Queue     int64
	Details   *Details // nil in the Standard Workload Format
}

// Trace is a list of jobs, in the order of their submission. [Read] returns it, and [Replay] runs it.
type Trace struct {
	Processors int // of the machine; 0: unknown
	Jobs       []Job
	Skipped    int // lines of jobs without a run time or processors, which never ran
	// Endless is true for CSV without run times. Then jobs never end, and a job that does not fit at once is dropped.
	Endless bool
	Notes   []string // say which parts of the file were ignored
}

// The fields of a line, counted from 0 (https://www.cs.huji.ac.il/labs/parallel/workload/swf.html).
const (
	number = iota
	submitted
	_
	ran
	allocated
	_
	_
	requested
	asked
	_
	status
	user
	group
	_
	queued
	_
	_
	_
	fields
)

// longest is the largest time in a trace, in seconds: about 30 years.
const longest = 1_000_000_000

// Values of the status field. A job that was preempted has a line for each part of its run, and may also have a line for
// the whole.
const (
	firstPartStatus = 2 // it will be continued; 3 and 4 are last parts
	lastPartStatus  = 4
	cancelled       = 5
)

// Read reads a trace in the Standard Workload Format, as CSV, or as Slurm's sacct prints it. It may be compressed with gzip.
//
// A job of sacct has one member for each node, and the members share its resources equally. Its account is [Details.Group], and its
// partition is [Details.Queue]. Steps are ignored, and jobs that never started count in [Trace.Skipped]. A task of an array, a part of
// a heterogeneous job, and an attempt of a requeued job are jobs of their own. Lines that overlapping exports repeat are left out. The output
// of sacct --json and --yaml is not read. These columns count:
//
//   - AllocTRES has cpus, memory, gpus and nodes. Without it, older columns such as AllocCPUS, ReqMem and AllocGRES are read. GPUs that
//     cannot be divided equally among the nodes are rounded up.
//   - AllocGRES has gpus only up to Slurm 20.02.
//   - Submit, or Eligible in its place, is when the job arrives. Without both, it arrives at its start.
//   - Elapsed is the run time; for a running job, the time so far.
//   - Timelimit is the estimate. UNLIMITED and Partition_Limit mean that there is no estimate.
//   - User, Account and Partition can be the job's role. Group is used only if there is no Account.
//   - Priority is the order within a role. Slurm's number includes age and fair share, so you usually leave it out.
//
// CSV has a header with some of these columns, and at least one of the amounts:
//
//	name
//	cpus, mem, disk, gpus  the needs of a member; mem and disk in MiB; gpus below 1 are a share of one device
//	count                  members
//	models                 allowed models of gpus, separated by |
//	submitted              seconds, or a date and time such as 2024-05-31 13:00:00
//	ran, asked             run time and its estimate: seconds, 1h30m or 1:30:00; the columns start and end can replace ran
//	role, user, group, queue
//	priority
//	protected              yes or no
func Read(r io.Reader) (*Trace, error) {
	in, err := open(r)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTrace, err)
	}
	read := readStandard
	switch head, _ := in.Peek(in.Size()); {
	case jsonOrYAML.Match(head):
		return nil, errorf("the file is JSON or YAML, which cannot be replayed; use CSV, or if the jobs are Slurm's, %s", exportAgain)
	case looksLikeCSV(string(head)):
		read = readJobs
	}
	t, err := read(in)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(t.Jobs, func(a, b Job) int { return cmp.Compare(a.Submitted, b.Submitted) })
	return t, nil
}

// headSize is how many bytes show the format of a file.
const headSize = 64 << 10

// open unpacks gzip and decodes UTF-16.
func open(r io.Reader) (*bufio.Reader, error) {
	in := bufio.NewReaderSize(r, headSize)
	if head, _ := in.Peek(2); bytes.Equal(head, []byte{0x1f, 0x8b}) {
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		in = bufio.NewReaderSize(unpacked, headSize)
	}

	in = bufio.NewReaderSize(usertext.NewReader(in), headSize)
	head, err := in.Peek(headSize)
	switch {
	case err != nil && err != io.EOF:
		return nil, err
	case bytes.HasPrefix(head, []byte("PK\x03\x04")), bytes.HasPrefix(head, []byte("\xd0\xcf\x11\xe0")):
		return nil, errors.New("the file is a spreadsheet or a zip archive; save it as CSV, or unpack it")
	case bytes.IndexByte(head, 0) >= 0:
		return nil, fmt.Errorf("the file has a zero byte: %w", usertext.ErrEncoding)
	}
	return in, nil
}

// looksLikeCSV judges by the first line that is not a comment of the Standard Workload Format.
func looksLikeCSV(head string) bool {
	for line := range strings.Lines(plainLines(head)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == ';' {
			continue
		}
		if strings.Trim(line, "0123456789+-.eE \t") == "" {
			return false
		}
		_, found := findHeader(plainLines(head), jobColumns, true)
		return found || slurmWords.MatchString(head) || len(strings.Fields(line)) < fields && strings.ContainsAny(line, ",;|")
	}
	return false
}

// standard reads the Standard Workload Format.
type standard struct {
	Trace
	parts   map[int64]*Job // by number: the sum of the parts so far
	skipped map[int64]int  // by number: lines of whole jobs that count in Skipped
	order   []int64        // of the first parts
}

func readStandard(in io.Reader) (*Trace, error) {
	t, lines := &standard{parts: map[int64]*Job{}, skipped: map[int64]int{}}, bufio.NewScanner(in)
	for line := 1; lines.Scan(); line++ {
		text := strings.TrimSpace(strings.TrimPrefix(lines.Text(), "\ufeff"))
		if comment, ok := strings.CutPrefix(text, ";"); ok {
			t.header(comment)
			continue
		}
		if text == "" {
			continue
		}
		if err := t.job(text); err != nil {
			return nil, fmt.Errorf("line %d: %w: %w", line, ErrTrace, err)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTrace, err)
	}
	t.joinParts()
	if len(t.Jobs) == 0 {
		return nil, fmt.Errorf("the file has no job that ran: %w", ErrTrace)
	}
	return &t.Trace, nil
}

// header reads a line of the header such as "; MaxProcs: 100". If a trace only has the number of nodes, each node
// counts as one processor.
func (t *Trace) header(text string) {
	name, value, _ := strings.Cut(text, ":")
	n, err := strconv.Atoi(strings.TrimSpace(value))
	switch name = strings.TrimSpace(name); {
	case err != nil || n <= 0:
	case name == "MaxProcs", name == "MaxNodes" && t.Processors == 0:
		t.Processors = n
	}
}

func (t *standard) job(text string) error {
	words := strings.Fields(text)
	if len(words) < fields {
		return fmt.Errorf("the line has %d numbers, but a job needs %d", len(words), fields)
	}
	var v [fields]int64
	for i := range v {
		f, err := strconv.ParseFloat(words[i], 64)
		if err != nil || !(f >= -1 && f < 1<<53) {
			return fmt.Errorf("field %d is %.20q, but must be a number of at least -1 and below 2^53", i+1, words[i])
		}
		v[i] = int64(f)
	}
	if latest := max(v[submitted], v[ran], v[asked]); latest > longest {
		return fmt.Errorf("a time is %d s; the maximum is %d", latest, longest)
	}
	count := v[allocated]
	if count <= 0 {
		count = v[requested]
	}
	isPart := v[status] >= firstPartStatus && v[status] <= lastPartStatus
	if !isPart && (count <= 0 || v[ran] < 0 || v[submitted] < 0 || v[status] == cancelled && v[ran] == 0) {
		t.Skipped++
		t.skipped[v[number]]++
		return nil
	}
	if count > maxCount {
		return fmt.Errorf("the job has %d processors; the maximum is %d", count, maxCount)
	}
	j := Job{
		Number: v[number], Submitted: seconds(v[submitted]), Ran: seconds(v[ran]), Asked: seconds(max(v[asked], 0)),
		Count: int(count), User: v[user], Group: v[group], Queue: v[queued],
	}
	if isPart {
		return t.addPart(j)
	}
	t.Jobs = append(t.Jobs, j)
	return nil
}

// addPart adds a part to the earlier ones of its job. Mostly, only the first part has a time of submission.
func (t *standard) addPart(part Job) error {
	j := t.parts[part.Number]
	if j == nil {
		t.parts[part.Number], t.order = &part, append(t.order, part.Number)
		return nil
	}
	if j.Submitted < 0 || part.Submitted >= 0 && part.Submitted < j.Submitted {
		j.Submitted = part.Submitted
	}
	if part.Ran >= 0 {
		j.Ran = max(j.Ran, 0) + part.Ran
	}
	j.Asked, j.Count = max(j.Asked, part.Asked), max(j.Count, part.Count)
	if j.Ran > seconds(longest) {
		return fmt.Errorf("the parts of job %d take more than %d s, which is the maximum", j.Number, longest)
	}
	return nil
}

// joinParts adds the jobs that have parts, but no usable line for the whole.
func (t *standard) joinParts() {
	for _, j := range t.Jobs {
		delete(t.parts, j.Number)
	}
	for _, n := range t.order {
		j := t.parts[n]
		if j == nil {
			continue
		}
		t.Skipped -= min(t.skipped[n], 1)
		if j.Count <= 0 || j.Ran < 0 || j.Submitted < 0 {
			t.Skipped++
		} else {
			t.Jobs = append(t.Jobs, *j)
		}
	}
	if len(t.order) > 0 { // equal times are in the order of the numbers, as in the file
		slices.SortStableFunc(t.Jobs, func(a, b Job) int { return cmp.Compare(a.Number, b.Number) })
	}
}

// maxCount is the largest number of members that package queue allows for a job.
const maxCount = 1_000_000

func seconds(n int64) time.Duration { return time.Duration(n) * time.Second }
