package simulate

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// regular: only tasks of preemptible frameworks are preempted (docs/lending.md). The invariant space checks that no agent runs more than
// it has, and starts that preempted jobs run again.
type regular struct {
	nothing
	w *world
}

func (*regular) name() string { return "regular task preempted" }

func (x *regular) observe(o host.Observation) error {
	sent, _ := o.What.(host.Sent)
	if u, ok := sent.Body.(msg.StatusUpdate); ok && u.Status.Reason == msg.ReasonContainerPreempted && !x.w.borrowers[u.Framework] {
		return fmt.Errorf("%s preempts task %s of %s", o.Node, u.Status.Task, u.Framework)
	}
	return nil
}

func (t *tenant) borrows() bool { return t.spec.Preemptible && t.w.plan.Lend > 0 }

// viewOf returns the part of s that counts for a framework. Regular work is scheduled as if there were no borrowers, and borrowers may
// have what is only offered to regular work.
func (w *world) viewOf(f offer.FrameworkID, s master.Snapshot) master.Snapshot {
	s.Offers = slices.DeleteFunc(slices.Clone(s.Offers), func(o msg.Offer) bool { return w.borrowers[o.Framework] != w.borrowers[f] })
	if !w.borrowers[f] {
		s.Tasks = slices.DeleteFunc(slices.Clone(s.Tasks), func(t master.TaskReport) bool { return w.borrowers[t.Framework] })
		s.Executors = slices.DeleteFunc(slices.Clone(s.Executors), func(e master.ExecutorReport) bool { return w.borrowers[e.Info.Framework] })
	}
	return s
}

// noteBorrower follows the masters, because a scheduler may never hear its id.
func (w *world) noteBorrower(o host.Observation) {
	e, _ := o.What.(host.MasterEvent)
	if added, ok := e.Event.(master.FrameworkAdded); ok && w.plan.Lend > 0 && added.Framework.Info.Preemptible() {
		w.borrowers[added.Framework.Info.ID] = true
	}
}
