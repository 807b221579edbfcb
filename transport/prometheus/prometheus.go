// Package prometheus writes the metrics of masters and allocators in the text format of Prometheus. mesosv1.Server serves a master's
// metrics at /metrics.
//
// All names begin with proffer_. Labels are role, framework (its id), name (the framework's), resource and gate. Resources are in whole
// units, such as cpus, but mem and disk are in bytes, and the names of their metrics end in _bytes. A role's metrics include the roles
// below it.
//
// Programs that want # TYPE lines call metrics.ExposeMetadata(true) of github.com/VictoriaMetrics/metrics.
package prometheus

import (
	"io"
	"strings"

	"github.com/VictoriaMetrics/metrics"

	"github.com/proffer-go/proffer/resource"
)

// ContentType is the HTTP content type of this package's output.
const ContentType = "text/plain; version=0.0.4; charset=utf-8"

// figures collects metrics, which are written in the order of their names.
type figures struct{ set *metrics.Set }

func write(w io.Writer, collect func(figures)) {
	f := figures{metrics.NewSet()}
	collect(f)
	f.set.WritePrometheus(w)
}

// label is a label with its value; one without a value is left out.
type label struct{ name, value string }

func (f figures) gauge(name string, value float64, labels ...label) {
	f.set.GetOrCreateGauge(series(name, labels), nil).Set(value)
}

// counter adds a metric that never decreases.
func (f figures) counter(name string, value float64, labels ...label) {
	f.set.GetOrCreateFloatCounter(series(name+"_total", labels)).Set(value)
}

// amount adds a metric for the amount of a resource.
func (f figures) amount(name, resource string, value float64, labels ...label) {
	if resource == "mem" || resource == "disk" {
		name, value = name+"_bytes", value*(1<<20)
	}
	f.gauge(name, value, append(labels, label{"resource", resource})...)
}

// amounts writes 0 for common resources that are absent, because a series with gaps is hard to query.
func (f figures) amounts(name string, q resource.Quantities, labels ...label) {
	for _, resource := range []string{"cpus", "mem", "disk"} {
		f.amount(name, resource, 0, labels...)
	}
	for resource, amount := range q.All() {
		f.amount(name, resource, amount.Float(), labels...)
	}
}

var escape = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// series returns the name of a metric with its labels.
func series(name string, labels []label) string {
	var b strings.Builder
	b.WriteString("proffer_" + name)
	before := "{"
	for _, l := range labels {
		if l.value != "" {
			b.WriteString(before + l.name + `="` + escape.Replace(l.value) + `"`)
			before = ","
		}
	}
	if before == "," {
		b.WriteString("}")
	}
	return b.String()
}
