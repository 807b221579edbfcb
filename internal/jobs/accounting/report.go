package accounting

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// The values of Query.By.
const (
	ByUser    = "user"
	ByRole    = "role"
	ByDay     = "day"
	ByTeamDay = "team,day" // a team is a role at the top of the tree, with all roles below it
)

// Query asks for the use of some days.
type Query struct {
	Since, Until string // the first and the last day, such as 2026-01-31
	By           string
}

// Viewer says what the reader of a report may see. A report asks each question once.
type Viewer struct {
	SeesUser func(unixUser string) bool // for rows of users and of days
	SeesRole func(role.Name) bool       // for rows of roles and of teams
}

// Row is a sum. Query.By decides which names are set.
type Row struct {
	User string    `json:"user,omitempty"`
	Role role.Name `json:"role,omitempty"`
	Day  string    `json:"day,omitempty"`
	Amounts
	Borrowed Amounts `json:"borrowed,omitzero"` // the part of preemptible work
}

// Report answers a Query.
type Report struct {
	Rows     []Row   `json:"rows"`     // by day, and then the largest first
	Used     Amounts `json:"used"`     // by all users, also those that Rows leaves out
	Capacity Amounts `json:"capacity"` // of the agents
}

// Report adds up the use until now. The error says what is wrong with the query.
func (m *Meter) Report(now offer.Time, q Query, v Viewer) (report Report, _ error) {
	since, err1 := parseDay(q.Since)
	until, err2 := parseDay(q.Until)
	if cmp.Or(err1, err2) != nil {
		return report, fmt.Errorf("since and until must be dates such as 2026-01-31, not %.20q and %.20q", q.Since, q.Until)
	}
	if !slices.Contains([]string{ByUser, ByRole, ByDay, ByTeamDay}, q.By) {
		return report, fmt.Errorf("by must be user, role or day, not %.20q", q.By)
	}
	seesUser, seesRole := remembered(v.SeesUser), remembered(v.SeesRole)
	sums := map[Row]Row{} // by their names
	add := func(names Row, row storedRow) {
		sum := cmp.Or(sums[names], names)
		sum.add(row.Amounts)
		if row.Borrowed {
			sum.Borrowed.add(row.Amounts)
		}
		sums[names] = sum
	}
	for _, d := range m.daysIn(now, since, until) {
		s, date := m.copyOf(d), d.String()
		report.Capacity.add(s.Capacity)
		for _, row := range s.Rows {
			report.Used.add(row.Amounts)
			switch {
			case q.By == ByUser && seesUser(row.UnixUser):
				add(Row{User: row.User}, row)
			case q.By == ByDay && seesUser(row.UnixUser):
				add(Row{Day: date}, row)
			case q.By == ByRole && seesRole(row.Role):
				add(Row{Role: row.Role}, row)
			case q.By == ByTeamDay && seesRole(row.Role) && seesRole(row.Role.Top()):
				add(Row{Role: row.Role.Top(), Day: date}, row)
			}
		}
	}
	report.Rows = slices.AppendSeq([]Row{}, maps.Values(sums))
	slices.SortFunc(report.Rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(b.largestPart(report.Used), a.largestPart(report.Used)),
			cmp.Compare(a.User, b.User), cmp.Compare(a.Role, b.Role))
	})
	return report, nil
}

// PartsOf returns the fractions that a has of the cpus, gpus and memory of whole.
func (a Amounts) PartsOf(whole Amounts) [3]float64 {
	part := func(x, of float64) float64 {
		if of <= 0 {
			return 0
		}
		return x / of
	}
	return [3]float64{part(a.CPUHours, whole.CPUHours), part(a.GPUHours, whole.GPUHours), part(a.MemGiBHours, whole.MemGiBHours)}
}

func (a Amounts) largestPart(whole Amounts) float64 {
	parts := a.PartsOf(whole)
	return slices.Max(parts[:])
}

// Total adds up the rows.
func (r Report) Total() (sum Amounts) {
	for _, row := range r.Rows {
		sum.add(row.Amounts)
	}
	return sum
}

func remembered[K comparable](ask func(K) bool) func(K) bool {
	answers := map[K]bool{}
	return func(k K) bool {
		if _, known := answers[k]; !known {
			answers[k] = ask(k)
		}
		return answers[k]
	}
}

func (m *Meter) daysIn(now offer.Time, since, until day) []day {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.settleAll(now)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.days)), func(d day) bool { return d < since || d > until })
}

// copyOf holds the lock for one day only, because the master waits for it.
func (m *Meter) copyOf(d day) storedDay {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.days[d] == nil { // it has just expired
		return storedDay{}
	}
	return m.days[d].stored()
}

// Roles returns what this Meter has counted for each role, together with the roles below it. The numbers never decrease.
func (m *Meter) Roles(now offer.Time) map[role.Name]*Amounts {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.settleAll(now)
	all := map[role.Name]*Amounts{}
	for _, r := range slices.Sorted(maps.Keys(m.byRole)) {
		for _, within := range append(r.Ancestors(), r) {
			addAt(all, within, *m.byRole[r])
		}
	}
	return all
}
