package resource

import (
	"errors"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/role"
)

// Parse parses resources that a person has written: a text such as "cpus:4;mem:8Gi;ports:[31000-32000];cpus(db):2", or a JSON array.
//
// In a text, items are separated by semicolons. Each is name:value, or name(role):value for a static reservation. A value is a number,
// ranges such as [1-5,9-9], or a set such as {a,b}. cpus are cores, or thousandths with the suffix m. mem and disk are MiB, or have the
// suffix Ki, Mi, Gi or Ti. Errors are *ParseError, with the item, the byte offset and the reason. For a flag that may name a file, use
// ReadSource first.
//
// Items with the same name are added, and must be of the same kind: cpus:1;cpus:2 is 3 cpus. Spaces are allowed around words, but not
// inside numbers. A text that begins with a square bracket must be valid JSON. Unknown and duplicate keys in it are errors, because they
// are probably typos; compare [DecodeJSON].
//
// An amount is rounded to three decimals as by [ScalarFromFloat], so that clients of Mesos and the master agree. An amount other than 0 that
// rounds to 0 is an error. Each value has one representation: ranges merge if they touch, sets have no order, and [5-1] and {a,a} are errors.
//
// Names must not contain invisible characters, quotes, = or #, or begin with a bullet: these are usually mistakes of copy and paste.
// Letters of all languages are allowed.
//
// The manual has [examples of the text].
//
// [examples of the text]: https://github.com/proffer-go/proffer/blob/main/docs/resources.md
func Parse(text string, opts ...Option) (Resources, error) {
	items, err := parseItems(text, gather(opts))
	if err != nil {
		return Resources{}, err
	}
	return Resources{e: canon(slices.DeleteFunc(items, func(e entry) bool { return e.isEmpty() }))}, nil
}

// MustParse is like Parse, but panics on an error. Use it in tests and examples.
func MustParse(text string, opts ...Option) Resources {
	r, err := Parse(text, opts...)
	if err != nil {
		panic("resource.MustParse(" + excerpt(text) + "): " + err.Error())
	}
	return r
}

// ParseItems is like [Parse], but returns the items as they were written: not merged, and including empty ones such as gpus:0. An agent
// uses this to tell "no GPUs" from "detect the GPUs".
func ParseItems(text string, opts ...Option) ([]Resource, error) {
	items, err := parseItems(text, gather(opts))
	if err != nil {
		return nil, err
	}
	out := make([]Resource, len(items))
	for i := range items {
		out[i] = items[i].resource()
	}
	return out, nil
}

// parseItems reads the items one by one, not merged and with the empty ones.
func parseItems(text string, o options) ([]entry, error) {
	text, err := trimMark(text)
	if err != nil {
		return nil, err
	}
	lo, hi := trim(text, 0, len(text))
	if lo < hi && text[lo] == '[' {
		return parseJSONItems(text, o)
	}
	if lo < hi && text[lo] == '{' {
		return nil, at(lo, why(ErrSyntax, "expected a JSON array: put the object into [ ]"))
	}
	if i := strings.Index(text, "[{"); i >= 0 && !o.foreign {
		return nil, at(lo, why(ErrSyntax, "remove %s before the JSON", excerpt(text[lo:i])))
	}
	items := make([]entry, 0, min(strings.Count(text, ";")+1, 64))
	var seen kindTable
	err = eachItem(text, func(lo, hi int) error {
		e, err := parseItem(text, lo, hi, o)
		if err != nil {
			return err
		}
		if !seen.agrees(e.m.name, e.m.kind) {
			return at(lo, why(ErrMixedKinds, "%s is %s here, but has another kind before: give each name one kind", excerpt(e.m.name), e.m.kind))
		}
		items = append(items, e)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return items, nil
}

// eachItem calls do for each item between semicolons, as text[lo:hi] without white space at its ends. It skips empty
// items, but counts them for the position in errors. It stops at the first error.
func eachItem(text string, do func(lo, hi int) error) error {
	given := 0
	for n, i := 0, 0; i <= len(text); n++ {
		j := len(text)
		if k := strings.IndexByte(text[i:], ';'); k >= 0 {
			j = i + k
		}
		lo, hi := trim(text, i, j)
		i = j + 1
		if lo == hi {
			continue
		}
		if given++; given > MaxItems {
			return &ParseError{n, lo, why(ErrTooMany, "more than %d items", MaxItems)}
		}
		err := checkVisible(text, lo, hi)
		if err == nil {
			err = do(lo, hi)
		}
		if err != nil {
			return inItem(n, err)
		}
	}
	return nil
}

// inItem adds the item's number to a *ParseError.
func inItem(n int, err error) error {
	var pe *ParseError
	if errors.As(err, &pe) {
		return &ParseError{n, pe.Offset, pe.Err}
	}
	return &ParseError{n, 0, err}
}

// parseItem reads name(role):value from text[lo:hi], which is trimmed and not empty.
func parseItem(text string, lo, hi int, o options) (entry, error) {
	colon, err := splitColon(text, lo, hi)
	if err != nil {
		return entry{}, err
	}
	name, owner, err := parseKey(text, lo, colon, o)
	if err != nil {
		return entry{}, err
	}
	if !o.foreign {
		if err := checkTypedKey(name, owner); err != nil {
			return entry{}, at(lo, err)
		}
	}
	v, err := classify(text, colon+1, hi)
	if err != nil {
		return entry{}, err
	}
	start, end := trim(text, colon+1, hi)
	if v.kind == KindText {
		if n, err := parseWithUnit(name, text[start:end]); err != ErrNotNumber {
			v = value{n: n, err: err}
		}
	}
	switch {
	case v.kind == KindText:
		err = badText(name, text[start:end])
	case v.err != nil:
		err = why(v.err, "%s", excerpt(text[start:end]))
	case v.n.tiny:
		err = why(ErrTooSmall, "%s", excerpt(text[start:end]))
	case !o.foreign:
		r := Resource{Name: name, Kind: v.kind, Scalar: v.n.s, Ranges: v.r}
		err = r.checkPredefined()
		if i := slices.IndexFunc(v.s, func(m string) bool { return usertext.Quote(m) >= 0 }); err == nil && i >= 0 {
			err = why(ErrSyntax, "remove the quotes from %s", excerpt(v.s[i]))
		}
	}
	if err != nil {
		return entry{}, at(start, err)
	}
	e := entry{m: statedMeta(name, v.kind, owner), n: int64(v.n.s)}
	if o.dynamicBy != nil && owner != "" {
		dynamic := Reservation{Type: Dynamic, Role: e.m.owner}
		if *o.dynamicBy != "" {
			dynamic.Principal = o.dynamicBy
		}
		if err := checkReservation(dynamic); err != nil {
			return entry{}, at(lo, err)
		}
		e.m = e.m.restacked([]Reservation{dynamic}, "")
	}
	if v.kind != KindScalar {
		e.x = &body{r: v.r, s: v.s}
	}
	return e, nil
}

// badText returns the error for a value that is neither a number nor ranges nor a set.
func badText(name, s string) error {
	return why(ErrKind, "%s is neither a number, nor ranges such as [1-5], nor a set such as {a, b}%s", excerpt(s), valueHint(name, s))
}

// splitColon finds the one colon of text[lo:hi].
func splitColon(text string, lo, hi int) (int, error) {
	k := strings.IndexByte(text[lo:hi], ':')
	if k < 0 {
		return 0, at(hi, noColon(text[lo:hi]))
	}
	colon := lo + k
	if k = strings.IndexByte(text[colon+1:hi], ':'); k >= 0 {
		if isOptionName(text[lo:colon]) {
			return 0, at(lo, why(ErrSyntax, "remove %s before %s", excerpt(text[lo:colon+1]), excerpt(text[colon+1:hi])))
		}
		return 0, at(colon+1+k, why(ErrSyntax, "only one ':' is allowed in %s%s", excerpt(text[lo:hi]), separatorHint(text[colon+1:colon+1+k])))
	}
	return colon, nil
}

// noColon returns the error for an item s without a colon.
func noColon(s string) error {
	if s[0] == '#' {
		return why(ErrSyntax, "remove the comment %s", excerpt(s))
	}
	if strings.Contains(s, "：") {
		return why(ErrSyntax, "write ':' in place of the full-width '：' in %s", excerpt(s))
	}
	if name, value, ok := strings.Cut(s, "="); ok && checkTyped(name) == nil {
		return why(ErrSyntax, "write %s", excerpt(strings.TrimSpace(name)+":"+strings.TrimSpace(value)))
	}
	if strings.ContainsAny(s, `/\`) || strings.HasSuffix(s, ".json") || strings.HasSuffix(s, ".txt") {
		return why(ErrSyntax, "%s is not a resource or attribute; write a file as file:///absolute/path", excerpt(s))
	}
	return why(ErrSyntax, "':' and a value expected after %s", excerpt(s))
}

// parseKey reads name or name(role) from text[lo:hi].
func parseKey(text string, lo, hi int, o options) (string, role.Name, error) {
	lo, hi = trim(text, lo, hi)
	key, owner := text[lo:hi], o.defaultRole
	name, roleAt := key, -1
	if p := strings.IndexAny(key, "()"); p >= 0 {
		if key[p] == ')' {
			return "", "", at(lo+p, why(ErrSyntax, "')' without '(' in %s", excerpt(key)))
		}
		q := len(key) - 1
		if k := strings.IndexAny(key[p+1:], "()"); k < 0 {
			return "", "", at(hi, why(ErrSyntax, "')' is missing after the role in %s", excerpt(key)))
		} else if p+1+k != q || key[q] != ')' {
			return "", "", at(lo+p+1+k, why(ErrSyntax, "the first ')' must end %s", excerpt(key)))
		}
		a, b := trim(text, lo, lo+p)
		name = text[a:b]
		a, b = trim(text, lo+p+1, lo+q)
		owner, roleAt = role.Name(text[a:b]), a
	}
	if plainMeta(name, KindScalar) == nil {
		if err := checkName(name); err != nil {
			return "", "", at(lo, err)
		}
	}
	if owner == role.Default {
		return name, "", nil
	}
	if _, err := roleText(string(owner)); err != nil {
		if roleAt < 0 {
			return "", "", at(lo, why(err, "default role"))
		}
		return "", "", at(roleAt, err)
	}
	return name, owner, nil
}

// statedMeta returns the key of an item: unreserved, or with a STATIC reservation to owner. It does not keep the text
// in memory.
func statedMeta(name string, kind Kind, owner role.Name) *meta {
	p := plainMeta(name, kind)
	if p != nil && owner == "" {
		return p
	}
	m := &meta{kind: kind}
	if p != nil {
		m.name = p.name
	} else {
		m.name = strings.Clone(name)
	}
	if owner != "" {
		m.stack = []Reservation{{Type: Static, Role: role.Name(strings.Clone(string(owner)))}}
	}
	return m.finish(false)
}

// kindTable remembers the kind of each name.
type kindTable struct {
	few [8]struct {
		name string
		kind Kind
	}
	n    int
	many map[string]Kind
}

// agrees reports whether name always had this kind, and remembers it.
func (t *kindTable) agrees(name string, kind Kind) bool {
	for i := range t.few[:t.n] {
		if t.few[i].name == name {
			return t.few[i].kind == kind
		}
	}
	if t.n < len(t.few) {
		t.few[t.n].name, t.few[t.n].kind = name, kind
		t.n++
		return true
	}
	if k, ok := t.many[name]; ok {
		return k == kind
	}
	if t.many == nil {
		t.many = map[string]Kind{}
	}
	t.many[name] = kind
	return true
}
