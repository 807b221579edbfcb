package reservation

import (
	"fmt"
	"maps"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Extra returns the copies of shared volumes that consumed has beyond those in remaining. An offer has one copy of a shared volume, but
// each task that uses the volume holds its own. Add the extra copies to the framework's allocation, never to the agent's total. Other
// resources are ignored.
func Extra(consumed, remaining resource.Resources) resource.Resources {
	return consumed.Shared().SubSaturating(remaining.Shared())
}

// once returns r with one copy of every shared entry.
func once(r resource.Resources) resource.Resources {
	twice := false
	for e := range r.Items() {
		twice = twice || e.Count() > 1
	}
	if !twice {
		return r
	}
	var entries []resource.Resource
	for e := range r.All() {
		entries = append(entries, e)
	}
	single, err := collect(entries...)
	if err != nil {
		return r // cannot be: r holds these very entries
	}
	return single
}

// A UseTracker counts the references to the persistent volumes of one agent, so that a volume in use is not destroyed or resized. A volume
// is identified by the role that owns it and its id. A user U can be any comparable value, such as a framework or task id, and may use a
// volume several times. The zero value is ready to use.
//
// A UseTracker is not safe for concurrent use. Its memory is proportional to the number of current uses.
type UseTracker[U comparable] struct {
	total map[volumeKey]int
	uses  map[use[U]]int
}

type use[U comparable] struct {
	volume volumeKey
	user   U
}

// Acquire counts one more use of vol by user. If vol is not a persistent volume, it returns ErrNotVolume.
func (t *UseTracker[U]) Acquire(vol resource.Resource, user U) error {
	if !vol.IsPersistentVolume() {
		return fmt.Errorf("acquire: %w: %s", ErrNotVolume, cite(vol))
	}
	if t.total == nil {
		t.total, t.uses = map[volumeKey]int{}, map[use[U]]int{}
	}
	key := keyOf(vol)
	t.total[key]++
	t.uses[use[U]{key, user}]++
	return nil
}

// Release undoes one [UseTracker.Acquire] of vol by user. It returns ErrNotVolume if vol is not a persistent volume, and ErrNotInUse if
// user does not use it.
func (t *UseTracker[U]) Release(vol resource.Resource, user U) error {
	if !vol.IsPersistentVolume() {
		return fmt.Errorf("release: %w: %s", ErrNotVolume, cite(vol))
	}
	key := keyOf(vol)
	u := use[U]{key, user}
	if t.uses[u] == 0 {
		return fmt.Errorf("release: %w by that user: %s", ErrNotInUse, cite(vol))
	}
	decrease(t.uses, u)
	decrease(t.total, key)
	return nil
}

func decrease[K comparable](m map[K]int, k K) {
	if m[k]--; m[k] == 0 {
		delete(m, k)
	}
}

// InUse reports whether the volume id of role owner has a user. Use it as Context.InUse.
func (t *UseTracker[U]) InUse(owner role.Name, id string) bool { return t.Count(owner, id) > 0 }

// Count returns the number of uses of the volume, by all users.
func (t *UseTracker[U]) Count(owner role.Name, id string) int { return t.total[volumeKey{owner, id}] }

// Len returns the number of volumes in use.
func (t *UseTracker[U]) Len() int { return len(t.total) }

// Clone returns an independent copy.
func (t *UseTracker[U]) Clone() *UseTracker[U] {
	return &UseTracker[U]{total: maps.Clone(t.total), uses: maps.Clone(t.uses)}
}
