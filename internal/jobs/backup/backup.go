// Package backup copies all that masters store into one file, and back. The stores are the registry and the submitted runs. Their records
// are copied as they are, so a backup does not depend on the kind of store.
package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/role"
)

// Backup has the keys and values of both stores.
type Backup struct {
	Made           time.Time
	Registry, Runs map[string][]byte
}

// ReadDir reads the stores in the directory of a master, which may be running. It leaves Made zero.
func ReadDir(ctx context.Context, dir string) (b Backup, err error) {
	// The runs come first, so that the registry knows every agent that they name.
	if b.Runs, err = filestore.Read(ctx, runs.Dir(dir), runs.StoreOptions()...); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Backup{}, err
	}
	b.Registry, err = filestore.Read(ctx, dir)
	return b, err
}

// Summary counts what a backup holds.
type Summary struct {
	Agents int // also unreachable ones
	Roles  int // with a weight or quota
	Runs   int
}

// String returns the counts in words.
func (s Summary) String() string {
	return fmt.Sprintf("%s, %s with weights or quota, %s", count(s.Agents, "agent"), count(s.Roles, "role"), count(s.Runs, "run"))
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

// Check returns what b holds, or an error if a master of this release could not lead with it.
func (b Backup) Check() (Summary, error) {
	if _, unfinished := b.Registry[keyUnfinished]; unfinished {
		return Summary{}, ErrUnfinished
	}
	var c registry.Contents
	for _, key := range slices.Sorted(maps.Keys(b.Registry)) {
		if err := c.Add(registry.Op{Key: key, Value: b.Registry[key]}); err != nil {
			return Summary{}, fmt.Errorf("%w; use the release of proffer that wrote it", err)
		}
	}
	roles := map[role.Name]bool{}
	for _, w := range c.Weights {
		roles[w.Role] = true
	}
	for _, q := range c.Quota {
		roles[q.Role] = true
	}
	return Summary{len(c.Agents) + len(c.Unreachable), len(roles), runs.CountStored(b.Runs)}, c.Check()
}
