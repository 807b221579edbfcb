package runner

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// Avoidance says that a run avoids an agent.
type Avoidance = admin.Avoidance

// Avoided returns the agents that the run blames for its failures.
func (r *Run) Avoided() []Avoidance { return r.blamed }

// AvoidedBy returns what the runs of a framework avoid.
func AvoidedBy(f msg.FrameworkInfo) []Avoidance { return admin.AvoidedBy(f) }

func isAvoidsLabel(l resource.Label) bool { return l.Key == admin.AvoidsLabel }

// publish updates the label of the framework. The master tells that to every agent, so it happens only for a change.
func (s *Scheduler) publish(all []Avoidance) {
	slices.SortStableFunc(all, func(a, b Avoidance) int { return strings.Compare(string(a.Agent), string(b.Agent)) })
	if len(all) > admin.MostAvoidances {
		all = slices.CompactFunc(all, func(a, b Avoidance) bool { return a.Agent == b.Agent })
		all = all[:min(len(all), admin.MostAvoidances)]
	}
	if slices.Equal(all, s.published) {
		return
	}
	info := s.host.Framework()
	s.published, info.Labels = all, slices.DeleteFunc(slices.Clone(info.Labels), isAvoidsLabel)
	if len(all) > 0 {
		text, _ := json.Marshal(all) // texts always have a JSON
		info.Labels = append(info.Labels, resource.Label{Key: admin.AvoidsLabel, Value: new(string(text))})
	}
	_ = s.host.UpdateFramework(info) // an error: the session has ended
}
