package explain

import (
	"fmt"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file explains a task that waits although its role's guarantee is unmet. Headroom is a sum over the cluster, so it gathers where
// nobody can use it, such as on CPUs without free memory.

// strandedGuarantee returns a sentence if the guarantee that covers w has enough free resources. Call it only if no agent that suits w has
// room for it, so that these must lie elsewhere.
func (e *Explainer) strandedGuarantee(w Task) string {
	owner, found := e.nearestGuarantee(w.Role)
	if !found || w.Borrows || !e.Reader.SeesQuota(owner) {
		return ""
	}

	isCovered := false
	for name := range e.roles[owner].Guarantee.All() {
		need := w.Unit.Get(name) * resource.Scalar(max(w.Shape.Members, 1))
		if need > e.heldBackFor(limitKey{owner, name}) {
			return ""
		}
		isCovered = isCovered || need > 0
	}
	if !isCovered {
		return ""
	}

	return fmt.Sprintf(". The guarantee of role %q is not met: the free resources that are held back for it lie on agents where this task "+
		"cannot run. To keep them on a suitable agent, reserve them there (proffer reserve)", owner)
}

func (e *Explainer) nearestGuarantee(r role.Name) (_ role.Name, found bool) {
	for exists := e.anyUnmet; exists; r, exists = r.Parent() {
		if !e.roles[r].Guarantee.IsEmpty() {
			return r, true
		}
	}
	return "", false
}

// heldBackFor returns the headroom of a guarantee, without that of its sub-roles' guarantees. It asks the allocator once for each.
func (e *Explainer) heldBackFor(key limitKey) resource.Scalar {
	if held, isKnown := e.heldBack[key]; isKnown {
		return held
	}

	own, _ := e.Allocator.QuotaMetrics(key.role, key.name)
	held := own.HeldBack
	for _, child := range e.guaranteedBelow[key.role] {
		books, _ := e.Allocator.QuotaMetrics(child, key.name)
		held -= books.HeldBack
	}

	e.heldBack[key] = held
	return held
}
