package master

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
)

func (q queryHandler) frameworkMetrics(out *figures) {
	n := map[FrameworkState]int{}
	offers, asks := 0, 0
	for _, f := range q.sortedFrameworks() {
		n[f.state]++
		offers += len(f.offers)
		asks += len(f.asks)
	}
	out.count("master/frameworks_active", n[FrameworkConnected])
	out.count("master/frameworks_inactive", len(q.frameworks)-n[FrameworkConnected])
	out.count("master/frameworks_connected", n[FrameworkConnected])
	out.count("master/frameworks_disconnected", n[FrameworkDisconnected])
	out.count("master/frameworks_recovered", n[FrameworkRecovered])
	out.count("master/frameworks_completed", q.completed.len())
	out.count("master/outstanding_offers", offers)
	out.count("master/outstanding_inverse_offers", asks)
}

func (q queryHandler) allocatorMetrics(out *figures) {
	x := q.alloc.Metrics()
	for _, c := range []struct {
		name  string
		value uint64
	}{
		{"runs", x.Runs}, {"visits", x.Visits}, {"skips", x.Skips}, {"grants", x.Grants}, {"offers", x.Offers}, {"rescinds", x.Rescinds},
		{"expired", x.Expired}, {"accepted", x.Accepted}, {"declined", x.Declined}, {"filters", uint64(x.Filters)},
		{"unmet_guarantees", uint64(x.Unmet)}, {"roles", uint64(x.Roles)},
	} {
		out.add("allocator/"+c.name, float64(c.value))
	}
	out.add("allocator/mesos/allocation_runs", float64(x.Runs))
	out.add("allocator/mesos/allocation_run_latency_ms", x.Waited.Seconds()*1000/float64(max(x.Requested, 1)))
	out.add("allocator/mesos/allocation_run_latency_ms/count", float64(x.Requested))
	out.count("allocator/hold_agents", x.Hold.Missing)
	out.add("allocator/hold_secs", float64(max(x.Hold.Until-q.now, 0))/1e9)
}

// maxGateMetrics limits the counters of single frameworks, because each one is a series in a monitoring system.
const maxGateMetrics = 1000

func (q queryHandler) gateMetrics(out *figures, v *viewer) {
	all := q.alloc.Metrics()
	out.gates("", slices.Concat(all.WhyNot[:], all.Withheld[:]))
	var listed, others figures
	for _, f := range q.sortedFrameworks() {
		for _, r := range f.info.Roles {
			c, _ := q.alloc.ClientMetrics(f.info.ID, r)
			to := &others
			if c.Listed {
				to = &listed
			}
			if len(*to) < maxGateMetrics && (v == nil || v.seesFramework(f.info) && v.seesRole(r)) {
				to.gates("/"+string(f.info.ID)+"/"+string(r), slices.Concat(c.WhyNot[:], c.Withheld[:]))
			}
		}
	}
	listed = append(listed, others...)
	*out = append(*out, listed[:min(len(listed), maxGateMetrics)]...)
}

// gates adds the counts that are not 0. Their index is the offer.Gate.
func (f *figures) gates(suffix string, counts []uint64) {
	for gate, n := range counts {
		if n > 0 {
			f.add(offer.Figure{Name: "allocator/why_not", Gate: offer.Gate(gate)}.Key()+suffix, float64(n))
		}
	}
}
