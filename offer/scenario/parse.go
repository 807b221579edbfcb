package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

// Parse reads a scenario file, in UTF-8, or in UTF-16 with a byte order mark. If it fails, it returns an Error
// with the case and the step, and no cases. It does not keep data.
//
// It refuses unknown options, operations and fields of steps, because they could change the results. It ignores unknown
// fields of the file and of a case.
func Parse(data []byte, b Bounds) (File, error) {
	r := reader{bounds: b.withDefaults()}
	f, err := r.file(data)
	if err != nil {
		var e *Error
		if !errors.As(err, &e) {
			err = &Error{Step: NoStep, Err: err}
		}
		return File{}, err
	}
	return f, nil
}

// reader reads the file from the beginning to the end. So it finds a list that is too long before it allocates memory
// for it.
type reader struct {
	*strictjson.Decoder
	bounds Bounds
	steps  int // steps of the current case
}

func (r *reader) file(data []byte) (f File, err error) {
	if len(data) > r.bounds.Bytes {
		return f, fmt.Errorf("more than %d bytes: %w", r.bounds.Bytes, ErrBound)
	}
	text, err := usertext.Decode(data)
	if err != nil {
		return f, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	r.Decoder = decoder(text)
	r.Count = r.count
	err = r.Members(func(key string, _ int) error {
		if !strings.EqualFold(key, "cases") {
			return r.Skip()
		}
		if err := r.atMost(r.bounds.Cases, "cases"); err != nil {
			return err
		}
		f.Cases = []Case{}
		return r.Array(func(i, _ int) error {
			c, err := r.scenario()
			if err != nil && c.Name == "" {
				return fmt.Errorf("case number %d: %w", i, err)
			}
			f.Cases = append(f.Cases, c)
			return at(c.Name, NoStep, "", err)
		})
	})
	if err == nil {
		err = r.End()
	}
	if err == nil && f.Cases == nil {
		err = fmt.Errorf(`"cases": %w`, ErrMissing)
	}
	return f, err
}

// decoder returns a decoder whose errors wrap ErrFormat, and that ignores unknown fields.
func decoder(text []byte) *strictjson.Decoder {
	d := strictjson.New(text)
	d.Lenient = true
	d.Fail = func(at int, err error) error {
		return &strictjson.Error{At: at, Err: fmt.Errorf("%w: %w", err, ErrFormat)}
	}
	return d
}

// count refuses lists and maps that are too long.
func (r *reader) count(n int) error {
	if n > r.bounds.Items {
		return fmt.Errorf("more than %d entries: %w", r.bounds.Items, ErrBound)
	}
	return nil
}

// atMost refuses a list with more than most items, without reading the items.
func (r *reader) atMost(most int, what string) error {
	begin := r.Scanner
	err := r.Array(func(i, _ int) error {
		if i == most {
			return fmt.Errorf("too many %s, at most %d are left: %w", what, most, ErrBound)
		}
		return r.Skip()
	})
	r.Scanner = begin
	return err
}

// scenario reads a case. If it returns an error, the returned case has its name if that was readable.
func (r *reader) scenario() (c Case, err error) {
	if err := r.Find("name", &c.Name); err != nil {
		return c, err
	}
	if c.Name == "" {
		return c, fmt.Errorf(`"name": %w`, ErrMissing)
	}
	r.steps = 0
	if err := usertext.Check(c.Name, ""); err != nil {
		return c, fmt.Errorf(`"name": %w`, err)
	}
	complete := false
	err = r.Members(func(key string, _ int) error {
		switch strings.ToLower(key) {
		case "seed":
			return r.Read(&c.Seed)
		case "options":
			return r.options(&c.Options)
		case "steps":
			complete = true
			c.Steps, err = r.caseSteps(c.Name)
			return err
		case "final":
			r.Count = nil // the list has an entry for each agent
			err := r.Read(&c.Final)
			r.Count = r.count
			return strictjson.Within("final", err)
		}
		return r.Skip()
	})
	if err == nil && !complete {
		err = fmt.Errorf(`"steps": %w`, ErrMissing)
	}
	return c, err
}

func (r *reader) caseSteps(name string) (steps []Step, err error) {
	if err := r.atMost(r.bounds.Steps, "steps"); err != nil {
		return nil, err
	}
	err = r.Array(func(i, _ int) error {
		s, err := r.step(0)
		steps = append(steps, s)
		return at(name, i, s.Op, err)
	})
	return steps, err
}

func (r *reader) options(o *Options) error {
	return r.Members(func(key string, _ int) error {
		if err := r.option(o, key); err != nil {
			return fmt.Errorf("options: %q: %w", key, err)
		}
		return nil
	})
}

func (r *reader) option(o *Options, key string) error {
	switch key {
	case "allocation_interval":
		d, err := r.seconds()
		if err == nil && d < 0 {
			err = fmt.Errorf("%v is negative: %w", d, ErrFormat)
		}
		o.Interval = &d
		return err
	case "fairness_exclude":
		return r.names(&o.Excluded)
	case "min_allocatable":
		var texts []string
		if err := r.Read(&texts); err != nil {
			return err
		}
		sets, err := quantitySets(texts)
		o.MinAllocatable = &sets
		return err
	case "no_min_allocatable":
		var on bool
		if err := r.Read(&on); err != nil {
			return err
		}
		if on && o.MinAllocatable == nil {
			o.MinAllocatable = &[]resource.Quantities{}
		}
		return nil
	}
	return ErrUnknownField
}

const maxNesting = 8 // of atomic in atomic

// step reads one step. If it returns an error, the returned step has its Op if that was readable.
func (r *reader) step(depth int) (s Step, err error) {
	if r.steps++; r.steps > r.bounds.Steps {
		return s, fmt.Errorf("more than %d steps: %w", r.bounds.Steps, ErrBound)
	}
	if depth > maxNesting {
		return s, fmt.Errorf("steps are nested %d levels deep: %w", depth, ErrBound)
	}
	if err := r.Find("op", &s.Op); err != nil {
		return s, err
	}
	if s.Op == "" {
		return s, fmt.Errorf(`"op": %w`, ErrMissing)
	}
	k, ok := kinds[s.Op]
	if !ok {
		return s, fmt.Errorf("%.80q: %w", s.Op, ErrUnknownOp)
	}
	var late lateFields
	var given []string
	err = r.Members(func(key string, _ int) error {
		if !slices.Contains(everywhere, key) && !slices.Contains(k.need, key) && !slices.Contains(k.may, key) {
			return fmt.Errorf("%.80q: %w", key, ErrUnknownField)
		}
		given = append(given, key)
		if err := r.field(&s, &late, key, depth); err != nil {
			return fmt.Errorf("%q: %w", key, err)
		}
		return nil
	})
	if err != nil {
		return s, err
	}
	for _, key := range k.need {
		if !slices.Contains(given, key) {
			return s, fmt.Errorf("%q: %w", key, ErrMissing)
		}
	}
	return s, late.enter(&s)
}

// lateFields has fields that can only be interpreted together with other fields.
type lateFields struct {
	quotaTexts
	defaultFilter bool
}

func (l *lateFields) enter(s *Step) error {
	if l.defaultFilter {
		s.Refuse = offer.Filter{Refuse: -1}
	}
	if s.Op == "update_quota" {
		c, err := quota.Parse(string(s.Role), l.Guarantees, l.Limits)
		if err != nil {
			return err
		}
		s.Quota = []quota.Config{c}
	}
	for i := range s.Used {
		if s.Op == "add_framework" {
			s.Used[i].Framework = s.Framework
		} else {
			s.Used[i].Agent = s.Agent
		}
	}
	return nil
}
