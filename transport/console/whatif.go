package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// changeRow is a framework whose offers on one agent would change.
type changeRow struct {
	Framework string             `json:"framework"`
	Name      string             `json:"name"`
	Role      string             `json:"role"`
	Agent     string             `json:"agent"`
	Before    map[string]float64 `json:"before"`
	After     map[string]float64 `json:"after"`
}

// newAgent is the agent that a question adds.
const newAgent = "new"

// whatIf returns the frameworks whose offers would differ after a change. It tries the change on a copy of the allocator. There it first
// rescinds the open offers, so that all resources without a task are offered again.
func (c *Console) whatIf(w http.ResponseWriter, r *http.Request) {
	change, err := parseChange(r.URL.Query())
	if err != nil {
		answer(w, nil, http.StatusBadRequest, err)
		return
	}
	f, err := c.watch(mesosv1.Principal(r.Context()))
	if err != nil {
		answer(w, nil, http.StatusServiceUnavailable, err)
		return
	}
	defer c.leave(f)
	d, err := f.whatIf(r.Context(), change)
	switch {
	case errors.Is(err, errPartly):
		answer(w, nil, http.StatusForbidden, err)
	case err != nil:
		answer(w, nil, http.StatusBadRequest, err)
	default:
		answer(w, d, 0, nil)
	}
}

func (f *feed) whatIf(ctx context.Context, change func(offer.Time, *offer.Allocator) error) (d list[changeRow], err error) {
	a, done, err := f.allocator(ctx)
	if err != nil {
		return d, err
	}
	defer done()
	now := offer.Time(time.Now().UnixNano())
	f.mu.Lock()
	books := f.books
	if books == nil {
		f.mu.Unlock()
		return d, errors.New("the master does not lead now")
	}
	open := books.numbers()
	f.mu.Unlock()
	for _, id := range open {
		if _, out := a.Outstanding(id); out {
			if err := a.Withdraw(now, id); err != nil {
				return d, err
			}
		}
	}
	diff, err := a.WhatIf(now, func(a *offer.Allocator) error { return change(now, a) })
	if err != nil {
		return d, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return cut(diff.Changes, defaultRows, func(x, y offer.Change) int {
		return cmp.Or(cmp.Compare(x.Role, y.Role), cmp.Compare(x.Framework, y.Framework), compareIDs(string(x.Agent), string(y.Agent)))
	}, func(x offer.Change) changeRow {
		row := changeRow{Framework: string(x.Framework), Name: books.frameworks[x.Framework].Info.Name, Role: string(x.Role), Agent: "the new agent",
			Before: scalarsOf(x.Before), After: scalarsOf(x.After)}
		if x.Agent != newAgent {
			row.Agent = books.place(x.Agent)
		}
		return row
	}), nil
}

// parseChange reads a question: a weight or a quota of a role, or one more agent.
func parseChange(v url.Values) (func(offer.Time, *offer.Allocator) error, error) {
	name := v.Get("role")
	switch v.Get("change") {
	case "weight":
		weight, err := strconv.ParseFloat(v.Get("weight"), 64)
		if err != nil {
			return nil, errors.New("weight: want a number above 0, such as 2")
		}
		return func(now offer.Time, a *offer.Allocator) error {
			return a.SetWeights(now, []role.Weight{{Role: role.Name(name), Weight: weight}})
		}, nil
	case "quota":
		q, err := quota.Parse(name, v.Get("guarantee"), v.Get("limit"))
		if err != nil {
			return nil, err
		}
		return func(now offer.Time, a *offer.Allocator) error { return a.SetQuota(now, []quota.Config{q}, false) }, nil
	case "agent":
		total, err := resource.Parse(v.Get("resources"))
		if err != nil {
			return nil, err
		}
		return func(now offer.Time, a *offer.Allocator) error {
			return a.AddAgent(now, offer.AgentSpec{ID: newAgent, Hostname: newAgent, Total: total})
		}, nil
	}
	return nil, fmt.Errorf("change=%.20q: want weight, quota or agent", v.Get("change"))
}
