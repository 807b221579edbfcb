package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/internal/protocol/quotanames"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A question is a change to try. It has either a role, an added agent or a lost one.
type question struct {
	try func(offer.Time, *offer.Allocator) error

	before, after offer.RoleReport
	call          any   // of the operator API; it makes the change that try has made, and no other
	refusal       error // why the master would refuse call

	added resource.Resources
	lost  offer.AgentID
}

// setting has the weight and the quota of a role, as the commands take them.
type setting struct {
	Weight    string `json:"weight"`
	Guarantee string `json:"guarantee"`
	Limit     string `json:"limit"`
}

func settingOf(r offer.RoleReport) setting {
	s := setting{Weight: strconv.FormatFloat(r.Weight, 'g', -1, 64)}
	if !r.Guarantee.IsEmpty() {
		s.Guarantee = r.Guarantee.String()
	}
	if !r.Limit.IsEmpty() {
		s.Limit = r.Limit.String()
	}
	return s
}

// findRole returns a role with the default settings if all lacks it.
func findRole(all []offer.RoleReport, name role.Name) (_ offer.RoleReport, exists bool) {
	if i := slices.IndexFunc(all, func(r offer.RoleReport) bool { return r.Role == name }); i >= 0 {
		return all[i], true
	}
	return offer.RoleReport{Role: name, Weight: role.DefaultWeight}, false
}

// parseQuestion reads a question about the cluster of a. Like a flag of the commands, a field that is absent keeps its value.
func (b *books) parseQuestion(form url.Values, a *offer.Allocator) (q question, err error) {
	switch kind := form.Get("change"); kind {
	case "agent":
		return addAgent(form.Get("resources"))
	case "loss":
		return b.loseAgent(form.Get("agent"))
	case "weight", "quota":
	default:
		return q, fmt.Errorf("change=%.20q: want weight, quota, agent or loss", kind)
	}

	name, err := admin.ParseRole(strings.TrimSpace(form.Get("role")))
	if err != nil {
		return q, err
	}

	q.before, _ = findRole(a.Roles(), name)
	q.after = q.before

	if form.Get("change") == "weight" {
		err = q.setWeight(form)
	} else {
		err = q.setQuota(form, a, b.supply().total.quantities())
	}
	return q, err
}

// object is an object of JSON.
type object = map[string]any

func (q *question) setWeight(form url.Values) (err error) {
	if form.Has("weight") {
		if q.after.Weight, err = admin.ParseWeight(strings.TrimSpace(form.Get("weight"))); err != nil {
			return err
		}
	}

	weight := role.Weight{Role: q.after.Role, Weight: q.after.Weight}
	q.try = func(now offer.Time, a *offer.Allocator) error { return a.SetWeights(now, []role.Weight{weight}) }

	infos := []object{{"role": weight.Role, "weight": weight.Weight}}
	q.call = object{"type": "UPDATE_WEIGHTS", "update_weights": object{"weight_infos": infos}}
	return nil
}

func (q *question) setQuota(form url.Values, a *offer.Allocator, cluster resource.Quantities) (err error) {
	if form.Has("guarantee") {
		if q.after.Guarantee, err = resource.ParseQuantities(form.Get("guarantee")); err != nil {
			return fmt.Errorf("guarantee: %w", err)
		}
	}
	if form.Has("limit") {
		if q.after.Limit, err = resource.ParseLimits(form.Get("limit")); err != nil {
			return fmt.Errorf("limit: %w", err)
		}
	}

	want := quota.Config{Role: q.after.Role, Guarantees: q.after.Guarantee, Limits: q.after.Limit}
	for _, name := range quotanames.Doubtful(want) {
		if cluster.Get(name) == 0 {
			return quotanames.Refusal(want, name)
		}
	}

	q.try = func(now offer.Time, a *offer.Allocator) error { return a.SetQuota(now, []quota.Config{want}, true) }

	onlyRemoves := (!form.Has("guarantee") || want.Guarantees.IsEmpty()) && (!form.Has("limit") || want.Limits.IsEmpty())
	if !onlyRemoves { // a removal must work even if the cluster has shrunk
		q.refusal = cmp.Or(admin.CheckLimitNames(want.Limits, cluster), a.CheckQuota([]quota.Config{want}, false))
	}

	configs := []object{{"role": want.Role, "guarantees": scalarValues(quantities(want.Guarantees)), "limits": scalarValues(limits(want.Limits))}}
	q.call = object{"type": "UPDATE_QUOTA", "update_quota": object{"force": onlyRemoves, "quota_configs": configs}}
	return nil
}

func scalarValues(numbers map[string]float64) object {
	values := object{}
	for name, n := range numbers {
		values[name] = object{"value": n}
	}
	return values
}

// newAgent is the agent that a question adds.
const newAgent = "new"

func addAgent(resources string) (question, error) {
	total, err := resource.Parse(resources)
	try := func(now offer.Time, a *offer.Allocator) error {
		return a.AddAgent(now, offer.AgentSpec{ID: newAgent, Hostname: newAgent, Total: total})
	}
	return question{try: try, added: total}, err
}

func (b *books) loseAgent(name string) (question, error) {
	var found []offer.AgentID
	for id, a := range b.agents { // any order: only one may fit
		if slices.Contains([]string{string(id), shortID(id), a.Info.Hostname, b.place(id)}, strings.TrimSpace(name)) {
			found = append(found, id)
		}
	}

	switch {
	case len(found) == 0:
		return question{}, fmt.Errorf("no registered agent has the host or id %.80q", name)
	case len(found) > 1:
		return question{}, errors.New("several agents have that name; give the id of one")
	}

	try := func(now offer.Time, a *offer.Allocator) error {
		_, err := a.EvictAgent(now, found[0])
		return err
	}
	return question{try: try, lost: found[0]}, nil
}
