package explain

import (
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// This file tells a misspelt function from a job whose kind of worker has not come yet.

// FunctionNote returns taskmeta.WouldFit or WouldNotFit if no worker that a shape allows has its function. Otherwise it returns "".
func (in *Inspector) FunctionNote(f offer.FrameworkID, r role.Name, s offer.Shape) string {
	switch found := in.survey(f, r, s); {
	case found == nil || found.functionAside == nil:
		return ""
	case found.functionAside.offered < max(s.Members, 1):
		return taskmeta.WouldNotFit
	}
	return taskmeta.WouldFit
}

// AsksForFunction reports whether the constraints of a shape keep it off the workers that lack its function.
func AsksForFunction(s offer.Shape) bool {
	return slices.ContainsFunc(s.Constraints, func(g offer.ConstraintGroup) bool { return slices.ContainsFunc(g.Attributes, isAboutFunction) })
}

func isAboutFunction(c offer.Constraint) bool {
	return c.Name == taskmeta.FunctionsAttribute || taskmeta.IsFunctionAttribute(c.Name)
}

func withoutFunction(s offer.Shape) offer.Shape {
	groups := s.Constraints
	s.Constraints = nil

	for _, group := range groups {
		group.Attributes = slices.DeleteFunc(slices.Clone(group.Attributes), isAboutFunction)
		if len(group.Attributes) == 0 { // it allows every worker
			s.Constraints = nil
			break
		}
		s.Constraints = append(s.Constraints, group)
	}
	return s
}
