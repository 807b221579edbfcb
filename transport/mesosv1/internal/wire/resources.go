package wire

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Resources is a list of resources. It is read in the old or new reservation format, and written in the one that the framework understands.
func Resources(o *Object, name string, v *resource.Resources) {
	Own(o, name, May, !v.IsEmpty(), func(b []byte) (err error) {
		*v, err = o.decodeResources(b)
		return o.sense(name, err)
	}, func() ([]byte, error) { return v.AppendJSON(nil, o.Form.resources()) })
}

// maxCachedResources limits codec.resources.
const maxCachedResources = 1024

func (c *codec) decodeResources(b []byte) (resource.Resources, error) {
	if r, known := c.resources[string(b)]; known {
		return r, nil
	}

	r, err := resource.DecodeJSON(asList(b))
	hasRoom := c.resources != nil && len(c.resources) < maxCachedResources
	if err == nil && hasRoom {
		c.resources[string(b)] = r
	}
	return r, err
}

// sense stores an error about resources with a valid format but invalid content. See codec.unfit.
func (o *Object) sense(name string, err error) error {
	if err == nil || errors.Is(err, resource.ErrSyntax) || errors.Is(err, resource.ErrNotNumber) {
		return err
	}
	if o.unfit == nil {
		o.at(name, -1, func() { o.unfit = o.fault(err) })
	}
	return nil
}

// asList returns b. If b is a single object, it adds brackets.
func asList(b []byte) []byte {
	if b[0] == '{' {
		return slices.Concat([]byte{'['}, b, []byte{']'})
	}
	return b
}

// FormOf returns the format of messages for a framework.
func FormOf(c msg.Capabilities, master *Address, content string) Form {
	return Form{Content: content, MultiRole: c.MultiRole, Refinement: c.ReservationRefinement, Master: master}
}

func (f Form) resources() resource.Form {
	switch {
	case f.Operator:
		return resource.Endpoint
	case f.Master == nil || f.Refinement:
		return resource.PostRefinement // a master reads all formats
	}
	return resource.PreRefinement
}

// allocated returns r as an offer to the role shows it.
func (f Form) allocated(r resource.Resources, n role.Name) resource.Resources {
	if !f.MultiRole || n == "" {
		return r
	}
	return r.Allocate(n)
}

// amountsByName is a map from names to amounts.
func amountsByName(o *Object, name string, there bool, v interface {
	json.Marshaler
	json.Unmarshaler
}) {
	Own(o, name, May, there, func(b []byte) error { return readAmounts(b, v) }, v.MarshalJSON)
}

// readAmounts reads {"value": n}, as in Mesos. It refuses a text and plain numbers, which package resource would also accept.
func readAmounts(b []byte, v json.Unmarshaler) (err error) {
	if b[0] == '"' {
		return fmt.Errorf("an object is expected, not %.40s", b)
	}
	if b[0] == '{' {
		members(b, func(name, value []byte) bool {
			if value[0] != '{' && string(value) != "null" {
				err = fmt.Errorf(`%.80s: {"value": n} is expected, not %.40s`, name, value)
			}
			return err == nil
		})
	}
	if err == nil {
		err = v.UnmarshalJSON(b)
	}
	return err
}

// Quantities is a list of amounts in the format of resources.
func Quantities(o *Object, name string, v *resource.Quantities) {
	Own(o, name, May, !v.IsEmpty(), func(b []byte) error {
		r, err := resource.DecodeJSON(asList(b), resource.ForeignNames())
		*v = r.Quantities()
		return err
	}, func() ([]byte, error) {
		var list []resource.Resource
		for name, amount := range v.All() {
			list = append(list, resource.Resource{Name: name, Kind: resource.KindScalar, Scalar: amount})
		}
		r, err := resource.Build([]resource.Option{resource.ForeignNames()}, list...)
		if err != nil {
			return nil, err
		}
		return r.AppendJSON(nil, o.Form.resources())
	})
}

// single is one resource.
func single(o *Object, name string, v *resource.Resource) {
	Own(o, name, Must, true, func(b []byte) error { return o.sense(name, v.UnmarshalJSON(b)) }, func() ([]byte, error) { return v.AppendJSON(nil, o.Form.resources()) })
}

func attributes(o *Object, name string, v *resource.Attributes) {
	Own(o, name, May, v.Len() > 0, func(b []byte) error {
		if b[0] == '"' { // package resource would read it as the text form
			return fmt.Errorf("a list is expected, not %.40s", b)
		}
		return v.UnmarshalJSON(asList(b))
	}, v.MarshalJSON)
}

func labels(o *Object, name string, v *[]resource.Label) {
	if o.reading || len(*v) > 0 {
		Message(o, name, May, func(o *Object) {
			List(o, "labels", v, func(o *Object, l *resource.Label) {
				Text(o, "key", &l.Key, Must)
				Optional(o, "value", &l.Value)
			})
		})
	}
}

// Optional is a string that may be absent or empty.
func Optional(o *Object, name string, v **string) {
	o.value(name, May, *v != nil, func(b []byte) error {
		s, err := quoted(b)
		*v = &s
		return err
	}, func() { o.quote(name, **v) })
}

// Limits are the limits of a task; "Infinity" means no limit.
func Limits(o *Object, name string, v *resource.Limits, unlimited *[]string) {
	Own(o, name, May, v.Len()+len(*unlimited) > 0, func(b []byte) error {
		if b[0] != '{' {
			return fmt.Errorf("an object is expected, not %.40s", b)
		}
		finite := []byte{'{'}
		members(b, func(name, value []byte) bool {
			if endless(value) {
				*unlimited = append(*unlimited, unquote(name))
				return true
			}
			if len(finite) > 1 {
				finite = append(finite, ',')
			}
			finite = append(append(append(finite, name...), ':'), value...)
			return true
		})
		return readAmounts(append(finite, '}'), v)
	}, func() ([]byte, error) {
		b, err := v.MarshalJSON()
		if err != nil {
			return nil, err
		}
		b = b[:len(b)-1]
		names := slices.Sorted(slices.Values(*unlimited))
		for _, name := range slices.Compact(names) { // strict clients refuse a repeated key
			if len(b) > 1 {
				b = append(b, ',')
			}
			b = append(AppendString(b, name), `:{"value":"Infinity"}`...)
		}
		return append(b, '}'), nil
	})
}

// endless reports whether b is {"value":"Infinity"}.
func endless(b []byte) bool {
	if b[0] != '{' {
		return false
	}
	found := false
	members(b, func(name, value []byte) bool {
		if string(name) == `"value"` {
			found = string(value) == `"Infinity"`
		}
		return true
	})
	return found
}

// Opaque is an object that is passed on unchanged.
func Opaque(o *Object, name string, v *msg.Opaque) {
	o.value(name, May, *v != "", func(b []byte) (err error) {
		*v, err = msg.NewOpaque(b)
		return err
	}, func() { o.out = append(o.out, *v...) })
}
