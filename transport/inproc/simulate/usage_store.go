package simulate

import (
	"time"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/inproc"
)

// This file loads and stores the meters of the masters, as internal/jobs/runs does in real time. The store has the faults of the registry.

const writeInterval = 2 * time.Minute

func (x *usage) clock(t *term) offer.Time { return x.w.c.Now().Add(x.ahead[t.node]) }

// outcome says whether a write of t would reach the store now, and what t would hear.
func (x *usage) outcome(t *term) (lands bool, err error) {
	for _, f := range x.faults {
		switch {
		case f.Kind == inproc.CommitLost, f.Kind == inproc.CommitRefused, f.Kind == inproc.Pause && f.A == t.node:
			return false, inproc.ErrFaulty
		case f.Kind == inproc.CommitUnsure:
			err = inproc.ErrFaulty
		}
	}
	return true, err
}

// load reads the store after a while, so agents may return first. From then on earlier leaders cannot write.
func (x *usage) load(t *term) {
	x.w.c.After(drawer{x.rng}.within(20*time.Second), func() {
		switch _, err := x.outcome(t); {
		case x.terms[t.node] != t || !x.w.leads(t.node):
		case err != nil:
			x.load(t)
		default:
			x.w.say("%s reads the stored use", t.node)
			x.writer = t
			t.meter.Load(x.clock(t), x.data)
			x.keepWriting(t)
		}
	})
}

func (x *usage) keepWriting(t *term) {
	x.w.c.After(writeInterval, func() {
		if x.terms[t.node] == t {
			x.write(t)
			x.keepWriting(t)
		}
	})
}

func (x *usage) write(t *term) {
	if x.writer != t {
		return
	}
	lands, err := x.outcome(t)
	changed := false
	_ = t.meter.Store(x.clock(t), func(ops []registry.Op) error {
		if lands {
			registry.Apply(x.data, ops)
		}
		changed = true
		return err
	})
	if lands {
		x.w.say("%s stores the use", t.node)
		x.w.judge(x, x.written(t, changed))
	}
}

// died: half of the masters have time for a last write.
func (x *usage) died(n msg.Node) {
	if t := x.terms[n]; t != nil && x.rng.IntN(2) == 0 {
		x.write(t)
	}
	delete(x.terms, n)
	if x.w.isAgent(n) {
		x.crashed[n] = x.w.c.Now()
	}
}

// read returns what proffer usage would show after a restart.
func (x *usage) read() sums {
	var m accounting.Meter
	m.Load(x.w.c.Now(), x.data)
	all := sums{}
	add := func(row string, a accounting.Amounts) {
		all[row] = [...]float64{a.CPUHours * 3600, a.GPUHours * 3600, a.MemGiBHours * 3600 * 1024}
	}
	everybody := accounting.Viewer{SeesUser: func(string) bool { return true }, SeesRole: func(role.Name) bool { return true }}
	for _, by := range []string{accounting.ByUser, accounting.ByRole} {
		report, _ := m.Report(x.w.c.Now(), accounting.Query{Since: "1970-01-01", Until: "2200-01-01", By: by}, everybody) // a valid query
		add(capacityRow, report.Capacity)
		for _, row := range report.Rows {
			add(by+" "+row.User+string(row.Role), row.Amounts)
		}
	}
	return all
}
