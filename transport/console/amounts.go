package console

import (
	"fmt"
	"maps"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// amounts maps names to scalars, in thousandths. In JSON they are plain numbers.
type amounts map[string]resource.Scalar

// use has the resources of an agent or a framework: all of them, and the reserved ones.
type use struct {
	all, reserved amounts
	copies        map[sharedVolume]int
}

type sharedVolume struct {
	agent offer.AgentID // equal volumes on two agents are not the same
	owner role.Name
	id    string
	size  resource.Scalar
}

func newUse() *use { return &use{all: amounts{}, reserved: amounts{}} }

// add adds resources of an agent (n = 1), or removes them (n = -1). All copies of a shared volume count as one.
func (u *use) add(agent offer.AgentID, r resource.Resources, n resource.Scalar) {
	for x := range r.Items() {
		if x.Kind() != resource.KindScalar {
			continue
		}
		if x.IsShared() && !u.countCopies(agent, x, int(n)) {
			continue
		}

		q := x.Quantity() * n
		u.all.add(x.Name(), q)
		if x.IsReserved() {
			u.reserved.add(x.Name(), q)
		}
	}
}

// countCopies reports whether the first copy of a shared volume has come, or the last one has gone.
func (u *use) countCopies(agent offer.AgentID, x resource.Item, sign int) bool {
	if u.copies == nil {
		u.copies = map[sharedVolume]int{}
	}

	volume := sharedVolume{agent, x.Owner(), x.VolumeID(), x.Quantity()}
	before := u.copies[volume]
	after := before + sign*x.Count()

	if after > 0 {
		u.copies[volume] = after
	} else {
		delete(u.copies, volume)
	}
	return (before > 0) != (after > 0)
}

func (a amounts) add(name string, q resource.Scalar) {
	if a[name] += q; a[name] == 0 {
		delete(a, name)
	}
}

func (a amounts) plus(b amounts) {
	for name, q := range b {
		a.add(name, q)
	}
}

func amountsOf(r resource.Resources) amounts { return maps.Collect(r.ScalarQuantities().All()) }

func (a amounts) quantities() resource.Quantities {
	var all []resource.Quantity
	for name, amount := range a { // any order: it is a sum
		all = append(all, resource.Quantity{Name: name, Amount: amount})
	}
	return resource.SumQuantities(all...)
}

// numbers returns the amounts for JSON.
func (a amounts) numbers() map[string]float64 {
	out := make(map[string]float64, len(a))
	for name, q := range a {
		out[name] = q.Float()
	}
	return out
}

func quantities(q resource.Quantities) map[string]float64 {
	out := map[string]float64{}
	for name, n := range q.All() {
		out[name] = n.Float()
	}
	return out
}

// maxSetText limits the bytes of a set or a list of ranges on the page.
const maxSetText = 200

// setsOf returns the ranges and sets of r as texts, such as "ports [80-90]".
func setsOf(r resource.Resources) (texts []string) {
	for x := range r.Items() {
		var text string
		switch x.Kind() {
		case resource.KindRanges:
			text = fmt.Sprint(x.Name(), " ", x.Resource().Ranges)
		case resource.KindSet:
			text = fmt.Sprint(x.Name(), " ", x.Resource().Set)
		default:
			continue
		}
		if len(text) > maxSetText {
			text = strings.ToValidUTF8(text[:maxSetText], "") + "…"
		}
		texts = append(texts, text)
	}
	return texts
}

func limits(l resource.Limits) map[string]float64 {
	out := map[string]float64{}
	for name, n := range l.All() {
		out[name] = n.Float()
	}
	return out
}
