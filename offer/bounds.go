package offer

import (
	"cmp"

	"github.com/proffer-go/proffer/role"
)

// Bounds limits the memory that callers can make an [Allocator] use. A field that is 0 has the default.
type Bounds struct {
	Agents         int         // 1,000,000
	Frameworks     int         // 10,000
	Roles          int         // 100,000 known roles
	Names          int         // distinct resource names: 256
	Offers         int         // outstanding per framework: 100,000; at the bound it gets no new offers
	Filters        int         // refusals per framework: 1,000,000; at the bound a refusal sets no filter
	KeptWhole      int         // jobs that keep room on agents until tasks end: as many as Rules.KeepWhole allows
	Constraints    int         // per framework and role: 1,000
	ConstraintText int         // bytes of a name, value or pattern in a constraint: 4,096
	PatternProgram int         // instructions of a pattern: 100
	Minimums       int         // alternatives in FrameworkSpec.MinAllocatable, per framework and role: 1,000
	PerRole        role.Bounds // roles per framework, depth and length of a role: the defaults of package role
}

func (b Bounds) withDefaults() Bounds {
	b.Agents = cmp.Or(max(b.Agents, 0), 1_000_000)
	b.Frameworks = cmp.Or(max(b.Frameworks, 0), 10_000)
	b.Roles = cmp.Or(max(b.Roles, 0), 100_000)
	b.Names = cmp.Or(max(b.Names, 0), 256)
	b.Offers = cmp.Or(max(b.Offers, 0), 100_000)
	b.Filters = cmp.Or(max(b.Filters, 0), 1_000_000)
	b.Constraints = cmp.Or(max(b.Constraints, 0), 1000)
	b.ConstraintText = cmp.Or(max(b.ConstraintText, 0), 4096)
	b.PatternProgram = cmp.Or(max(b.PatternProgram, 0), 100)
	b.Minimums = cmp.Or(max(b.Minimums, 0), 1000)
	return b
}
