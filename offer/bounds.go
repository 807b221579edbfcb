package offer

import (
	"cmp"

	"github.com/proffer-go/proffer/role"
)

// Bounds limits the size of an [Allocator], so that untrusted frameworks and agents cannot exhaust its memory. A call that would exceed a
// bound returns [ErrTooMany], unless the field's comment says otherwise. A field that is 0 has its default.
type Bounds struct {
	Agents         int         // default 1,000,000
	Frameworks     int         // default 10,000
	Roles          int         // known roles; default 100,000
	Names          int         // distinct resource names; default 256
	Offers         int         // outstanding offers per framework, beyond which it gets no more; default 100,000
	Filters        int         // decline filters per framework, beyond which new ones are ignored; default 1,000,000
	KeptWhole      int         // waiting jobs with kept room ([Rules.KeepWhole]), beyond which others get none; default unlimited
	Constraints    int         // constraints per framework and role; default 1,000
	ConstraintText int         // bytes of a name, value or pattern in a constraint; default 4,096
	PatternProgram int         // instructions of a constraint's compiled regular expression; default 100
	Minimums       int         // alternatives in [FrameworkSpec.MinAllocatable], per framework and role; default 1,000
	PerRole        role.Bounds // roles per framework, and the depth and length of their names; its errors are those of package role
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
