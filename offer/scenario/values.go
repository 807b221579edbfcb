package scenario

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// Bounds limits the size of a file. A field that is 0 has its default.
type Bounds struct {
	Bytes int // of the uncompressed text: 256 MiB
	Cases int // 100,000
	Steps int // per case, those inside atomic and expanded counted: 1,000,000
	Items int // entries of one list or map of a step: 100,000
}

func (b Bounds) withDefaults() Bounds {
	set := func(field *int, def int) {
		if *field <= 0 {
			*field = def
		}
	}
	set(&b.Bytes, 256<<20)
	set(&b.Cases, 100_000)
	set(&b.Steps, 1_000_000)
	set(&b.Items, 100_000)
	return b
}

// MaxBytes returns how much of a file a reader must read at most. If there is one more byte, Parse fails.
func (b Bounds) MaxBytes() int { return b.withDefaults().Bytes }

// File is a scenario file, as [Parse] returns it.
type File struct {
	Cases []Case
}

// Case is one scenario.
type Case struct {
	Name    string
	Seed    uint64 // the seed that generated the case; 0 if there is none
	Options Options
	Steps   []Step
	Final   *Final // the record of the end; nil: no record
}

// Options change the rules for a case.
type Options struct {
	Interval       *time.Duration         // interval of the timer; nil: 1 s
	Excluded       []string               // names that are ignored in shares
	MinAllocatable *[]resource.Quantities // nil: the minimum of the rules; an empty list: no minimum
}

// Step is one event. Op says which fields have a meaning. The others are zero.
type Step struct {
	Op        string
	Agent     offer.AgentID
	Framework offer.FrameworkID
	Role      role.Name
	Resources *resource.Resources // the agent's total, or the resources to return or move

	// Fields of agents.
	Hostname          string               // empty: the agent's id, or unchanged
	Attributes        *resource.Attributes // nil: none, or unchanged
	AgentCapabilities map[string]bool      // nil: all, or unchanged

	// Fields of frameworks.
	Roles          []role.Name // also of suppress and revive; empty: all
	Suppressed     []role.Name
	Capabilities   offer.Capability
	Inactive       bool
	MinAllocatable map[role.Name][]resource.Quantities
	Constraints    offer.Constraints

	Used []Use // of add_agent and add_framework

	Refuse     offer.Filter       // of recover and decline_all; zero: no filter
	Offered    resource.Resources // of update_allocation
	Operations []reservation.Op   // of update_allocation and update_available
	Weights    []role.Weight
	Quota      []quota.Config
	Hosts      []string // of whitelist; nil: all hosts
	Expected   int      // agents, of recover_state
	Advance    time.Duration
	Ops        []Step // of atomic
	Expanded   []Step // of decline_all, as recorded; nil: no record

	Recorded Recorded
}

// Use has the resources that a framework uses on an agent in a role.
type Use struct {
	Agent     offer.AgentID
	Framework offer.FrameworkID
	Role      role.Name
	Resources resource.Resources
}

// Recorded has the recorded results of a step. Nil fields were not recorded and are not compared. Inner steps have no
// Runs and no Offers.
type Recorded struct {
	Runs      *uint64
	Offers    *Offers
	OK        *bool               // of update_available: whether it succeeded
	Resulting *resource.Resources // of update_allocation
}
