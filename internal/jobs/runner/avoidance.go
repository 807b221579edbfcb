package runner

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// avoidsLabel has the Avoidances of a framework as JSON, so that everybody who may see the framework learns of them.
const avoidsLabel = "proffer/avoids"

const maxPublished = 20

// Avoidance says that a run avoids an agent, because its commands fail only there. It has no text of the commands.
type Avoidance struct {
	Run       string        `json:"run"` // Run.Unique
	Agent     offer.AgentID `json:"agent"`
	Host      string        `json:"host"`
	Unstarted bool          `json:"unstarted,omitempty"`
}

// Cause returns the reason as a clause.
func (a Avoidance) Cause() string {
	if a.Unstarted {
		return "its commands could not start there, but work on other agents"
	}
	return "several of its commands failed quickly there, but work on other agents"
}

// Sentence returns a line about the run with this name.
func (a Avoidance) Sentence(name string) string { return name + " avoids " + a.Host + ": " + a.Cause() }

// Avoided returns the agents that the run blames for its failures.
func (r *Run) Avoided() []Avoidance { return r.blamed }

// AvoidedBy returns what the runs of a framework avoid. Any framework can claim that.
func AvoidedBy(f msg.FrameworkInfo) (all []Avoidance) {
	at := slices.IndexFunc(f.Labels, isAvoidsLabel)
	if at < 0 || f.Labels[at].Value == nil || json.Unmarshal([]byte(*f.Labels[at].Value), &all) != nil {
		return nil
	}
	return all[:min(len(all), maxPublished)]
}

func isAvoidsLabel(l resource.Label) bool { return l.Key == avoidsLabel }

// publish updates the label of the framework. The master tells that to every agent, so it happens only for a change.
func (s *Scheduler) publish(all []Avoidance) {
	slices.SortStableFunc(all, func(a, b Avoidance) int { return strings.Compare(string(a.Agent), string(b.Agent)) })
	if len(all) > maxPublished {
		all = slices.CompactFunc(all, func(a, b Avoidance) bool { return a.Agent == b.Agent })
		all = all[:min(len(all), maxPublished)]
	}
	if slices.Equal(all, s.published) {
		return
	}
	info := s.host.Framework()
	s.published, info.Labels = all, slices.DeleteFunc(slices.Clone(info.Labels), isAvoidsLabel)
	if len(all) > 0 {
		text, _ := json.Marshal(all) // texts always have a JSON
		info.Labels = append(info.Labels, resource.Label{Key: avoidsLabel, Value: new(string(text))})
	}
	_ = s.host.UpdateFramework(info) // an error: the session has ended
}
