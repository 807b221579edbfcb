package wiring

import (
	"slices"
	"sync"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// JobsReport is what only a scheduler knows of its jobs. The web page shows it for the schedulers in its master's process.
type JobsReport struct {
	Framework offer.FrameworkID
	Waiting   []WaitingJobs // of the roles for which the master's reason is not enough
	Failed    []FailedCall  // the latest ones
}

// WaitingJobs are jobs of one role that wait for the same cause.
type WaitingJobs struct {
	Role   role.Name
	First  string // the id of the earliest one
	Count  int
	Needs  resource.Quantities
	Reason string
	Never  bool
}

// FailedCall is a call of Do whose failure the master does not know.
type FailedCall struct {
	Job      string
	Role     role.Name
	Function string
	Needs    resource.Resources
	Cause    string
	At       offer.Time

	Task  string // that was killed for it; "": it had none
	Agent offer.AgentID
}

// A reporter is a *batch.Scheduler, or embeds one.
type reporter interface{ Report() JobsReport }

// neighbour is a scheduler in the process of its master.
type neighbour struct{ master, scheduler any }

// neighbours has only schedulers that run, so it keeps no master in memory.
var neighbours struct {
	sync.Mutex
	all []*neighbour
}

// AddNeighbour lets JobsAt find a scheduler by its *host.MasterNode, until remove is called.
func AddNeighbour(master, scheduler any) (remove func()) {
	added := &neighbour{master, scheduler}

	neighbours.Lock()
	defer neighbours.Unlock()
	neighbours.all = append(neighbours.all, added)

	return func() {
		neighbours.Lock()
		defer neighbours.Unlock()
		neighbours.all = slices.DeleteFunc(neighbours.all, func(n *neighbour) bool { return n == added })
	}
}

// JobsAt returns the reports of the schedulers beside a *host.MasterNode.
func JobsAt(master any) (reports []JobsReport) {
	neighbours.Lock()
	all := slices.Clone(neighbours.all)
	neighbours.Unlock()

	for _, n := range all {
		if n.master != master {
			continue
		}
		if s, ok := n.scheduler.(reporter); ok {
			reports = append(reports, s.Report())
		}
	}
	return reports
}
