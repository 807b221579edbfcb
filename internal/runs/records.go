package runs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/strictjson"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/role"
)

// The stored keys. ID is the number of a run, and N counts from 0. Every later release must read them: testdata has a sample.
//
//	fate/ID/N   a fate that commands of the run have or had. Fate 0 is not stored: it is that of a command that was never launched
//	list/ID/N   a part of the text of listOf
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
}

// Place is an agent, with the address that it had at a launch.
type Place struct {
	Agent offer.AgentID `json:"agent,omitempty"`
	Host  string        `json:"host,omitempty"`
	IP    string        `json:"ip,omitempty"`
	Port  int           `json:"port,omitempty"`
	TLS   bool          `json:"tls,omitempty"`
}

// readRuns returns the stored runs in the order of their submission, and the keys that an interrupted write has left behind. It refuses
// fields that it does not know: a newer release has written them.
func readRuns(data map[string][]byte) (all []*run, next int, orphans []string, err error) {
	next = 1
	for key, value := range data {
		kind, rest, _ := strings.Cut(key, "/")
		text, _, _ := strings.Cut(rest, "/")
		id, noID := strconv.Atoi(text)
		switch {
		case key == keyNext:
			err = strictjson.Unmarshal(value, &next)
		case noID == nil && key == headerKey(id):
			var r *run
			r, err = readRun(id, data)
			all = append(all, r)
		case noID != nil || kind != "fate" && kind != "list" && kind != "state":
			err = errors.New("unknown key")
		case data[headerKey(id)] == nil:
			orphans = append(orphans, key)
		}
		if err != nil {
			return nil, 0, nil, fmt.Errorf("%w: %q: %w. Nothing was changed. Use the release that has written it, or restore a backup", registry.ErrCorrupt, key, err)
		}
	}
	slices.SortFunc(all, func(a, b *run) int { return cmp.Compare(a.id, b.id) })
	if len(all) > 0 {
		next = max(next, all[len(all)-1].id+1)
	}
	return all, next, orphans, nil
}

func readRun(id int, data map[string][]byte) (*run, error) {
	var h header
	if err := strictjson.Unmarshal(data[headerKey(id)], &h); err != nil {
		return nil, err
	}
	var list strings.Builder
	for n := 0; n*partSize < h.ListBytes; n++ {
		list.Write(data[partKey("list", id, n)])
	}
	if list.Len() != h.ListBytes {
		return nil, errors.New("a part of its list is missing")
	}
	if err := h.Spec.complete(list.String()); err != nil {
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
		r.fates = append(r.fates, f)
	}
	var numbers []int32
	for first := 0; first < len(r.commands); first += chunkSize {
		text := data[partKey("state", id, first/chunkSize)]
		if text == nil {
			continue
		}
		if err := json.Unmarshal(text, &numbers); err != nil {
			return nil, err
		}
		if len(numbers) != len(r.chunk(first/chunkSize)) || slices.Min(numbers) < 0 || int(slices.Max(numbers)) >= len(r.fates) {
			return nil, errors.New("the states of its commands do not fit it")
		}
		for i, n := range numbers {
			r.move(first+i, n)
		}
	}
	return r, nil
}

// journal collects changes, and the actions that must wait until these are stored.
type journal struct {
	changes map[string]func() []byte // the value is made when the write begins; nil: the key is deleted
	actions []func()
	writing bool
	wake    func()
}

func (j *journal) put(key string, value func() []byte) {
	j.changes[key] = value
	j.wake()
}

// after calls f when all changes so far are stored. The order of the actions stays.
func (j *journal) after(f func()) {
	if j.writing || len(j.changes) > 0 {
		j.actions = append(j.actions, f)
		return
	}
	f()
}

// take returns the commits for all changes, and the actions that wait for them.
func (j *journal) take() (commits [][]registry.Op, actions []func()) {
	removesRun := func(key string) bool { return j.changes[key] == nil && strings.HasPrefix(key, "run/") }
	keys := slices.Sorted(maps.Keys(j.changes))
	first := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !removesRun(key) })
	size := 0
	for _, key := range append(first, slices.DeleteFunc(keys, removesRun)...) {
		op := registry.Op{Key: key, Delete: j.changes[key] == nil}
		if !op.Delete {
			op.Value = j.changes[key]()
		}
		if size += len(key) + len(op.Value); commits == nil || size > registry.MaxCommit || len(commits[len(commits)-1]) == registry.MaxOps {
			commits, size = append(commits, nil), len(key)+len(op.Value)
		}
		commits[len(commits)-1] = append(commits[len(commits)-1], op)
	}
	actions, j.actions, j.changes = j.actions, nil, map[string]func() []byte{}
	return commits, actions
}
