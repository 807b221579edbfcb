package odd_test

import (
	"math"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

var (
	resourceNames = []string{"cpus", "mem", "disk", "gpus", "ports", "licences", "custom"}

	// usualAmounts has the usual needs of a task.
	usualAmounts = map[string][]int64{
		"cpus": {1, 1, 2, 4}, "mem": {64, 128, 512}, "disk": {50, 100}, "gpus": {1, 2}, "ports": {1, 2}, "licences": {1}, "custom": {1, 3},
	}
	usualKinds = map[string]resource.Kind{"ports": resource.KindRanges, "licences": resource.KindSet}

	// oddAmounts are in thousandths. The large ones overflow in products with counts, or with each other.
	oddAmounts = []resource.Scalar{0, 1, 1, 400, 999, 1001, huge, 1 << 37, 1<<37 + 1, 1 << 44, 1 << 51, resource.MaxScalar}
	oddRanges  = []resource.Range{{}, {End: math.MaxUint16}, {End: 1 << 41}, {Begin: math.MaxUint64, End: math.MaxUint64}}
)

const huge resource.Scalar = 1 << 31

func (d *dice) resourceName() string { return pick(d, d.favourite, pick(d, resourceNames...)) }

// amount returns what so many tasks need of a resource.
func (d *dice) amount(name string, tasks int) resource.Scalar {
	usual := resource.Whole(int64(tasks) * pick(d, usualAmounts[name]...))
	return usually(d, usual, oddAmounts...)
}

// amounts returns what up to so many tasks need. It may have neither cpus nor mem.
func (d *dice) amounts(tasks int) (list []resource.Quantity) {
	names := pick(d, []string{"cpus", "mem"}, []string{"cpus", "mem"}, []string{"cpus"}, nil, nil)
	for len(names) == 0 || d.oneIn(4) {
		names = append(names, d.resourceName())
	}

	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		list = append(list, resource.Quantity{Name: name, Amount: d.amount(name, 1+d.IntN(tasks))})
	}
	return list
}

// unit returns the size of a task.
func (d *dice) unit() resource.Quantities { return resource.SumQuantities(d.amounts(1)...) }

// needs is like unit, for a job.
func (d *dice) needs() resource.Resources {
	return resource.MustParse(strings.Trim(d.unit().String(), "{}"), resource.ForeignNames()) // the option allows ports:2 and gpus:0.4
}

// quota returns the quota of a role. The roles above it get the same guarantees, because they must cover those of their sub-roles.
func (d *dice) quota() []quota.Config {
	c := quota.Config{Role: d.role()}
	if !d.oneIn(3) {
		c.Guarantees = resource.SumQuantities(d.quotaAmounts(3)...)
	}
	if d.oneIn(2) {
		c.Limits = d.limitsAbove(c.Guarantees)
	}

	list := []quota.Config{c}
	for name := string(c.Role); strings.Contains(name, "/") && !c.Guarantees.IsEmpty(); {
		name = name[:strings.LastIndex(name, "/")]
		list = append(list, quota.Config{Role: role.Name(name), Guarantees: c.Guarantees})
	}
	return list
}

// quotaAmounts is like amounts, without ports, which can have no quota.
func (d *dice) quotaAmounts(tasks int) []resource.Quantity {
	return slices.DeleteFunc(d.amounts(tasks), func(q resource.Quantity) bool { return q.Name == "ports" })
}

func (d *dice) limitsAbove(least resource.Quantities) resource.Limits {
	list := d.quotaAmounts(5)
	for i, limit := range list {
		list[i].Amount = max(limit.Amount, least.Get(limit.Name))
	}

	limits, _ := resource.NewLimits(list...) // the names differ
	return limits
}

// valid returns e as resources, or none if it is invalid.
func valid(e resource.Resource) resource.Resources {
	r, _ := resource.New(e)
	return r
}

// statedTotal returns the resources of an agent as its configuration states them.
func (d *dice) statedTotal() resource.Resources { return d.sumOf(d.statedEntry) }

// total is like statedTotal, but may also have dynamic reservations, volumes and revocable resources.
func (d *dice) total() resource.Resources { return d.sumOf(d.entry) }

func (d *dice) sumOf(entry func(name string) resource.Resource) (total resource.Resources) {
	names := usually(d, []string{"cpus", "mem"}, []string{"cpus", "mem"}, []string{"cpus"}, []string{"mem"}, nil)
	for range d.IntN(4) {
		names = append(names, d.resourceName())
	}

	for _, name := range names {
		total = total.Add(valid(entry(name)))
	}
	return total
}

func (d *dice) statedEntry(name string) resource.Resource {
	e := d.plainEntry(name)
	if d.oneIn(6) {
		e.Reservations = []resource.Reservation{{Type: resource.Static, Role: d.role().Top()}}
	}
	if name == "disk" && d.oneIn(4) {
		source := resource.DiskSource{Type: pick(d, resource.SourceMount, resource.SourcePath), Root: pick(d, "/m", "/n")}
		e.Disk = &resource.Disk{Source: &source}
	}
	return e
}

func (d *dice) entry(name string) resource.Resource {
	e := d.statedEntry(name)
	switch {
	case name == "disk" && !d.oneIn(3):
		return d.asVolume(reservedFor(e, d.role()))
	case d.oneIn(12):
		return reservedFor(e, d.role())
	}

	e.Revocable = d.oneIn(12)
	return e
}

func (d *dice) plainEntry(name string) resource.Resource {
	kind, isUsual := usualKinds[name]
	if !isUsual {
		kind = resource.KindScalar
	}
	if d.oneIn(4) {
		kind = usually(d, kind, resource.KindScalar, resource.KindRanges, resource.KindSet)
	}

	e := resource.Resource{Name: name, Kind: kind}
	switch kind {
	case resource.KindRanges:
		e.Ranges, _ = resource.NewRanges(usually(d, resource.Range{Begin: 80, End: 90}, oddRanges...))
	case resource.KindSet:
		e.Set, _ = resource.NewSet([]string{"p", "q", "r"}[d.IntN(3):]...)
	default:
		e.Scalar = d.amount(name, pick(d, 1, 2, 4, 4))
	}

	if d.hugeAgents || valid(e).Quantity(name) < huge {
		return e
	}
	return resource.Resource{Name: name, Kind: resource.KindScalar, Scalar: resource.Whole(8)}
}

// reservedFor returns e with a reservation for owner. That of a sub-role refines one of its top role.
func reservedFor(e resource.Resource, owner role.Name) resource.Resource {
	e.Reservations = []resource.Reservation{{Type: resource.Static, Role: owner.Top()}}
	if owner != owner.Top() {
		e.Reservations = append(e.Reservations, resource.Reservation{Type: resource.Dynamic, Role: owner})
	}
	return e
}

func (d *dice) volumeID() string { return pick(d, "v", "w") }

func (d *dice) asVolume(e resource.Resource) resource.Resource {
	disk := resource.Disk{
		Persistence: &resource.Persistence{ID: d.volumeID()},
		Volume:      &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite},
	}
	if e.Disk != nil {
		disk.Source = e.Disk.Source
	}

	e.Disk = &disk
	e.Shared = d.oneIn(4)
	return e
}

// operation returns a change of one entry of r, or nil if r is empty. It favours disk, because a volume takes two operations.
func (d *dice) operation(r resource.Resources, owner role.Name) reservation.Op {
	r = r.Unallocate()
	if disk := r.Filter(func(e resource.Resource) bool { return e.Name == "disk" }); !disk.IsEmpty() && !d.oneIn(3) {
		r = disk
	}
	if r.IsEmpty() {
		return nil
	}

	e := pick(d, entriesOf(r)...)
	switch {
	case len(e.Reservations) == 0:
		e.Reservations = []resource.Reservation{{Type: resource.Dynamic, Role: owner}}
		e.Scalar = min(e.Scalar, usually(d, e.Scalar, oddAmounts...))
		return reservation.Reserve{Resources: valid(e)}
	case e.Name != "disk":
		return reservation.Unreserve{Resources: valid(e)}
	case e.Disk == nil || e.Disk.Persistence == nil:
		return reservation.Create{Volumes: valid(d.asVolume(e))}
	case d.oneIn(3):
		return reservation.Destroy{Volumes: valid(e)}
	}
	return reservation.Resize{Volume: e, Shrink: d.amount("disk", 1) / 2}
}

func entriesOf(r resource.Resources) (list []resource.Resource) {
	for e := range r.All() {
		list = append(list, e)
	}
	return list
}

// partOf returns what a task uses of an offer. It never splits a gpu, because a master would refuse that task.
func (d *dice) partOf(offered resource.Resources, hinted resource.Quantities) resource.Resources {
	if part := d.anyPartOf(offered, hinted); hasWholeGPUs(part) {
		return part
	}
	return offered
}

func hasWholeGPUs(r resource.Resources) bool { return r.Quantity("gpus")%resource.Whole(1) == 0 }

// anyPartOf returns nothing, some entries, the size of a task, or all.
func (d *dice) anyPartOf(offered resource.Resources, hinted resource.Quantities) resource.Resources {
	switch n := d.IntN(8); {
	case n == 0:
		return resource.Resources{}
	case n == 1:
		return offered.Filter(func(resource.Resource) bool { return d.oneIn(2) })
	case n == 2:
		return offered.ShrinkTo(d.unit(), nil)
	case n < 6 && !hinted.IsEmpty():
		return offered.ShrinkTo(hinted, nil)
	}
	return offered
}

func (d *dice) attributes() resource.Attributes {
	attributes, _ := resource.ParseAttributes(pick(d, "rack:r0", "rack:r1", ""))
	return attributes
}
