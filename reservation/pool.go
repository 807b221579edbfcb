package reservation

import (
	"fmt"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A Pool tracks the resources of accepted offers while a framework's operations and task launches are applied to them. Each step sees what
// the earlier steps have left, so one answer can reserve disk, create a volume and launch a task on it. An invalid step returns an error
// and changes nothing. A Pool is not safe for concurrent use.
type Pool struct {
	c         Context
	tag       bool               // entries carry allocation roles
	remaining resource.Resources // for later steps
	resized   resource.Resources // made by a Resize: out of reach of later steps
	used      resource.Resources // by launches, each copy of a shared volume counted
	extra     resource.Resources // copies of shared volumes that launches made
	shared    resource.Resources // the shared volumes of the accept; they never run out
}

// NewPool returns a pool of the offered resources in total, for the framework that c describes. Either all entries of total have the
// offers' allocation role, or none has one. The same then holds for all resources that the Pool returns.
func NewPool(total resource.Resources, c Context) *Pool {
	return &Pool{c: c, tag: tagged(total), remaining: total, shared: total.Shared()}
}

// Remaining returns the resources that are still available to later operations and launches.
func (p *Pool) Remaining() resource.Resources { return p.remaining }

// Used returns the resources of all launches. A shared volume counts once for each launch.
func (p *Pool) Used() resource.Resources { return p.used }

// Total returns all resources of the pool, used or not, as the operations have changed them. It leaves out the [Extra] copies.
func (p *Pool) Total() resource.Resources {
	return p.remaining.Add(p.resized).Add(p.used).SubSaturating(p.extra)
}

// Apply validates op, and applies it to the remaining resources. Later steps cannot use the result of a [Resize], which appears only in
// [Pool.Total].
func (p *Pool) Apply(op Op) error {
	c := p.context()
	ready, err := prepare(p.remaining, op, c, p.tag)
	if err != nil {
		return fmt.Errorf("%s: %w", Name(op), err)
	}
	after, err := Convert(p.remaining, ready)
	if err != nil {
		return err
	}
	switch ready := ready.(type) {
	case Resize:
		return p.setAside(ready)
	case Create:
		p.shared = p.shared.Add(ready.Volumes.Shared())
	case Destroy:
		gone := volumeIDs(ready.Volumes)
		p.c.Volumes = without(p.c.Volumes, gone)
		p.shared = without(p.shared, gone)
	}
	p.remaining = after
	return nil
}

// setAside removes the resources that op consumes, and keeps its result where later steps cannot use it.
func (p *Pool) setAside(op Resize) error {
	steps, err := resizeSteps(op)
	if err != nil {
		return err
	}
	for _, s := range steps {
		p.remaining = p.remaining.SubSaturating(s.consumed)
		p.resized = p.resized.Add(s.converted)
	}
	return nil
}

// context returns the pool's context after the steps so far. Volumes that were resized or launched with still exist, and the latter are
// in use.
func (p *Pool) context() Context {
	c := p.c
	c.Volumes = c.Volumes.Add(p.resized.PersistentVolumes()).Add(p.used.PersistentVolumes())
	if inUse := volumeIDs(p.used); len(inUse) > 0 {
		before := p.c.InUse
		c.InUse = func(owner role.Name, id string) bool {
			return inUse[volumeKey{owner, id}] || before != nil && before(owner, id)
		}
	}
	return c
}

// take moves needed from the remaining to the used resources. If too few copies of a shared volume remain, it makes more.
func (p *Pool) take(needed resource.Resources) {
	shared := needed.Shared()
	p.extra = p.extra.Add(Extra(shared, p.remaining.Shared()))
	p.remaining = p.remaining.SubSaturating(needed)
	p.used = p.used.Add(needed)
}

// without returns r without the volumes in gone.
func without(r resource.Resources, gone map[volumeKey]bool) resource.Resources {
	return r.Filter(func(e resource.Resource) bool { return !e.IsPersistentVolume() || !gone[keyOf(e)] })
}
