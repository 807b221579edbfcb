package msg

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/resource"
)

// ErrTooLarge means that a status exceeds the StatusBounds.
var ErrTooLarge = errors.New("status too large")

// StatusBounds limit the contents of one status, in bytes except for Labels. Executors and agents refuse a
// status that exceeds them, so that its sender gets an error. A master shortens it instead: the agent would repeat a refused update
// forever, and all later updates would wait.
type StatusBounds struct {
	Text       int // of the message and of the reason
	Labels     int // number of labels; the same limit holds for networks and limits
	LabelBytes int // of a label's key and of its value
	Data       int
}

// DefaultStatusBounds returns the default size limits of a status.
func DefaultStatusBounds() StatusBounds {
	return StatusBounds{Text: 64 << 10, Labels: 256, LabelBytes: 4 << 10, Data: 1 << 20}
}

// Check returns an error that wraps ErrTooLarge if s exceeds b.
func (b StatusBounds) Check(s TaskStatus) error {
	for _, part := range []struct {
		what       string
		has, bound int
	}{
		{"bytes of message", len(s.Message), b.Text},
		{"bytes of reason", len(s.Reason), b.Text},
		{"labels", len(s.Labels), b.Labels},
		{"bytes in a label", longestLabel(s.Labels), b.LabelBytes},
		{"bytes of data", len(s.Data), b.Data},
		{"networks", len(s.Networks), b.Labels},
		{"bytes in the networks", networkBytes(s.Networks), b.Text},
		{"limits", s.Limitation.Len(), b.Labels},
		{"bytes in the limits", limitBytes(s.Limitation), b.Text},
	} {
		if part.has > part.bound {
			return fmt.Errorf("status of task %q: %w: %d %s; %d are allowed", s.Task, ErrTooLarge, part.has, part.what, part.bound)
		}
	}
	return nil
}

// Cut returns a copy of s with texts and labels shortened to b. Data is not shortened, because a part of it has no meaning. For the
// same reason, networks or limits that exceed b are removed completely.
func (b StatusBounds) Cut(s TaskStatus) TaskStatus {
	s.Message, s.Reason = CutText(s.Message, b.Text), Reason(CutText(string(s.Reason), b.Text))
	s.Labels = CutLabels(s.Labels, b.Labels, b.LabelBytes)
	if len(s.Networks) > b.Labels || networkBytes(s.Networks) > b.Text {
		s.Networks = nil
	}
	if s.Limitation.Len() > b.Labels || limitBytes(s.Limitation) > b.Text {
		s.Limitation = resource.Quantities{}
	}
	return s
}

// networkBytes counts at least 16 bytes for an address, so that empty ones are not free.
func networkBytes(list []NetworkInfo) (n int) {
	for _, x := range list {
		n += len(x.Name)
		for _, ip := range x.IPs {
			n += max(16, len(ip))
		}
	}
	return n
}

func limitBytes(q resource.Quantities) (n int) {
	for name := range q.All() {
		n += len(name)
	}
	return n
}

// CutLabels returns at most the given number of labels, with keys and values shortened to the given bytes. If nothing is too long,
// it returns labels itself, else a copy.
func CutLabels(labels []resource.Label, most, bytes int) []resource.Label {
	if len(labels) <= most && longestLabel(labels) <= bytes {
		return labels
	}
	out := slices.Clone(labels[:min(len(labels), most)])
	for i, l := range out {
		out[i].Key = CutText(l.Key, bytes)
		if l.Value != nil {
			v := CutText(*l.Value, bytes)
			out[i].Value = &v
		}
	}
	return out
}

// CutText returns the longest prefix of text that has at most bound bytes and does not end within a character.
func CutText(text string, bound int) string {
	if len(text) <= bound {
		return text
	}
	end := bound
	for end > max(0, bound-utf8.UTFMax) && !utf8.RuneStart(text[end]) {
		end--
	}
	return strings.Clone(text[:end]) // releases the memory of the rest
}

func longestLabel(labels []resource.Label) int {
	n := 0
	for _, l := range labels {
		n = max(n, len(l.Key))
		if l.Value != nil {
			n = max(n, len(*l.Value))
		}
	}
	return n
}
