package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

const (
	// AvoidsLabel has the Avoidances of a framework as JSON, so that everybody who may see the framework learns of them.
	AvoidsLabel = "proffer/avoids"
	// MostAvoidances limits that list.
	MostAvoidances = 20
)

// Avoidance says that a run avoids an agent, because its commands fail only there. It has no text of the commands.
type Avoidance struct {
	Run       string        `json:"run"` // runner.Run.Unique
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

// AvoidedBy returns what the runs of a framework avoid. Any framework can claim that.
func AvoidedBy(f msg.FrameworkInfo) (all []Avoidance) {
	at := slices.IndexFunc(f.Labels, func(l resource.Label) bool { return l.Key == AvoidsLabel })
	if at < 0 || f.Labels[at].Value == nil || json.Unmarshal([]byte(*f.Labels[at].Value), &all) != nil {
		return nil
	}
	return all[:min(len(all), MostAvoidances)]
}

// RunName returns the name of a framework's proffer run, or "" for any other framework.
func RunName(f msg.FrameworkInfo) string {
	name, hasPrefix := strings.CutPrefix(f.Name, "proffer run ")
	hasLabel := slices.ContainsFunc(f.Labels, func(l resource.Label) bool { return l.Key == taskmeta.RunLabel })

	if !hasPrefix && !hasLabel {
		return ""
	}
	return cmp.Or(name, f.Name)
}

// Complaints has a clause for each run that avoids an agent.
type Complaints map[offer.AgentID][]string

// Add adds those of a framework.
func (c Complaints) Add(f msg.FrameworkInfo) {
	for _, a := range AvoidedBy(f) {
		name, user := shortName(cmp.Or(RunName(f), a.Run)), shortName(cmp.Or(f.Principal, f.User))
		c[a.Agent] = append(c[a.Agent], fmt.Sprintf("the run %s of %s avoids it: %s", name, user, a.Cause()))
	}
}

func shortName(name string) string {
	if cut := msg.CutText(name, 40); cut != name {
		return cut + "…"
	}
	return name
}

// Trouble returns all trouble of an agent. own is its master.AgentRow.Trouble.
func (c Complaints) Trouble(id offer.AgentID, own string) string {
	const most = 3

	var texts []string
	if own != "" {
		texts = append(texts, own)
	}

	texts = append(texts, c[id][:min(len(c[id]), most)]...)
	if others := len(c[id]) - most; others > 0 {
		texts = append(texts, fmt.Sprintf("%d more avoid it", others))
	}
	return strings.Join(texts, "; ")
}
