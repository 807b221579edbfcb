package batch

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
)

// A task id is BASE[.MEMBER][.try-STAMP]. The base stands for the job's id, and the stamp for one start of the job. So a
// restarted scheduler can tell the job of a task, and no id is used twice.

// taskIDs makes stamps.
type taskIDs struct {
	starts      map[string]int // by base, also of jobs that have ended, because their ids may be submitted again
	unknownPast bool           // ids may have been used that starts does not list
}

const (
	maxRemembered = 100_000 // entries of taskIDs.starts
	maxBase       = 200     // bytes; a task id may have 255
)

// unnamedMark ends the base of a call without an id. No other base ends with it, because baseOf escapes it.
const unnamedMark = "%"

// isNeverAdopted reports whether a task with this base is killed at once if no job waits for it.
func isNeverAdopted(base string, cfg *Config) bool {
	return cfg.StoredLaunches || strings.HasSuffix(base, unnamedMark) && !cfg.AtMostOnce
}

// stamp returns the stamp for a start of a job on an offer. It is empty for the first start.
func (t *taskIDs) stamp(j *job, on msg.OfferID, cfg *Config) string {
	n := j.starts + 1
	if !isNeverAdopted(j.base, cfg) {
		n = max(n, t.count(j.base))
	}

	switch {
	case t.unknownPast && j.origin != unnamedCall:
		return digest(string(on), 6) // no two offers have the same id
	case n > 1:
		return strconv.Itoa(n)
	}
	return ""
}

// count records that a job was used, and returns how often.
func (t *taskIDs) count(base string) int {
	if t.starts[base] == 0 && len(t.starts) >= maxRemembered {
		t.unknownPast = true
		return 0
	}
	t.starts[base]++
	return t.starts[base]
}

// countAdopted is like count, but has no limit: the tasks of earlier schedulers are only so many.
func (t *taskIDs) countAdopted(base string) { t.starts[base]++ }

// mayHaveUsed reports whether this scheduler may have started, adopted or cancelled a job.
func (t *taskIDs) mayHaveUsed(base string) bool {
	return t.starts[base] > 0 || len(t.starts) >= maxRemembered
}

func digest(text string, bytes int) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:bytes])
}

var (
	memberSuffix = regexp.MustCompile(`\.[0-9]+$`)
	stampSuffix  = regexp.MustCompile(`\.try-[0-9a-f]+$`)
)

// baseOf returns a job's id in a form that is a legal task id, and that does not end like a member or a stamp. Different
// jobs get different bases.
func baseOf(job queue.JobID) string {
	id := strings.ToValidUTF8(string(job), "")
	lastDot := -1
	if id == "." || id == ".." || memberSuffix.MatchString(id) || stampSuffix.MatchString(id) {
		lastDot = strings.LastIndexByte(id, '.')
	}
	var b strings.Builder
	for i, c := range []byte(id) {
		if c < 0x20 || c == 0x7f || c == '/' || c == '\\' || c == '%' || i == lastDot {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	if b.Len() > maxBase || id != string(job) {
		return msg.CutText(b.String(), maxBase-34) + "%-" + digest(string(job), 16)
	}
	return b.String()
}

// taskID returns the id of member i of count.
func taskID(base string, i, count int, stamp string) msg.TaskID {
	if count > 1 {
		base += "." + strconv.Itoa(i)
	}
	if stamp != "" {
		base += ".try-" + stamp
	}
	return msg.TaskID(base)
}

// splitTaskID returns the base and the stamp of a task id.
func splitTaskID(id msg.TaskID) (base, stamp string) {
	suffix := stampSuffix.FindString(string(id))
	base = strings.TrimSuffix(string(id), suffix)
	return strings.TrimSuffix(base, memberSuffix.FindString(base)), strings.TrimPrefix(suffix, ".try-")
}
