package queuetest

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// Stream is one line of a history: a team that submits one kind of job again and again. Pass it to [Replay].
type Stream struct {
	Job  queue.Job     // its ID is ignored
	Runs time.Duration // each job runs this long, give or take a fifth. A stopped job begins again
	From time.Duration // when the first jobs come
	// With Every, the team submits jobs at this interval, until Burst of them wait. Without it, the team always has more jobs than fit.
	Every time.Duration
	Burst int
	// StopTakes is how long a job goes on after the queue has named it in Batch.Stop.
	StopTakes time.Duration
}

// longestTime keeps the longest history within the range of offer.Time.
const longestTime = 14 * 24 * time.Hour

func (s Stream) check() error {
	switch {
	case s.Runs < time.Second:
		return fmt.Errorf("its Runs is %v; it must be at least a second", s.Runs)
	case min(s.From, s.Every, s.StopTakes) < 0 || max(s.Runs, s.From, s.Every, s.StopTakes) > longestTime:
		return errors.New("its times must not be negative, or longer than two weeks")
	case s.Every == 0 && s.Burst != 0 || s.Every > 0 && (s.Every < time.Second || s.Burst < 1 || s.Burst > maxRunning):
		return fmt.Errorf("set Every to at least a second and Burst to between 1 and %d, or leave both at 0", maxRunning)
	}
	return nil
}

func (s Stream) isEndless() bool { return s.Every == 0 }

// history has the streams that are played together.
type history []Stream

// String returns one indented sentence for each stream.
func (h history) String() string {
	var b strings.Builder
	for _, s := range h {
		fmt.Fprintf(&b, "    %s", s.Job.Role)
		if s.isEndless() {
			b.WriteString(" always has jobs")
		} else {
			fmt.Fprintf(&b, " submits every %s up to %d jobs", short(s.Every), s.Burst)
		}
		fmt.Fprintf(&b, " of %s that run about %s", needsText(s.Job), short(s.Runs))
		for _, detail := range []struct {
			applies bool
			text    string
		}{
			{s.From > 0, "from " + short(s.From) + " on"},
			{s.Job.Takes > 0, "estimated at " + short(s.Job.Takes)},
			{s.Job.Priority != 0, fmt.Sprint("with priority ", s.Job.Priority)},
			{s.Job.Key != "", fmt.Sprintf("with the key %q", s.Job.Key)},
			{s.Job.Semaphore != "", fmt.Sprintf("with the semaphore %q", s.Job.Semaphore)},
			{s.Job.Protected, "protected"},
			{len(s.Job.Constraints)+len(s.Job.Hosts) > 0, "only on some machines"},
			{s.StopTakes > 0, "stopping takes " + short(s.StopTakes)},
		} {
			if detail.applies {
				b.WriteString(", " + detail.text)
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

func amountsText(j queue.Job) string {
	return strings.ReplaceAll(j.Needs.Quantities().String(), "; ", ";")
}

func needsText(j queue.Job) string {
	text := amountsText(j)
	switch {
	case j.Needs.IsEmpty():
		text = fmt.Sprintf("%v of a gpu", j.GPUShare)
	case j.GPUShare > 0:
		text += fmt.Sprintf(" and %v of a gpu", j.GPUShare)
	}
	if j.Count > 1 {
		return fmt.Sprintf("%d times %s", j.Count, text)
	}
	return text
}

// short prints 1h in place of 1h0m0s.
func short(d time.Duration) string {
	if d >= time.Hour {
		d = d.Round(time.Minute)
	}
	text := d.Round(time.Second).String()
	for _, zero := range []string{"m0s", "h0m"} {
		if strings.HasSuffix(text, zero) {
			text = text[:len(text)-2]
		}
	}
	return text
}

// code returns s as a Go expression. Only Job.Data is left out.
func (s Stream) code() string {
	var job, stream fields
	j := s.Job
	job.add(true, "Role: %q", j.Role)
	job.add(!j.Needs.IsEmpty(), "Needs: resource.MustParse(%q)", amountsText(j))
	job.add(j.Count > 1, "Count: %d", j.Count)
	job.add(j.Takes > 0, "Takes: %s", durationCode(j.Takes))
	job.add(j.Priority != 0, "Priority: %d", j.Priority)
	job.add(len(j.Constraints) > 0, "Constraints: %s", groupsCode(j.Constraints))
	job.add(j.GPUShare > 0, "GPUShare: %v", j.GPUShare)
	job.add(j.Protected, "Protected: %t", j.Protected)
	job.add(len(j.Prefer) > 0, "Prefer: %s", groupsCode(j.Prefer))
	job.add(j.Key != "", "Key: %q", j.Key)
	job.add(j.KeyLimit > 0, "KeyLimit: %d", j.KeyLimit)
	job.add(j.Semaphore != "", "Semaphore: %q, SemaphoreLimit: %d", j.Semaphore, j.SemaphoreLimit)
	job.add(len(j.Hosts) > 0, "Hosts: %#v", j.Hosts)
	job.add(j.Apart, "Apart: %t", j.Apart)
	stream.add(true, "Job: queue.Job{%s}", job)
	stream.add(true, "Runs: %s", durationCode(s.Runs))
	stream.add(s.From > 0, "From: %s", durationCode(s.From))
	stream.add(s.Every > 0, "Every: %s, Burst: %d", durationCode(s.Every), s.Burst)
	stream.add(s.StopTakes > 0, "StopTakes: %s", durationCode(s.StopTakes))
	return fmt.Sprintf("queuetest.Stream{%s}", stream)
}

// fields is the inside of a composite literal.
type fields []string

func (f fields) String() string { return strings.Join(f, ", ") }

func (f *fields) add(isSet bool, format string, args ...any) {
	if isSet {
		*f = append(*f, fmt.Sprintf(format, args...))
	}
}

func groupsCode(groups []offer.ConstraintGroup) string {
	var list fields
	for _, g := range groups {
		list.add(true, "{Attributes: %#v}", g.Attributes)
	}
	return fmt.Sprintf("[]offer.ConstraintGroup{%s}", list)
}

func durationCode(d time.Duration) string {
	for i, unit := range []time.Duration{time.Hour, time.Minute, time.Second} {
		if d%unit == 0 {
			return strings.TrimPrefix(fmt.Sprintf("%d * time.%s", d/unit, []string{"Hour", "Minute", "Second"}[i]), "1 * ")
		}
	}
	return fmt.Sprint(int64(d))
}
