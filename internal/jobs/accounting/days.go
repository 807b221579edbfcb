package accounting

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// KeptDays is the number of days that are kept before the present one.
const KeptDays = 400

// day counts the days since 1970, in UTC.
type day int

const dayLength = offer.Time(24 * time.Hour)

func dayOf(t offer.Time) day { return day(t / dayLength) }

func (d day) start() offer.Time { return offer.Time(d) * dayLength }

func (d day) String() string { return time.Unix(int64(d)*24*60*60, 0).UTC().Format(time.DateOnly) }

func parseDay(text string) (day, error) {
	t, err := time.Parse(time.DateOnly, text)
	return day(t.Unix() / (24 * 60 * 60)), err
}

// Amounts multiply resources by the hours for which they were held.
type Amounts struct {
	CPUHours    float64 `json:"cpu_hours"`
	GPUHours    float64 `json:"gpu_hours"`
	MemGiBHours float64 `json:"mem_gib_hours"`
	Preemptions int     `json:"preemptions,omitempty"` // of tasks
}

func (a *Amounts) add(b Amounts) {
	a.CPUHours += b.CPUHours
	a.GPUHours += b.GPUHours
	a.MemGiBHours += b.MemGiBHours
	a.Preemptions += b.Preemptions
}

// addAt adds b to an entry of a map.
func addAt[K comparable](m map[K]*Amounts, k K, b Amounts) {
	if m[k] == nil {
		m[k] = &Amounts{}
	}
	m[k].add(b)
}

// Beyond the limits of a day, further roles and then further users are folded into these. No role can have a space.
const (
	OtherRoles role.Name = "other roles"
	OtherUsers string    = "other users"
)

// The limits of a day. The bytes are those of the stored record, so all days fit into one commit.
const (
	rolesPerUser = 50 // so that one user cannot cause the roles of others to be folded
	roleBytes    = 48 << 10
	userBytes    = 104 << 10 // for the rows whose roles are folded
	rowBytes     = 105       // of a row, without its names
	countedRoles = 1000      // of the metrics
)

// dayRecord is the use of one day.
type dayRecord struct {
	rows     map[key]*Amounts
	capacity Amounts
	changed  bool // since it was stored

	roles                map[string]int // rows of each user with a role of their own
	roleBytes, userBytes int
}

func (m *Meter) record(d day) *dayRecord {
	if m.days[d] == nil {
		m.days[d] = &dayRecord{rows: map[key]*Amounts{}, roles: map[string]int{}}
	}
	return m.days[d]
}

// count adds a size that was held for some time. The zero key stands for the agents.
func (m *Meter) count(k key, s size, from, to offer.Time) {
	if s == (size{}) {
		return
	}
	for from = max(from, (dayOf(m.now) - KeptDays).start()); from < to; {
		d := dayOf(from)
		end := min(to, (d + 1).start())
		hours := end.Sub(from).Hours()
		used, r := Amounts{CPUHours: s[0].Float() * hours, GPUHours: s[1].Float() * hours, MemGiBHours: s[2].Float() / 1024 * hours}, m.record(d)
		r.changed, from = true, end
		if k == (key{}) {
			r.capacity.add(used)
			continue
		}
		addAt(r.rows, r.place(k), used)
		if m.byRole[k.Role] == nil && len(m.byRole) >= countedRoles {
			addAt(m.byRole, OtherRoles, used)
		} else {
			addAt(m.byRole, k.Role, used)
		}
	}
}

// place returns the row that a key counts in, and reserves room for a new one.
func (r *dayRecord) place(k key) key {
	others := key{Role: OtherRoles, User: OtherUsers, UnixUser: OtherUsers}
	if r.rows[k] != nil || k == others {
		return k
	}
	if k.Role != OtherRoles && r.roles[k.User] < rolesPerUser && r.roleBytes+k.bytes() <= roleBytes {
		r.roles[k.User]++
		r.roleBytes += k.bytes()
		return k
	}
	k.Role = OtherRoles
	switch {
	case r.rows[k] != nil:
	case r.userBytes+k.bytes() <= userBytes:
		r.userBytes += k.bytes()
	default:
		return others
	}
	return k
}

// bytes returns the most that a row with this key takes in the store.
func (k key) bytes() int {
	if k.Borrowed {
		return rowBytes + len(encode(k)) + len(`,"preemptions":1000000000`)
	}
	return rowBytes + len(encode(k))
}
