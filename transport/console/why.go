package console

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

const (
	// maxChoices limits the list of frameworks to choose from.
	maxChoices = 500
	// maxVerdicts limits the agents in one answer of the allocator.
	maxVerdicts = 50
)

// whyDoc has, for one framework and some agents, the rule that prevents an offer.
type whyDoc struct {
	Clients  list[clientRow]  `json:"clients"` // to choose from
	Chosen   *clientRow       `json:"chosen"`
	Ended    bool             `json:"ended,omitempty"` // the selected framework has, so Chosen is another one
	Verdicts list[verdictRow] `json:"verdicts"`
}

type verdictRow struct {
	Agent  string             `json:"agent"`
	Host   string             `json:"host"`
	Reason string             `json:"reason"`
	Offer  map[string]float64 `json:"offer"` // the offer that it would get; empty: a rule prevents it
	Free   bool               `json:"free"`
}

// whyNot asks the allocator about the selected framework. If none is selected, it uses the one that has waited longest.
func (f *feed) whyNot(ctx context.Context, q query) (any, error) {
	d := whyDoc{Verdicts: list[verdictRow]{Rows: []verdictRow{}}}
	var agents []offer.AgentID
	var whole bool
	func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.books == nil {
			return
		}
		whole = f.whole
		var clients []clientRow
		for k := range f.roles.clients {
			clients = append(clients, f.client(k))
		}
		d.choose(clients, q)

		found := f.agentRows(query{text: q.text, limit: maxVerdicts})
		for _, a := range found.Rows {
			agents = append(agents, offer.AgentID(a.ID))
			d.Verdicts.Rows = append(d.Verdicts.Rows, verdictRow{Agent: a.ID, Host: a.Host})
		}
		d.Verdicts.Total = found.Total
	}()
	if d.Chosen == nil {
		d.Verdicts.Rows = []verdictRow{}
		return d, nil
	}
	if !whole { // such a viewer learns what proffer why would say
		_, err := f.node.Ask(ctx, f.principal, msg.GetWaiting{Framework: offer.FrameworkID(d.Chosen.Framework)})
		if errors.Is(err, master.ErrUnauthorized) {
			return d, errPartly
		} else if err != nil {
			return d, err
		}
	}
	err := f.node.Do(ctx, func(m *master.Machine) {
		for i, id := range agents {
			v := m.ExplainTo(f.principal, offer.FrameworkID(d.Chosen.Framework), role.Name(d.Chosen.Role), id)
			if !whole && v.Gate == offer.GateKept { // the allocator's sentence describes a task that may be hidden
				v.Reason = "its free room is kept for another task"
			}
			row := &d.Verdicts.Rows[i]
			row.Reason, row.Offer, row.Free = v.Reason, scalarsOf(v.Offer), v.Gate == 0
		}
	})
	if err != nil {
		return d, err
	}

	chosen := offer.FrameworkID(d.Chosen.Framework)
	for i, id := range agents {
		row := &d.Verdicts.Rows[i]
		row.Reason = taskmeta.ReasonForUsers(row.Reason, chosen, id, f.frameworkInfo)
		if !taskmeta.HasUser(f.frameworkInfo(chosen)) {
			row.Reason = taskmeta.ReasonWithoutUser(row.Reason)
		}
	}
	return d, nil
}

// choose sets Clients, Chosen and Ended.
func (d *whyDoc) choose(clients []clientRow, q query) {
	d.Clients = cut(clients, maxChoices, compareClients, itself)
	if len(clients) == 0 {
		return
	}

	isSelected := func(c clientRow) bool { return c.Framework == q.framework && (q.role == "" || c.Role == q.role) }
	all := slices.Concat(d.Clients.Rows, clients)
	at := slices.IndexFunc(all, isSelected)

	d.Chosen = &all[max(at, 0)]
	d.Ended = at < 0 && q.framework != ""
	if at >= len(d.Clients.Rows) {
		d.Clients.Rows = append(d.Clients.Rows, *d.Chosen)
	}
}

func (f *feed) frameworkInfo(id offer.FrameworkID) msg.FrameworkInfo {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.books == nil {
		return msg.FrameworkInfo{}
	}
	return f.books.frameworks[id].Info
}

// compareClients sorts waiting clients first, the longest wait first.
func compareClients(x, y clientRow) int {
	return cmp.Or(cmp.Compare(urgency[x.State], urgency[y.State]), cmp.Compare(x.Since, y.Since), cmp.Compare(x.Name, y.Name),
		cmp.Compare(x.Framework, y.Framework), cmp.Compare(x.Role, y.Role))
}

var urgency = map[string]int{clientWaits: 0, clientLimit: 1, clientDeclined: 2, clientDecides: 3, clientContent: 4, clientAway: 5}
