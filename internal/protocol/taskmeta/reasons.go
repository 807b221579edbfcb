package taskmeta

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// These labels mark the frameworks that our commands start. Their users know only runs.
const (
	RunLabel       = "proffer/run" // its value is the name of the run
	SubmittedLabel = "proffer/submitted"
	TimeLimitLabel = "proffer/time-limit" // of each command of a proffer run, in nanoseconds
)

// TimeLimitOf returns the value of TimeLimitLabel, or 0.
func TimeLimitOf(f msg.FrameworkInfo) (limit time.Duration) {
	for _, l := range f.Labels {
		if l.Key == TimeLimitLabel && l.Value != nil {
			if n, err := strconv.ParseInt(*l.Value, 10, 64); err == nil { // else some other program has set it
				limit = time.Duration(n)
			}
		}
	}
	return max(limit, 0)
}

// NameForUsers returns the words for a framework in a sentence for other users. It never returns an id.
func NameForUsers(f msg.FrameworkInfo) string {
	user := cmp.Or(f.Principal, f.User)
	for _, l := range f.Labels {
		if l.Key == RunLabel && l.Value != nil {
			return fmt.Sprintf("the run %q of user %q", *l.Value, user)
		}
	}
	switch {
	case f.Name != "" && !HasLabel(f.Labels, SubmittedLabel):
		return fmt.Sprintf("framework %q", f.Name)
	case user != "":
		return fmt.Sprintf("user %q", user)
	}
	return "another scheduler"
}

// quotedText matches each text that %q has written, so that no match begins inside one.
var quotedText = regexp.MustCompile(`(framework |agent )?"([^"\\]|\\.)*"`)

// ReasonForUsers replaces the ids in the allocator's reason about one framework and one agent. other describes the other frameworks; it
// returns the zero value for one that the reader may not see.
func ReasonForUsers(reason string, own offer.FrameworkID, agent offer.AgentID, other func(offer.FrameworkID) msg.FrameworkInfo) string {
	return quotedText.ReplaceAllStringFunc(reason, func(match string) string {
		kind, quoted, _ := strings.Cut(match, " ")
		id, _ := strconv.Unquote(quoted)
		switch {
		case kind == "agent" && id == string(agent):
			return "this agent"
		case kind == "framework" && id == string(own):
			return "its scheduler"
		case kind == "framework":
			return NameForUsers(other(offer.FrameworkID(id)))
		}
		return match
	})
}
