package batch

import (
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer/internal/take"
	"github.com/proffer-go/proffer/resource"
)

// The queue sees a certain port as a resource of its own, like a volume.
const portPrefix = "port "

// Port returns a need for exactly this port. Add it to the Needs of a job. It counts as one of the job's ports, if Needs has an amount of
// them.
func Port(n uint16) resource.Resources {
	need, _ := scalars(resource.SumQuantities(resource.Quantity{Name: portPrefix + strconv.Itoa(int(n)), Amount: resource.Whole(1)})) // it is valid
	return need
}

// portOf returns the port that the name of a need stands for.
func portOf(name string) (n uint64, isPort bool) {
	text, isPort := strings.CutPrefix(name, portPrefix)
	if !isPort {
		return 0, false
	}
	n, err := strconv.ParseUint(text, 10, 16)
	return n, err == nil
}

// certainPorts returns the amounts of size that Port has added.
func certainPorts(size resource.Quantities) resource.Quantities {
	return size.Filter(func(name string, _ resource.Scalar) bool { _, is := portOf(name); return is })
}

// withPortCount returns needs with an amount of ports that covers the certain ones.
func withPortCount(needs resource.Resources) resource.Resources {
	missing := resource.Whole(1)*resource.Scalar(certainPorts(needs.Quantities()).Len()) - needs.Quantity("ports")
	if missing <= 0 {
		return needs
	}
	more, _ := scalars(resource.SumQuantities(resource.Quantity{Name: "ports", Amount: missing})) // it is valid
	return needs.Add(more)
}

func onlyPort(n uint64) resource.Ranges {
	port, _ := resource.NewRanges(resource.Range{Begin: n, End: n}) // it is valid
	return port
}

// pickPort returns one port of offered, with its reservation.
func pickPort(offered resource.Resources, n uint64) (resource.Resources, bool) {
	port := onlyPort(n)
	for e := range offered.Items() {
		if e.Name() != "ports" || e.Kind() != resource.KindRanges {
			continue
		}
		if one := e.Resource().Clone(); take.Plain(one) && one.Ranges.Contains(port) {
			one.Ranges = port
			got, err := resource.New(one)
			return got, err == nil
		}
	}
	return resource.Resources{}, false
}

// offeredPorts returns the certain ports that jobs of the line need, and that g has free.
func (g *agent) offeredPorts() resource.Quantities {
	if len(g.line.ports) == 0 {
		return resource.Quantities{}
	}
	var found []resource.Quantity
	free, _ := g.free.Filter(take.Plain).Ranges("ports")
	for _, name := range g.line.ports {
		if n, _ := portOf(name); free.Contains(onlyPort(n)) {
			found = append(found, resource.Quantity{Name: name, Amount: resource.Whole(1)})
		}
	}
	return resource.SumQuantities(found...)
}
