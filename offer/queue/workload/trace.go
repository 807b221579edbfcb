// Package workload replays recorded jobs of real machines on a queue. It shows how long the jobs would have waited with
// package queue. It reads the Standard Workload Format. The Parallel Workloads Archive has many such traces.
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
)

// ErrTrace is wrapped by every error about an invalid trace. The error names the line.
var ErrTrace = errors.New("not a trace in the Standard Workload Format")

// Job is a line of a trace.
type Job struct {
	Number    int64
	Submitted time.Duration // since the start of the trace
	Ran       time.Duration
	Asked     time.Duration // requested time; 0: unknown
	Count     int           // processors
	User      int64         // -1: unknown, also for Group and Queue
	Group     int64
	Queue     int64
}

// Trace is a list of jobs, in the order of their submission.
type Trace struct {
	Processors int // of the machine; 0: unknown
	Jobs       []Job
	Skipped    int // lines of jobs without a run time or processors, which never ran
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
	_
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

// Read reads a trace, as text or compressed with gzip.
func Read(r io.Reader) (*Trace, error) {
	in := bufio.NewReader(r)
	if head, _ := in.Peek(2); bytes.Equal(head, []byte{0x1f, 0x8b}) {
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrTrace, err)
		}
		defer unpacked.Close()
		in = bufio.NewReader(unpacked)
	}
	t, lines := &Trace{}, bufio.NewScanner(in)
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
	if len(t.Jobs) == 0 {
		return nil, fmt.Errorf("the file has no job that ran: %w", ErrTrace)
	}
	slices.SortStableFunc(t.Jobs, func(a, b Job) int { return cmp.Compare(a.Submitted, b.Submitted) })
	return t, nil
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

func (t *Trace) job(text string) error {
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
	if count <= 0 || v[ran] < 0 || v[submitted] < 0 {
		t.Skipped++
		return nil
	}
	if count > maxCount {
		return fmt.Errorf("the job has %d processors; the maximum is %d", count, maxCount)
	}
	t.Jobs = append(t.Jobs, Job{
		Number: v[number], Submitted: seconds(v[submitted]), Ran: seconds(v[ran]), Asked: seconds(max(v[asked], 0)),
		Count: int(count), User: v[user], Group: v[group], Queue: v[queued],
	})
	return nil
}

// maxCount is the largest number of members that package queue allows for a job.
const maxCount = 1_000_000

func seconds(n int64) time.Duration { return time.Duration(n) * time.Second }
