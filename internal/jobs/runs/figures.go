package runs

import (
	"cmp"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
)

// waitingRuns are the runs of one framework whose commands wait. The web page shows it.
type waitingRuns struct {
	Runs     int      `json:"runs"`
	Commands int      `json:"commands"`
	First    []Report `json:"first"` // the runs whose turn comes first, with the reasons of proffer why
}

// backlogs has the waiting runs by framework.
type backlogs map[offer.FrameworkID]waitingRuns

const (
	mostNamed     = 10 // runs of one framework
	mostExplained = 40 // runs of all frameworks, because each needs a question to the master
)

// waitingRuns returns the waiting runs that a principal may see. Their reasons need backlogs.explain.
func (s *Service) waitingRuns(principal string) backlogs {
	all := backlogs{}
	for _, fw := range s.frameworks {
		if fw.used.waiting == 0 || s.may(principal, fw.view()) != nil {
			continue
		}

		waiting := slices.DeleteFunc(slices.Clone(fw.runs), func(r *run) bool { return r.waiting == 0 || r.halted() })
		slices.SortStableFunc(waiting, compareTurns)

		b := waitingRuns{Runs: len(waiting)}
		for i, r := range waiting {
			b.Commands += r.waiting
			if i < mostNamed {
				b.First = append(b.First, Report{Row: r.row(principal, false)})
			}
		}
		if b.Runs > 0 {
			all[fw.id] = b
		}
	}

	for _, named := range all.toExplain() {
		*named, _ = s.report(principal, named.ID, true) // the principal may see it
		named.Command, named.Lines = "", nil
	}
	return all
}

// compareTurns sorts by priority. Runs that wait for other runs come last.
func compareTurns(a, b *run) int {
	switch {
	case a.isHeld() == b.isHeld():
		return cmp.Compare(b.Priority, a.Priority)
	case a.isHeld():
		return 1
	}
	return -1
}

// toExplain returns the first run of each framework, then the second, and so on.
func (all backlogs) toExplain() (reports []*Report) {
	ids := slices.Sorted(maps.Keys(all))
	for place := range mostNamed {
		for _, id := range ids {
			if first := all[id].First; place < len(first) && len(reports) < mostExplained {
				reports = append(reports, &first[place])
			}
		}
	}
	return reports
}

// explain is Report.explain for all runs.
func (all backlogs) explain(ask runner.Ask) {
	for _, report := range all.toExplain() {
		if report.spec != nil {
			report.explain(ask)
		}
	}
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
