package scenario

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// field reads one field of a step.
func (r *reader) field(s *Step, late *lateFields, key string, depth int) (err error) {
	switch key {
	case "agent":
		return name(r, &s.Agent)
	case "framework":
		return name(r, &s.Framework)
	case "hostname":
		return name(r, &s.Hostname)
	case "role":
		if err := r.Read(&s.Role); err != nil {
			return err
		}
		return s.Role.Validate()
	case "roles":
		return r.roles(&s.Roles)
	case "suppressed_roles":
		return r.roles(&s.Suppressed)
	case "resources":
		s.Resources = new(resource.Resources)
		return r.resources(s.Resources)
	case "offered":
		return r.resources(&s.Offered)
	case "used":
		return r.uses(s)
	case "capabilities":
		return r.capabilities(s)
	case "active":
		on := true
		err = r.Read(&on)
		s.Inactive = !on
	case "min_allocatable":
		s.MinAllocatable = make(map[role.Name][]resource.Quantities)
		return table(r, func(n role.Name, texts []string) error {
			s.MinAllocatable[n], err = quantitySets(texts)
			return err
		})
	case "attributes":
		var text string
		if err := r.Read(&text); err != nil {
			return err
		}
		attributes, err := resource.ParseAttributes(text)
		s.Attributes = &attributes
		return err
	case "constraints":
		return r.constraints(s)
	case "refuse_seconds":
		s.Refuse.Refuse, err = r.seconds()
	case "default_filter":
		return r.Read(&late.defaultFilter)
	case "operations":
		s.Operations, err = r.operations()
	case "weights":
		return table(r, func(n role.Name, w float64) error {
			s.Weights = append(s.Weights, role.Weight{Role: n, Weight: w})
			return nil
		})
	case "guarantees":
		return r.Read(&late.Guarantees)
	case "limits":
		return r.Read(&late.Limits)
	case "hosts":
		return r.names(&s.Hosts)
	case "expected_agents":
		return r.Read(&s.Expected)
	case "quotas":
		return table(r, func(n role.Name, t quotaTexts) error {
			c, err := quota.Parse(string(n), t.Guarantees, t.Limits)
			s.Quota = append(s.Quota, c)
			return err
		})
	case "seconds":
		if s.Advance, err = r.seconds(); err == nil && s.Advance < 0 {
			err = fmt.Errorf("%v: seconds must not be negative: %w", s.Advance, ErrFormat)
		}
	case "ops":
		s.Ops, err = r.inner(depth)
	case "expanded":
		s.Expanded, err = r.expanded(depth)
	default:
		return r.recorded(&s.Recorded, key)
	}
	return err
}

// recorded reads the records of a step, and skips notes for people.
func (r *reader) recorded(rec *Recorded, key string) error {
	switch key {
	case "allocation_runs":
		return r.Read(&rec.Runs)
	case "offers":
		return r.Read(&rec.Offers)
	case "result":
		return r.outcome(rec)
	case "resulting":
		rec.Resulting = new(resource.Resources)
		return r.resources(rec.Resulting)
	}
	return r.Skip()
}

// outcome reads a result: ok, error or failed. The last two may have a reason after a colon.
func (r *reader) outcome(rec *Recorded) error {
	var s string
	if err := r.Read(&s); err != nil {
		return err
	}
	word, _, _ := strings.Cut(s, ":")
	ok := s == "ok"
	if !ok && word != "error" && word != "failed" {
		return fmt.Errorf("%.80q is unknown, write ok, error or failed: %w", s, ErrFormat)
	}
	rec.OK = &ok
	return nil
}

// name reads a name, which must not be empty.
func name[T ~string](r *reader, to *T) error {
	if err := r.Read(to); err != nil {
		return err
	}
	if *to == "" {
		return fmt.Errorf("it is empty: %w", ErrFormat)
	}
	return visible(string(*to))
}

// visible refuses a name with invisible characters, because people could confuse it with another one.
func visible(name string) error {
	if strings.Trim(name, " ") != name {
		return fmt.Errorf("%.80q: remove the space before or after it: %w", name, ErrFormat)
	}
	if err := usertext.Check(name, ""); err != nil {
		return fmt.Errorf("%.80q: %w: %w", name, ErrFormat, err)
	}
	return nil
}

// names reads a list of names.
func (r *reader) names(to *[]string) error {
	if err := r.Read(to); err != nil {
		return err
	}
	for _, name := range *to {
		if err := visible(name); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) roles(to *[]role.Name) error {
	if err := r.Read(to); err != nil {
		return err
	}
	for _, n := range *to {
		if err := n.Validate(); err != nil {
			return err
		}
	}
	return nil
}

// constraints reads the JSON of offer.Constraints, and also makes the checks that are otherwise left to an allocator.
func (r *reader) constraints(s *Step) error {
	if err := r.Read(&s.Constraints); err != nil {
		return err
	}
	for _, n := range slices.Sorted(maps.Keys(s.Constraints)) {
		for _, g := range s.Constraints[n] {
			for _, c := range g.Attributes {
				if err := visible(c.Name); err != nil {
					return fmt.Errorf("role %q: attribute: %w", n, err)
				}
			}
		}
	}
	return nil
}

// seconds reads a number of seconds, and limits it to about 290 years.
func (r *reader) seconds() (time.Duration, error) {
	var s float64
	if err := r.Read(&s); err != nil {
		return 0, err
	}
	ns := s * float64(time.Second)
	const most = float64(math.MaxInt64) / 1.01
	return time.Duration(max(-most, min(most, ns))), nil
}

// collection has resources in the form of scenario files: a text, or a list of Resource messages.
type collection struct{ resource.Resources }

func (c *collection) UnmarshalJSON(b []byte) (err error) {
	switch b[0] {
	case '[':
		c.Resources, err = resource.DecodeJSON(b)
		return err
	case '"':
		text, err := strictjson.New(b).ReadString()
		if err != nil {
			return err
		}
		c.Resources, err = resource.Parse(text)
		return err
	}
	return fmt.Errorf("resources must be a text or a list: %w", ErrFormat)
}

func (r *reader) resources(to *resource.Resources) error {
	var c collection
	err := r.Read(&c)
	*to = c.Resources
	return err
}

// table reads an object and calls each for its members, sorted by role.
func table[T any](r *reader, each func(n role.Name, v T) error) error {
	var members map[role.Name]*T
	if err := r.Read(&members); err != nil {
		return err
	}
	for _, n := range slices.Sorted(maps.Keys(members)) {
		if members[n] == nil {
			continue
		}
		err := n.Validate()
		if err == nil {
			err = each(n, *members[n])
		}
		if err != nil {
			return fmt.Errorf("role %.80q: %w", n, err)
		}
	}
	return nil
}

// uses reads {framework: {role, resources}} of an agent, or {agent: {role, resources}} of a framework. A value may also
// be a list.
func (r *reader) uses(s *Step) error {
	type use struct {
		Role      role.Name   `json:"role"`
		Resources *collection `json:"resources"`
	}
	err := r.Members(func(key string, _ int) error {
		key = strings.Clone(key) // do not keep the text in memory
		list := make([]use, 1)
		var to any = &list[0]
		if r.Peek() == '[' {
			to = &list
		}
		err := r.Read(to)
		if err == nil && key == "" {
			err = fmt.Errorf("the name is missing: %w", ErrFormat)
		}
		if err == nil {
			err = visible(key)
		}
		for _, u := range list {
			if err == nil {
				err = u.Role.Validate()
			}
			if err == nil && u.Resources == nil {
				err = fmt.Errorf("it has no resources: %w", ErrFormat)
			}
			if err != nil {
				break
			}
			x := Use{Framework: offer.FrameworkID(key), Role: u.Role, Resources: u.Resources.Resources}
			if strings.HasSuffix(s.Op, "_framework") {
				x.Framework, x.Agent = "", offer.AgentID(key)
			}
			s.Used = append(s.Used, x)
		}
		if err != nil {
			return fmt.Errorf("%.80q: %w", key, err)
		}
		return r.count(len(s.Used))
	})
	slices.SortStableFunc(s.Used, func(a, b Use) int {
		return cmp.Or(cmp.Compare(a.Framework, b.Framework), cmp.Compare(a.Agent, b.Agent))
	})
	return err
}

func (r *reader) capabilities(s *Step) error {
	var list []string
	if err := r.Read(&list); err != nil {
		return err
	}
	if strings.HasSuffix(s.Op, "_agent") {
		s.AgentCapabilities = make(map[string]bool)
	}
	for _, name := range list {
		bit, ok := frameworkCapabilities[name]
		if s.AgentCapabilities != nil {
			ok = agentCapabilities[name]
			s.AgentCapabilities[name] = true
		}
		if !ok {
			return fmt.Errorf("capability %.80q is not known: %w", name, ErrFormat)
		}
		s.Capabilities |= bit
	}
	return nil
}

func quantitySets(texts []string) ([]resource.Quantities, error) {
	sets := []resource.Quantities{}
	for _, t := range texts {
		q, err := resource.ParseQuantities(t)
		if err != nil {
			return nil, err
		}
		sets = append(sets, q)
	}
	return sets, nil
}

// quotaTexts has the quota of a role, as text.
type quotaTexts struct {
	Guarantees string `json:"guarantees"`
	Limits     string `json:"limits"`
}

// operations reads [{type, resources}].
func (r *reader) operations() (ops []reservation.Op, err error) {
	var list []struct {
		Type      string      `json:"type"`
		Resources *collection `json:"resources"`
	}
	if err := r.Read(&list); err != nil {
		return nil, err
	}
	for i, o := range list {
		if o.Resources == nil {
			return nil, fmt.Errorf("operation %d: it has no resources: %w", i, ErrFormat)
		}
		op, err := operation(o.Type, o.Resources.Resources)
		if err != nil {
			return nil, fmt.Errorf("operation %d: %w", i, err)
		}
		ops = append(ops, op)
	}
	return ops, nil
}

func operation(kind string, r resource.Resources) (reservation.Op, error) {
	switch kind {
	case "RESERVE":
		return reservation.Reserve{Resources: r}, nil
	case "UNRESERVE":
		return reservation.Unreserve{Resources: r}, nil
	case "CREATE":
		return reservation.Create{Volumes: r}, nil
	case "DESTROY":
		return reservation.Destroy{Volumes: r}, nil
	}
	return nil, fmt.Errorf("type %.80q: %w", kind, ErrUnknownOp)
}

// inner reads the steps inside a step.
func (r *reader) inner(depth int) ([]Step, error) {
	if err := r.atMost(r.bounds.Steps-r.steps, "steps"); err != nil {
		return nil, err
	}
	list := []Step{}
	err := r.Array(func(i, _ int) error {
		s, err := r.step(depth + 1)
		if err == nil && (s.Recorded.Offers != nil || s.Recorded.Runs != nil) {
			err = fmt.Errorf("put offers and allocation_runs into the outer step: %w", ErrFormat)
		}
		if err != nil {
			return within(i, s.Op, err)
		}
		list = append(list, s)
		return nil
	})
	return list, err
}

// expanded reads the steps that a decline_all was expanded to. All of them must be recovers.
func (r *reader) expanded(depth int) ([]Step, error) {
	list, err := r.inner(depth)
	for _, s := range list {
		if s.Op != "recover" {
			return nil, fmt.Errorf("%q is not allowed here, only recover: %w", s.Op, ErrFormat)
		}
	}
	return list, err
}
