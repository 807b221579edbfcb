package acl

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// Rules are the contents of a file. [Parse] returns them, and [Rules.Authorize] applies them. They are read-only.
type Rules struct {
	permissive bool
	lists      map[string]ruleList // by kind.list
}

// ruleList is indexed by principal. A site may have a rule for each user, and one read asks about thousands of roles.
type ruleList struct {
	rules   []rule
	named   map[string][]int // indexes of the rules that name a principal
	general []int            // indexes of those that match every principal
}

func newRuleList(rules []rule) ruleList {
	list := ruleList{rules: rules, named: map[string][]int{}}
	for i, r := range rules {
		if r.Principals.hasAll() {
			list.general = append(list.general, i)
		}
		for _, name := range r.Principals.Values {
			list.named[name] = append(list.named[name], i)
		}
	}
	return list
}

// firstMatch returns the index of the rule that decides, or -1.
func (l ruleList) firstMatch(principal, object string) int {
	first := -1
	for _, candidates := range [][]int{l.named[principal], l.general} {
		for _, i := range candidates {
			if first >= 0 && i >= first {
				break
			}
			if l.rules[i].Objects.has(object) {
				first = i
			}
		}
	}
	return first
}

// rule allows or refuses requests of some principals about some objects.
type rule struct{ Principals, Objects set }

// set is a set of principals or objects.
type set struct {
	Type     string      `json:"type"` // "" and SOME: the Values
	Values   []string    `json:"values"`
	subtrees []role.Name // the Values that end in /%, without that ending
}

const (
	some  = "SOME"
	every = "ANY"
	none  = "NONE"
)

// has reports whether s matches a name. "" is an unauthenticated principal; only ANY and NONE match it.
func (s set) has(name string) bool {
	return s.hasAll() || slices.Contains(s.Values, name) || slices.ContainsFunc(s.subtrees, role.Name(name).IsStrictSubroleOf)
}

func (s set) hasAll() bool { return s.Type == every || s.Type == none }

func (r rule) allows() bool { return r.Principals.Type != none && r.Objects.Type != none }

// Authorize is a function for master.Config.Authorize, and for agents (see AccessSandbox). The error names the rule that refuses
// the request.
func (r *Rules) Authorize(q master.Request) error {
	if q.Call == (msg.SubscribeEvents{}) {
		return r.seesAll(q.Principal)
	}
	i := slices.IndexFunc(kinds, func(k kind) bool { return k.judges(q) })
	if i < 0 {
		return nil
	}
	k, object, about := kinds[i], "", ""
	if of := objectOf[k.objects]; of != nil {
		object = of(q)
		about = fmt.Sprintf(" for %s %q", k.objects, object)
	}
	list := r.lists[k.list]
	if q.Action == AccessSandbox && q.User == "" {
		if r.allowsAll(list, q.Principal) {
			return nil
		}
		return fmt.Errorf("its user is not known, and %s does not allow all users", k.list)
	}
	n := list.firstMatch(q.Principal, object)
	switch {
	case n < 0 && r.permissive, n >= 0 && list.rules[n].allows():
		return nil
	case n < 0:
		return fmt.Errorf("no rule of %s allows it%s", k.list, about)
	}
	return fmt.Errorf("%s[%d] refuses it%s", k.list, n, about)
}

// seesAll returns an error if a rule may hide something from the principal. Streams of events hide nothing.
func (r *Rules) seesAll(principal string) error {
	for _, k := range kinds {
		if k.ofRows() && !r.allowsAll(r.lists[k.list], principal) {
			return fmt.Errorf("events show everything, and %s may hide some of it; use the reads instead", k.list)
		}
	}
	return nil
}

// allowsAll reports whether list allows a principal all objects.
func (r *Rules) allowsAll(list ruleList, principal string) bool {
	for _, x := range list.rules {
		switch {
		case !x.Principals.has(principal):
		case !x.allows():
			return false
		case x.Objects.Type == every:
			return true
		}
	}
	return r.permissive
}
