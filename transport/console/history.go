package console

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	sampleEvery = 10 * time.Second
	maxSamples  = int(time.Hour / sampleEvery)
	// maxSampledRoles limits the roles in one sample to those with the largest shares.
	maxSampledRoles = 50
)

// history has samples of the last hour, one for every 10 s.
type history struct {
	end  func()
	done chan struct{}

	mu      sync.Mutex
	samples []sample
}

type sample struct {
	at    time.Time
	use   map[string]float32 // used, by resource, from 0 to 1
	roles map[role.Name]float32
}

func newHistory(node *host.MasterNode) *history {
	ctx, end := context.WithCancel(context.Background())
	h := &history{end: end, done: make(chan struct{})}
	go func() {
		defer close(h.done)
		tick := time.NewTicker(sampleEvery)
		defer tick.Stop()
		for {
			h.take(ctx, node)
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
		}
	}()
	return h
}

func (h *history) close() {
	h.end()
	<-h.done
}

// take adds a sample.
func (h *history) take(ctx context.Context, node *host.MasterNode) {
	if !node.Leading() {
		return
	}
	var rows []offer.RoleReport
	var totals resource.Quantities
	if err := node.Do(ctx, func(m *master.Machine) { rows, totals = m.Roles(), m.Totals() }); err != nil {
		return
	}
	s := sample{at: time.Now(), use: map[string]float32{}, roles: map[role.Name]float32{}}
	total, used := amounts(maps.Collect(totals.All())), amounts{}
	for _, r := range rows {
		if above(r.Role) != "" {
			continue
		}
		for name, q := range r.Allocated.All() {
			used.add(name, q)
		}
	}
	for name, q := range total {
		s.use[name] = float32(min(used[name], q).Float() / q.Float()) // preempted tasks hold theirs until they end
	}
	shares := map[role.Name]float64{}
	for _, r := range rows {
		shares[r.Role] = r.Share
	}
	names := slices.SortedFunc(maps.Keys(shares), func(x, y role.Name) int { return cmp.Or(-cmp.Compare(shares[x], shares[y]), cmp.Compare(x, y)) })
	for _, name := range names[:min(len(names), maxSampledRoles)] {
		s.roles[name] = float32(shares[name])
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.samples) == maxSamples {
		h.samples = slices.Delete(h.samples, 0, 1)
	}
	h.samples = append(h.samples, s)
}

// historyDoc has a line for each resource and role. It has a value for each of Times; -1 is a gap.
type historyDoc struct {
	Times []int64      `json:"times"`
	Use   []historyRow `json:"use"`
	Roles []historyRow `json:"roles"`
}

type historyRow struct {
	Name   string    `json:"name"`
	Values []float32 `json:"values"`
}

// maxLines limits the lines of one chart, because viewers cannot distinguish more.
const maxLines = 6

// serveHistory serves the lines that the viewer may see.
func (c *Console) serveHistory(w http.ResponseWriter, r *http.Request) {
	x, err := c.node.Ask(r.Context(), mesosv1.Principal(r.Context()), msg.GetRoles{})
	if err != nil {
		answer(w, nil, http.StatusServiceUnavailable, err)
		return
	}
	var seen []string // top roles
	for _, row := range x.(master.RolesResult).Roles {
		if above(row.Role) == "" {
			seen = append(seen, string(row.Role))
		}
	}
	c.history.mu.Lock()
	samples := slices.Clone(c.history.samples)
	c.history.mu.Unlock()
	d := historyDoc{Times: []int64{}, Use: []historyRow{}, Roles: []historyRow{}}
	names := map[string]bool{}
	for _, s := range samples {
		d.Times = append(d.Times, s.at.UnixMilli())
		for name := range s.use {
			names[name] = true
		}
	}
	for _, name := range slices.SortedFunc(maps.Keys(names), compareNames) {
		d.Use = append(d.Use, line(samples, name, func(s sample) map[string]float32 { return s.use }))
	}
	for _, name := range seen {
		d.Roles = append(d.Roles, line(samples, name, func(s sample) map[role.Name]float32 { return s.roles }))
	}
	if len(samples) > 0 {
		slices.SortStableFunc(d.Roles, func(x, y historyRow) int { return -cmp.Compare(slices.Max(x.Values), slices.Max(y.Values)) })
	}
	d.Use, d.Roles = d.Use[:min(len(d.Use), maxLines)], d.Roles[:min(len(d.Roles), maxLines)]
	answer(w, d, 0, nil)
}

func line[K ~string](samples []sample, name string, of func(sample) map[K]float32) historyRow {
	row := historyRow{Name: name, Values: make([]float32, 0, len(samples)+1)}
	for _, s := range samples {
		v, ok := of(s)[K(name)]
		if !ok {
			v = 0
		}
		row.Values = append(row.Values, v)
	}
	return row
}
