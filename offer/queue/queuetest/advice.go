package queuetest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// This file has the advice for settings that can do harm in several ways. It says only what it has measured.

func (s *setup) guaranteeAdvice(h history, f *failure) string {
	i := slices.IndexFunc(h, func(x Stream) bool { return x.Job.Role == f.team && s.isShutOut(x.Job) })
	if i < 0 {
		return "While a team is below its guarantee, its jobs come first, with all the resources that they need. " +
			"Lower the guarantee, or give the team a limit."
	}
	advice := fmt.Sprintf("Guarantees leave no room for a job of %s, even while nobody uses them. Lower the guarantee.", f.team)
	lending := s.cfg
	lending.Reclaim |= queue.ForGuarantees
	if s.startsAlone(lending, h[i].Job) {
		advice += fmt.Sprintf(" If %s should get only what others leave unused, set Reclaim: ForGuarantees.", f.team)
	}
	return advice
}

// shareAdvice compares the jobs that Config.Share makes cheapest and dearest for their size.
func (s *setup) shareAdvice(h history, f *failure) string {
	if s.cfg.Share == nil {
		return ""
	}
	var cheap, dear *pricedJob
	for _, x := range h {
		j := &pricedJob{Job: x.Job, shape: s.shapeOf(x.Job)}
		j.share = s.shareOf(j.needs)
		switch {
		case j.Role == f.team && (dear == nil || j.rate() > dear.rate()):
			dear = j
		case j.Role != f.team && (cheap == nil || j.rate() < cheap.rate()):
			cheap = j
		}
	}
	var advice []string
	if cheap != nil && dear != nil && cheap.rate() < dear.rate() {
		advice = append(advice, fmt.Sprintf("It favours %s: %s, but %s. The check measures each team by its largest part of any resource.",
			cheap.Role, cheap, dear))
	}
	if ignored := s.ignoredByShare(h); len(ignored) > 0 {
		advice = append(advice, fmt.Sprintf("The share does not grow with %s. Count every resource.", strings.Join(ignored, " or ")))
	} else if len(advice) > 0 {
		advice = append(advice, fmt.Sprintf("If you do not intend that, count more for the resources that %s needs.", cheap.Role))
	}
	return strings.Join(advice, "\n")
}

// pricedJob is a job with its value by Config.Share.
type pricedJob struct {
	queue.Job
	shape
	share float64
}

func (j *pricedJob) rate() float64 { return j.share / j.size }

func (j *pricedJob) String() string {
	return fmt.Sprintf("a job of %s takes %.3g of the cluster and counts as %.3g", j.Role, j.size, j.share)
}

// ignoredByShare lists the resources that jobs of h need, and of which they could hold all without a change of their share.
func (s *setup) ignoredByShare(h history) (names []string) {
	for r, name := range s.names {
		needed, counts := false, false
		for _, x := range h {
			needs := s.shapeOf(x.Job).needs
			needed = needed || needs[r] > 0
			for _, held := range []amounts{needs, make(amounts, len(needs))} { // alone, too: the job's other resources may hide it
				held[r] = 0
				without := s.shareOf(held)
				held[r] = s.allResources()[r]
				counts = counts || s.shareOf(held) > without
			}
		}
		if needed && !counts {
			names = append(names, name)
		}
	}
	return names
}

// allResources is like s.total, with the reserved resources.
func (s *setup) allResources() amounts {
	all := make(amounts, len(s.names))
	for _, m := range s.machines {
		all.add(m.all, 1)
	}
	return all
}

func (s *setup) shareOf(held amounts) float64 {
	return s.cfg.Share(s.quantitiesOf(held), s.quantitiesOf(s.allResources()))
}

func (s *setup) quantitiesOf(a amounts) resource.Quantities {
	var list []resource.Quantity
	for r, name := range s.names {
		list = append(list, resource.Quantity{Name: name, Amount: resource.Scalar(a[r])})
	}
	return resource.SumQuantities(list...)
}
