package console

import (
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// query selects the data that a browser shows.
type query struct {
	view                         string // the part of the page
	text                         string // rows must contain it, in lower case
	state                        string // of agents, or a group of the states of tasks; "" all
	framework, role, agent, task string // rows must belong to it; "" all
	limit                        int    // rows

	run *regexp.Regexp // set if text is the id of a run; it finds r1, but not r10
}

const (
	defaultRows = 100
	maxRows     = 1000
)

var runID = regexp.MustCompile(`^r[0-9]{1,18}$`)

// parseQuery never fails, because users edit the address of the page.
func parseQuery(v url.Values) query {
	q := query{view: v.Get("view"), text: strings.ToLower(strings.TrimSpace(v.Get("q"))), state: v.Get("state"), framework: v.Get("framework"),
		role: v.Get("role"), agent: v.Get("agent"), task: v.Get("task"), limit: defaultRows}

	if limit, err := strconv.Atoi(v.Get("limit")); err == nil && limit > 0 {
		q.limit = min(limit, maxRows)
	}
	if q.view == "tasks" && runID.MatchString(q.text) {
		q.run = regexp.MustCompile(`\b` + q.text + `\b`)
	}
	return q
}

// finds reports whether one of the texts contains the search text.
func (q query) finds(texts ...string) bool {
	if q.text == "" {
		return true
	}

	for _, t := range texts {
		t = strings.ToLower(t)
		if strings.Contains(t, q.text) && (q.run == nil || q.run.MatchString(t)) {
			return true
		}
	}
	return false
}
