package offertest

import (
	"sync"

	"github.com/proffer-go/proffer/internal/test/pace"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/transport/host"
)

// audits says after which steps the machines check their own books. Such an audit costs as much as the cluster is large, so one after
// every step would make a test quadratic. Wrong books nearly always stay wrong, so a later audit finds them, too.
//
// It counts and reads no clock, so equal runs have equal audits. Any goroutine may call it.
type audits struct {
	mu      sync.Mutex
	rows    int // an upper bound of the agents, frameworks and tasks in the books
	steps   int
	checked int // rows, in all audits so far
}

const (
	freeRows    = 5000 // until so many are checked, every step has an audit
	stepsPerRow = 16   // after that, so many steps pay for the check of one row
)

func (a *audits) observe(o host.Observation) {
	e, _ := o.What.(host.MasterEvent)
	switch e.Event.(type) {
	case master.AgentAdded, master.FrameworkAdded, master.TaskAdded:
		a.mu.Lock()
		defer a.mu.Unlock()
		a.rows++
	}
}

// due counts a step, and reports whether an audit follows it.
func (a *audits) due() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.steps++
	if a.checked+a.rows > freeRows+a.steps/stepsPerRow {
		return pace.AuditEveryStep
	}
	a.checked += a.rows
	return true
}

// audit lets each machine check its own books now.
func (c *Cluster) audit() {
	c.t.Helper()
	c.engine.audit()
	c.judge(nil)
}
