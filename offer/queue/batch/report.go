package batch

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/wiring"
	"github.com/proffer-go/proffer/offer/msg"
)

// mostReported limits the groups of waiting jobs in a report, because each needs an explanation.
const mostReported = 256

// A jobGroup has the waiting jobs of a role that share a cause.
type jobGroup struct {
	first *job
	count int
}

// Report returns the waiting jobs and the failed calls, for the web page of a master in the same process.
func (s *Scheduler) Report() wiring.JobsReport {
	s.lock()
	defer s.mu.Unlock()

	report := wiring.JobsReport{Framework: s.id, Failed: slices.Clone(s.calls.failed)}
	if !s.connected {
		return report
	}

	byLine := s.waitingGroups()
	for _, l := range slices.SortedFunc(maps.Keys(byLine), func(x, y *line) int { return cmp.Compare(x.role, y.role) }) {
		groups := byLine[l]
		if !s.knowsMoreThanMaster(groups) || len(report.Waiting)+len(groups) > mostReported {
			continue
		}

		slices.SortFunc(groups, func(x, y *jobGroup) int { return byNumber(x.first, y.first) })
		for _, g := range groups {
			report.Waiting = append(report.Waiting, s.describeGroup(g))
		}
	}
	return report
}

func (s *Scheduler) waitingGroups() map[*line][]*jobGroup {
	type cause struct {
		line      *line
		shape     string
		holds     holds
		semaphore string
	}

	groups := map[cause]*jobGroup{}
	byLine := map[*line][]*jobGroup{}
	for _, j := range s.jobs { // any order: it counts, and finds the earliest
		if j.attempt != nil {
			continue
		}

		key := cause{line: j.line, shape: j.shape, holds: j.holds}
		if j.slot != nil {
			key.semaphore = j.slot.name
		}

		if groups[key] == nil {
			groups[key] = &jobGroup{first: j}
			byLine[j.line] = append(byLine[j.line], groups[key])
		}

		g := groups[key]
		g.count++
		if j.number < g.first.number {
			g.first = j
		}
	}
	return byLine
}

// knowsMoreThanMaster is false for a plain backlog. The master explains that better, because it knows the shares.
func (s *Scheduler) knowsMoreThanMaster(groups []*jobGroup) bool {
	j := groups[0].first
	needsCure := s.obstacles.of(j).cause != nil && s.obstacles.of(j).cure != ""

	return len(groups) > 1 || j.holds != 0 || j.waitsForSlot() || needsCure || s.lacksFunction(j)
}

func (s *Scheduler) describeGroup(g *jobGroup) wiring.WaitingJobs {
	reason, text := s.whyWaiting(g.first)

	return wiring.WaitingJobs{
		Role:   g.first.Role,
		First:  msg.CutText(string(g.first.ID), mostFailureBytes),
		Count:  g.count,
		Needs:  g.first.size,
		Reason: strings.TrimPrefix(text, "waits: "),
		Never:  reason.Never,
	}
}
