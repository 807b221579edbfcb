package runs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/role"
)

// The stored keys. ID is the number of a run, and N counts from 0. Every later release must read them: testdata has a sample.
//
//	fate/ID/N   a fate that commands of the run have or had. Fate 0 is not stored: it is that of a command that was never launched
//	list/ID/N   a part of the text of listOf
//	member/ID/N like state/ID/N, for the members of all commands, if the run has Nodes
//	next        the number of the next run
//	run/ID      a header. A run exists if this key does
//	state/ID/N  the numbers of the fates of chunkSize commands, as a JSON list. A missing key stands for zeros
//
// A record only refers to keys that are sorted before it. So a write that needs several commits may stop after any of them.
const (
	keyNext   = "next"
	chunkSize = 256
	partSize  = 4 << 20
)

func headerKey(id int) string               { return "run/" + strconv.Itoa(id) }
func partKey(kind string, id, n int) string { return fmt.Sprintf("%s/%d/%d", kind, id, n) }

// owner has the rights of a run.
type owner struct {
	Principal string    `json:"principal"` // "": the master has no credentials
	User      string    `json:"user"`
	Role      role.Name `json:"role"`
	// Preemptible runs need another framework than regular ones.
	Preemptible bool `json:"preemptible,omitempty"`
}

// header describes a run.
type header struct {
	Owner     owner             `json:"owner"`
	Key       string            `json:"key"` // from the client, so that a repeated request finds the run
	Framework offer.FrameworkID `json:"framework"`
	Spec      spec              `json:"spec"`
	ListBytes int               `json:"list_bytes,omitempty"`
	Submitted time.Time         `json:"submitted"`
	Killed    string            `json:"killed,omitempty"` // who has killed it, as a sentence
	EndedAt   time.Time         `json:"ended,omitzero"`

	// An older master cannot read the fields from here on, so they are left out if they are not used.
	RetryOf int `json:"retry_of,omitempty"`
	Options
	dependencies
}

// State is the state of a command, or of a run.
type State string

// The states of commands. A run is never Launched, and only a run can be Killed.
const (
	Waiting   State = "waiting"
	Launched  State = "launched" // its agent has not confirmed it yet
	Running   State = "running"
	Succeeded State = "succeeded"
	Failed    State = "failed"
	Killed    State = "killed"
)

// Ended reports whether a state is final.
func (s State) Ended() bool { return s == Succeeded || s == Failed || s == Killed }

// Fate is what is known of a command. Most commands of a run share a few fates, so a run stores each only once.
type Fate struct {
	State  State  `json:"state"`
	Tries  int    `json:"tries,omitempty"`
	Suffix string `json:"suffix,omitempty"` // of the task's id, after runner.Spec.TaskPrefix
	Killed bool   `json:"killed,omitempty"` // a user has asked for its end

	Place // zero: it waits, or was killed while it waited

	Status   int    `json:"status,omitempty"` // the exit status of a failure
	Text     string `json:"text,omitempty"`   // and its cause
	NoStdout bool   `json:"no_stdout,omitempty"`
	NoStderr bool   `json:"no_stderr,omitempty"`

	// An older master cannot read these fields, so they are left out if they are not used.
	Ports     string   `json:"ports,omitempty"` // the first ones of a launched command, with commas
	Attempts  Attempts `json:"attempts,omitzero"`
	Final     bool     `json:"final,omitempty"`     // with Options.Retries: it has reached its limit of time or memory
	Preempted bool     `json:"preempted,omitempty"` // its last task was
}

// Place is an agent, with the address that it had at a launch.
type Place struct {
	Agent offer.AgentID `json:"agent,omitempty"`
	Host  string        `json:"host,omitempty"`
	IP    string        `json:"ip,omitempty"`
	Port  int           `json:"port,omitempty"`
	TLS   bool          `json:"tls,omitempty"`
}

// content is what a store has.
type content struct {
	runs          []*run // in the order of their submission
	setAside      map[int]unreadable
	setAsideBytes int
	next          int
	orphans       []string // keys that an interrupted write has left behind
	unknown       []string // keys of a newer release that belong to no run
}

// readContent reads a store. It sets a run aside if it has a field or a key that this release does not know.
func readContent(data map[string][]byte) (content, error) {
	c := content{setAside: map[int]unreadable{}, next: 1}
	if text, has := data[keyNext]; has {
		if err := strictjson.Unmarshal(text, &c.next); err != nil {
			return c, fmt.Errorf("%w: %q: %w. Nothing was changed. Use the release that has written it, or restore a backup", registry.ErrCorrupt, keyNext, err)
		}
	}
	sizes := map[int]int{}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		kind, rest, _ := strings.Cut(key, "/")
		text, _, _ := strings.Cut(rest, "/")
		id, noID := strconv.Atoi(text)
		head, exists := data[headerKey(id)]
		sizes[id] += len(data[key])
		switch isPart := kind == "fate" || kind == "list" || kind == "member" || kind == "state"; {
		case key == keyNext, strings.HasPrefix(key, accounting.Prefix):
		case noID != nil || !exists && !isPart:
			c.unknown = append(c.unknown, key)
		case !exists:
			c.orphans = append(c.orphans, key)
		case key == headerKey(id):
			c.next = max(c.next, id+1)
			if r, err := readRun(id, data); err != nil {
				c.setAside[id] = newUnreadable(head, err)
			} else {
				c.runs = append(c.runs, r)
			}
		case !isPart:
			c.setAside[id] = newUnreadable(head, fmt.Errorf("unknown key %q", key))
		}
	}
	for id := range c.setAside { // the order does not matter
		c.setAsideBytes += sizes[id]
	}
	c.runs = slices.DeleteFunc(c.runs, func(r *run) bool { return c.setAside[r.id].cause != nil })
	slices.SortFunc(c.runs, func(a, b *run) int { return cmp.Compare(a.id, b.id) })
	return c, nil
}

// readList joins the parts of the list of a run.
func readList(id, size int, data map[string][]byte) (string, error) {
	var parts [][]byte
	for n := 0; data[partKey("list", id, n)] != nil && n*partSize < size; n++ {
		parts = append(parts, data[partKey("list", id, n)])
	}
	if list := bytes.Join(parts, nil); len(list) == size {
		return string(list), nil
	}
	return "", errors.New("a part of its list is missing")
}

func readRun(id int, data map[string][]byte) (*run, error) {
	var h header
	if err := strictjson.Unmarshal(data[headerKey(id)], &h); err != nil {
		return nil, err
	}
	list, err := readList(id, h.ListBytes, data)
	if err = cmp.Or(err, h.Spec.complete(list), h.Spec.CheckNodes(), h.dependencies.check(id)); err != nil {
		return nil, err
	}
	r := newRun(id, h)
	for text := data[partKey("fate", id, 1)]; text != nil; text = data[partKey("fate", id, len(r.fates))] {
		var f Fate
		if err := strictjson.Unmarshal(text, &f); err != nil {
			return nil, err
		}
		if !slices.Contains([]State{Waiting, Launched, Running, Succeeded, Failed}, f.State) {
			return nil, fmt.Errorf("unknown state %q", f.State)
		}
		r.fates, r.bytes = append(r.fates, f), r.bytes+len(text)
	}
	states := make([]int32, len(r.commands))
	if err := cmp.Or(r.readChunks("state", states, data), r.readChunks("member", r.members, data)); err != nil {
		return nil, err
	}
	for position, n := range states {
		r.move(position, n)
		if slices.ContainsFunc(r.membersOf(position), func(n int32) bool { return r.fates[n].Agent == "" }) {
			return nil, errors.New("a member of a launched command has no agent")
		}
	}
	if r.ended() {
		r.dropItems()
	}
	return r, nil
}

func chunk(numbers []int32, n int) []int32 {
	return numbers[n*chunkSize : min((n+1)*chunkSize, len(numbers))]
}

// readChunks reads the numbers of fates that storeChunk has stored.
func (r *run) readChunks(kind string, into []int32, data map[string][]byte) error {
	var numbers []int32
	for n := 0; n*chunkSize < len(into); n++ {
		text := data[partKey(kind, r.id, n)]
		if text == nil {
			continue
		}
		if err := json.Unmarshal(text, &numbers); err != nil {
			return err
		}
		if len(numbers) != len(chunk(into, n)) || slices.Min(numbers) < 0 || int(slices.Max(numbers)) >= len(r.fates) {
			return errors.New("the states of its commands do not fit it")
		}
		copy(chunk(into, n), numbers)
	}
	return nil
}
