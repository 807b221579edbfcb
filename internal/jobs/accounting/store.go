package accounting

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/registry"
)

// The stored keys. Every later release must read them. Their second part is no number, so older releases leave them alone in the store of
// the runs. Each commit has the cursor together with the days that have changed, so nothing is counted twice.
//
//	usage/cursor            a cursor
//	usage/day-YYYY-MM-DD    a storedDay
const (
	// Prefix begins all keys.
	Prefix    = "usage/"
	cursorKey = Prefix + "cursor"
	dayPrefix = Prefix + "day-"
)

// cursor says until when the stored days count.
type cursor struct {
	Until offer.Time `json:"until"` // 0: nothing was ever stored
	// Awaited has earlier times for agents that had not returned after a failover.
	Awaited map[offer.AgentID]offer.Time `json:"awaited,omitempty"`
}

func (c *cursor) of(a offer.AgentID) offer.Time {
	if until, ok := c.Awaited[a]; ok {
		return until
	}
	return c.Until
}

type storedDay struct {
	Capacity Amounts     `json:"capacity"`
	Rows     []storedRow `json:"rows"`
}

type storedRow struct {
	key
	Amounts
}

func encode(v any) []byte {
	text, _ := json.Marshal(v) // no error is possible: all numbers are finite
	return text
}

// Load adds what former leaders have stored. Only its first call counts, because from then on the store has this Meter's own counts. It
// returns the keys that it cannot read; their use is lost.
func (m *Meter) Load(now offer.Time, data map[string][]byte) (damaged []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance(now)
	if m.before != nil {
		return nil
	}
	m.before = &cursor{}
	if text, stored := data[cursorKey]; stored && json.Unmarshal(text, m.before) != nil {
		m.before, damaged = &cursor{}, []string{cursorKey}
	}
	own := m.days
	m.days = map[day]*dayRecord{}
	for name, text := range data { // any order: each has another day
		if date, ok := strings.CutPrefix(name, dayPrefix); ok && !m.loadDay(date, text) {
			damaged = append(damaged, name)
		}
	}
	for d, counted := range own { // any order: each has another day
		r := m.record(d)
		r.merge(counted.stored())
		r.changed = true
	}
	for _, g := range m.gaps {
		m.fill(g)
	}
	for _, u := range m.early {
		m.count(u.key, u.size, max(u.from, m.before.Until), u.to)
	}
	m.gaps, m.early = nil, nil
	slices.Sort(damaged)
	return damaged
}

// Loaded reports whether Load was called.
func (m *Meter) Loaded() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.before != nil
}

func (m *Meter) loadDay(date string, text []byte) bool {
	var s storedDay
	d, err := parseDay(date)
	if err != nil {
		return false
	}
	r := m.record(d) // so that it expires in any case
	if json.Unmarshal(text, &s) != nil {
		return false
	}
	r.merge(s)
	return true
}

func (r *dayRecord) merge(s storedDay) {
	r.capacity.add(s.Capacity)
	for _, row := range s.Rows {
		addAt(r.rows, r.place(row.key), row.Amounts)
	}
}

func (r *dayRecord) stored() storedDay {
	s := storedDay{Capacity: r.capacity}
	for _, k := range slices.SortedFunc(maps.Keys(r.rows), key.compare) {
		s.Rows = append(s.Rows, storedRow{k, *r.rows[k]})
	}
	return s
}

func (k key) compare(o key) int {
	return cmp.Or(cmp.Compare(k.User, o.User), cmp.Compare(k.Role, o.Role), cmp.Compare(k.UnixUser, o.UnixUser),
		cmp.Compare(strconv.FormatBool(k.Borrowed), strconv.FormatBool(o.Borrowed)))
}

// Store passes all changes until now to commit, if there are any. After an error the next call passes them again. Call Load first, and
// make one call at a time. Events go on while commit runs.
func (m *Meter) Store(now offer.Time, commit func([]registry.Op) error) error {
	ops, days, expired := m.changes(now)
	if len(ops) == 0 {
		return nil
	}
	err := commit(ops)
	if err != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, r := range days {
			r.changed = true
		}
		m.expired = expired
	}
	return err
}

func (m *Meter) changes(now offer.Time) (ops []registry.Op, days []*dayRecord, expired []day) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.settleAll(now)
	expired, m.expired = m.expired, nil
	for _, d := range slices.Sorted(maps.Keys(m.days)) {
		switch r := m.days[d]; {
		case d < dayOf(m.now)-KeptDays:
			delete(m.days, d)
			expired = append(expired, d)
		case r.changed:
			r.changed, days = false, append(days, r)
			ops = append(ops, registry.Op{Key: dayPrefix + d.String(), Value: encode(r.stored())})
		}
	}
	for _, d := range expired {
		ops = append(ops, registry.Delete(dayPrefix+d.String()))
	}
	if len(ops) == 0 {
		return nil, nil, nil
	}
	c := cursor{Until: max(m.now, m.before.Until), Awaited: map[offer.AgentID]offer.Time{}}
	for a := range m.awaited { // any order: it fills a map
		c.Awaited[a] = m.before.of(a)
	}
	return append(ops, registry.Op{Key: cursorKey, Value: encode(c)}), days, expired
}
