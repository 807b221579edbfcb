package offer

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/internal/entitle"
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file records the steps of a look for Explain. explain_cuts.go reads them.

// cut is a step of a look that may have reduced the room.
type cut struct {
	gate   Gate
	left   resource.Resources
	reason string // of kept room or a pool; for other quota, the sentence depends on what is needed

	claimant role.Name // the role of the job for which room is kept on the agent, or ""
}

// traceKept records for Explain what kept room leaves of g.
func (cy *cycle) traceKept(g *agent, x keep.Cut) {
	if cy.trace == nil {
		return
	}

	step := cut{gate: GateKept, left: x.Left, reason: cy.a.keptReason(g, x)}
	switch x.Cause {
	case keep.ForRecovery:
		step.gate = GateHeld
	case keep.ForClaim:
		step.claimant = cy.a.clients.list[x.Client].role.name
	}
	*cy.trace = append(*cy.trace, step)
}

// traceQuota records for Explain what quota leaves.
func (cy *cycle) traceQuota(s *entitle.Share) {
	if cy.trace != nil && s.Cut != 0 {
		*cy.trace = append(*cy.trace, cut{gate: Gate(s.Cut), left: s.Res})
	}
}

// keptReason says why room of g is withheld.
func (a *allocState) keptReason(g *agent, x keep.Cut) string {
	switch d := a.clients.list[x.Client]; {
	case x.Cause == keep.ForRecovery:
		return "after a failover, free room waits up to 30 seconds for the frameworks that it may have been kept for"
	case x.Cause == keep.ForRest:
		return fmt.Sprintf("a task has just ended on agent %q, and its room waits a moment for the next one of its framework", g.id)
	case x.Cause == keep.ForService:
		return fmt.Sprintf("a service of framework %q has ended on agent %q, and its room waits up to 20 seconds for its restart", d.framework.id, g.id)
	case x.Cause == keep.BelowLimit && x.Role == keep.BeyondGuarantees:
		return fmt.Sprintf("the room that guarantees leave is kept for a task of framework %q", d.framework.id)
	case x.Cause == keep.BelowLimit:
		return fmt.Sprintf("the room below the limit of role %q is kept for a task of framework %q", a.roles.list[x.Role].name, d.framework.id)
	case x.Kept().Get("cpus") >= a.usable(d, g.total).Quantity("cpus"):
		return fmt.Sprintf("agent %q is kept whole for framework %q in role %q", g.id, d.framework.id, d.role.name)
	default:
		return fmt.Sprintf("%s of agent %q is kept for framework %q in role %q", x.Kept(), g.id, d.framework.id, d.role.name)
	}
}
