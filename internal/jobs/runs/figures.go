package runs

import (
	"cmp"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
)

// waitingRuns are the runs of one framework whose commands wait for resources. The web page shows it.
type waitingRuns struct {
	Runs     int   `json:"runs"`
	Commands int   `json:"commands"`
	First    []Row `json:"first"` // the runs whose turn comes first
}

// waitingRuns returns, by framework, the waiting runs that a principal may see.
func (s *Service) waitingRuns(principal string) map[offer.FrameworkID]waitingRuns {
	const named = 3
	all := map[offer.FrameworkID]waitingRuns{}
	for _, fw := range s.frameworks {
		if fw.used.waiting == 0 || s.may(principal, fw.view()) != nil {
			continue
		}
		waiting := slices.DeleteFunc(slices.Clone(fw.runs), func(r *run) bool { return r.waiting == 0 || r.halted() || r.isHeld() })
		slices.SortStableFunc(waiting, func(a, b *run) int { return cmp.Compare(b.Priority, a.Priority) })
		b := waitingRuns{Runs: len(waiting)}
		for i, r := range waiting {
			b.Commands += r.waiting
			if i < named {
				b.First = append(b.First, r.row(principal, false))
			}
		}
		if b.Runs > 0 {
			all[fw.id] = b
		}
	}
	return all
}

// withMetrics adds the metrics of the runs to those of the master.
func (s *Service) withMetrics(m master.MetricsResult) master.MetricsResult {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.used()
	m.Metrics = append(slices.Clone(m.Metrics),
		master.Metric{Name: "submitted/runs_active", Value: float64(all.runs)},
		master.Metric{Name: "submitted/runs_set_aside", Value: float64(len(s.setAside))},
		master.Metric{Name: "submitted/commands_waiting", Value: float64(all.waiting)},
		master.Metric{Name: "submitted/stored_bytes", Value: float64(all.bytes)})
	slices.SortStableFunc(m.Metrics, func(a, b master.Metric) int { return cmp.Compare(a.Name, b.Name) })
	return m
}
