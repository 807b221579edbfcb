package resource

import (
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/role"
)

// FlagText formats r as text that [Parse] reads back, such as "cpus:4;mem:1024". The text form holds only a name, a value, and at most one
// static reservation without principal and labels. For any other entry the error wraps [ErrNotFlagText]. If r was built with
// [ForeignNames], parse the text with ForeignNames, too.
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

// MarshalText calls [Resources.FlagText], so it fails for a dynamic reservation or a volume. The text handler of log/slog then prints only
// "!ERROR:…", so log r.String() instead. Half a GPU or ports:2 is written, but UnmarshalText rejects it. To store any collection, use JSON.
func (r Resources) MarshalText() ([]byte, error) {
	s, err := r.FlagText()
	return []byte(s), err
}

// UnmarshalText replaces r by the resources in a text such as "cpus:4;mem:1024", as in a config file. It calls [Parse] without options. An
// error leaves r unchanged. [Attributes], [Quantities], [Limits], [Ranges] and [Set] have text forms, too.
//
// yaml.v2, yaml.v3, goccy/go-yaml, koanf, BurntSushi/toml and pelletier/go-toml read these texts. viper needs the option
// viper.DecodeHook(mapstructure.TextUnmarshallerHookFunc()). encoding/json reads them from a string, and so does sigs.k8s.io/yaml, which
// converts YAML to JSON.
//
// A map in place of the text, such as {cpus: 4}, is an error, except as [Limits.UnmarshalYAML] describes. viper and koanf report it as
// "unsupported type for squash", koanf even for an empty map. But pelletier/go-toml silently drops it, unless you call its
// DisallowUnknownFields.
func (r *Resources) UnmarshalText(text []byte) error {
	v, err := Parse(string(text))
	if err == nil {
		*r = v
	}
	return err
}
