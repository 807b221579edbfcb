package runs

import (
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/registry"
)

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
