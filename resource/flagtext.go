package resource

import (
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/role"
)

// FlagText writes r as text such as "cpus:4;mem:1024", so that Parse reads an equal value. The error wraps
// ErrNotFlagText if the text form cannot hold an entry: it only has a name, a value and at most one STATIC reservation
// without principal and labels. If r was built with ForeignNames, parse it with ForeignNames, too.
func (r Resources) FlagText() (string, error) {
	var b []byte
	for i := range r.e {
		e := &r.e[i]
		if err := e.flaggable(); err != nil {
			return "", why(err, "%s", briefEntries(r.e[i:i+1]))
		}
		if i > 0 && r.e[i-1].m.name == e.m.name && r.e[i-1].m.kind != e.m.kind {
			return "", why(ErrNotFlagText, "%s has two kinds", excerpt(e.m.name))
		}
		if i > 0 || e.m.name[0] == '[' || e.m.name[0] == '{' { // a text that begins with a bracket would be read as JSON
			b = append(b, ';')
		}
		b = append(b, e.m.name...)
		if e.m.owner != "" {
			b = append(append(append(b, '('), e.m.owner...), ')')
		}
		b = appendValue(append(b, ':'), e)
	}
	if err := usertext.Check(string(b), ""); err != nil {
		return "", why(ErrNotFlagText, "%v", err)
	}
	return string(b), nil
}

func (e *entry) flaggable() error {
	m := e.m
	if m.alloc != "" || m.disk || m.revocable || m.shared || m.provider != "" || len(m.stack) > 1 {
		return ErrNotFlagText
	}
	if len(m.stack) == 1 {
		v := m.stack[0]
		if v.Type != Static || v.Principal != nil || v.Labels != nil || strings.ContainsAny(string(v.Role), "():;") || v.Role == role.Default {
			return ErrNotFlagText
		}
	}
	if strings.ContainsAny(m.name, "():;") || checkTyped(m.name) != nil || e.quantity() > MaxScalar {
		return ErrNotFlagText
	}
	if m.kind == KindSet {
		for _, s := range e.x.s {
			if !isMember(s) {
				return ErrNotFlagText
			}
		}
	}
	return nil
}

// MarshalText calls FlagText.
func (r Resources) MarshalText() ([]byte, error) {
	s, err := r.FlagText()
	return []byte(s), err
}

// UnmarshalText calls Parse without options.
func (r *Resources) UnmarshalText(text []byte) error {
	v, err := Parse(string(text))
	if err == nil {
		*r = v
	}
	return err
}
