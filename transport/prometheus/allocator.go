package prometheus

import (
	"io"
	"strings"

	"github.com/proffer-go/proffer/offer"
)

// WriteAllocator writes the metrics of an allocator (offer.Allocator.Measure), for programs without a master. All names begin with
// proffer_allocator_. Metrics of a role begin with proffer_allocator_role_, and metrics of a framework in a role begin with
// proffer_allocator_framework_.
func WriteAllocator(w io.Writer, a *offer.Allocator) {
	write(w, func(f figures) { a.Measure(f) })
}

// inUnits renames metrics whose names lack a unit, or mean something else in Prometheus.
var inUnits = map[string]string{
	"resources/total": "resources/capacity", "hold/until": "hold/until_timestamp_seconds",
	"last_offer": "last_offer_timestamp_seconds", "longest_wait_since": "longest_wait_since_timestamp_seconds",
}

// Figure implements offer.Meter.
func (f figures) Figure(x offer.Figure) {
	name := x.Name
	if better := inUnits[name]; better != "" {
		name = better
	}
	name = strings.ReplaceAll(name, "/", "_")
	switch {
	case x.Name == "longest_wait_since": // a metric of the whole cluster, although it names a framework
	case x.Framework != "":
		name = "framework_" + name
	case x.Role != "":
		name = "role_" + name
	}
	name = "allocator_" + name
	labels := []label{{"framework", string(x.Framework)}, {"role", string(x.Role)}}
	switch {
	case x.Gate != 0:
		_, gate, _ := strings.Cut(offer.Figure{Name: "why_not", Gate: x.Gate}.Key(), "/")
		f.counter(name, x.Value, append(labels, label{"gate", gate})...)
	case x.Counter:
		f.counter(name, x.Value, labels...)
	case x.Resource != "" && x.Name != "resources/held_back_agents":
		f.amount(name, x.Resource, x.Value, labels...)
	default:
		f.gauge(name, x.Value, append(labels, label{"resource", x.Resource})...)
	}
}
