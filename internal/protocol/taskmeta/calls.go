package taskmeta

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file has what a function learns about its call.

const (
	// StartLabel asks package batch for a Start. The function finds it in the label's value, such as "2 1500000000 shop/ann".
	StartLabel = "proffer/start"
	// HeaderPrefix begins the key of a label that is only for the task's function. Reports leave it out, like the task's Data.
	HeaderPrefix = "proffer/header/"

	// jobLabel has the id of the job, if that is not the task's Name.
	jobLabel = "proffer/job"

	// longestFact keeps a label within a master's default Bounds.LabelBytes. A longer id or role is left out, so that its task still runs.
	longestFact = 4000
)

// WorkerKey is the key of the agent's host name in the context of a host.Func.
type WorkerKey struct{}

// A Start has the facts about a task that only its scheduler knows. Even its role does not reach an executor in another way.
type Start struct {
	Job     string
	Role    role.Name
	Attempt int
	Waited  time.Duration
}

func isStart(l resource.Label) bool      { return l.Key == StartLabel }
func isQuietStart(l resource.Label) bool { return l.Key == QuietStartLabel }
func isHeader(l resource.Label) bool     { return strings.HasPrefix(l.Key, HeaderPrefix) }

// IsPartOfStart reports whether SetStart has written l. A master that has lowered its Bounds.LabelBytes must still accept it.
func IsPartOfStart(l resource.Label) bool {
	const numbers = 64 // bytes, before the role
	isOwn := isStart(l) || isQuietStart(l) || l.Key == jobLabel
	return isOwn && l.Value != nil && len(*l.Value) <= longestFact+numbers
}

// SetStart writes s into the labels of a task, if it has a StartLabel. It replaces the slice, which other attempts share.
//
// If the task has a QuietStartLabel, s travels as its value instead. One more label would make an empty call about 4 % dearer.
func SetStart(task *msg.TaskInfo, s Start) {
	at := slices.IndexFunc(task.Labels, isStart)
	if at < 0 {
		return
	}

	task.Labels = slices.Clone(task.Labels)
	if HasLabel(task.Labels, QuietStartLabel) {
		task.Labels = slices.Delete(task.Labels, at, at+1)
		at = slices.IndexFunc(task.Labels, isQuietStart)
	}
	task.Labels[at].Value = new(s.text())

	if task.Name != s.Job && len(s.Job) <= longestFact {
		id := strings.ToValidUTF8(s.Job, "?") // as in a Name
		task.Labels = append(task.Labels, resource.Label{Key: jobLabel, Value: &id})
	}
}

func (s Start) text() string {
	text := make([]byte, 0, 128) // fmt would allocate for each word
	text = strconv.AppendInt(text, int64(s.Attempt), 10)
	text = append(text, ' ')
	text = strconv.AppendInt(text, int64(s.Waited), 10)

	if len(s.Role) <= longestFact {
		text = append(text, ' ')
		text = append(text, s.Role...)
	}
	return string(text)
}

// ForFunction returns a copy of the labels of a task, as its function gets them. A QuietStartLabel is only meant for the executor, but
// a Start in it becomes a StartLabel.
func ForFunction(labels []resource.Label) []resource.Label {
	var seen []resource.Label
	for _, l := range labels {
		switch {
		case IsLock(l):
		case !isQuietStart(l):
			seen = append(seen, l)
		case l.Value != nil && *l.Value != markValue:
			seen = append(seen, resource.Label{Key: StartLabel, Value: l.Value})
		}
	}
	return seen
}

// StartOf returns what SetStart has written, after ForFunction. For any other task only Job is set.
func StartOf(task *msg.TaskInfo) Start {
	s := Start{Job: task.Name}
	for _, l := range task.Labels {
		switch {
		case l.Value == nil:
		case l.Key == jobLabel:
			s.Job = *l.Value
		case l.Key == StartLabel:
			s.parse(*l.Value)
		}
	}
	return s
}

// parse reads the result of text. A missing or invalid word counts as zero. It ignores further words, which a later release may add.
func (s *Start) parse(text string) {
	var words [3]string
	copy(words[:], strings.Split(text, " "))

	s.Attempt, _ = strconv.Atoi(words[0])
	nanoseconds, _ := strconv.ParseInt(words[1], 10, 64)
	s.Waited = time.Duration(nanoseconds)
	s.Role = role.Name(words[2])
}

// Header returns the label for a header.
func Header(name, value string) resource.Label {
	return resource.Label{Key: HeaderPrefix + name, Value: &value}
}

// Headers returns the headers among the labels of a task, or nil.
func Headers(labels []resource.Label) map[string]string {
	var headers map[string]string
	for _, l := range labels {
		if !isHeader(l) || l.Value == nil {
			continue
		}

		if headers == nil {
			headers = map[string]string{}
		}
		headers[strings.TrimPrefix(l.Key, HeaderPrefix)] = *l.Value
	}
	return headers
}

func isPrivate(l resource.Label) bool { return isHeader(l) || IsLock(l) }

// WithoutHeaders returns the labels that a report may show. It leaves out Locks, too.
func WithoutHeaders(labels []resource.Label) []resource.Label {
	if !slices.ContainsFunc(labels, isPrivate) {
		return labels
	}

	var shown []resource.Label // not a shortened copy: a master keeps it long after the task's end
	for _, l := range labels {
		if !isPrivate(l) {
			shown = append(shown, l)
		}
	}
	return shown
}
