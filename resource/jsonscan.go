package resource

import (
	"errors"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/internal/base/strictjson"
)

// scanner reads the fields of objects. Its errors are *ParseError.
type scanner struct {
	strictjson.Scanner
	// strict is for operator text: unknown and duplicate keys are errors (docs/resources.md §4).
	strict bool
}

func newScanner(text string) *scanner {
	return &scanner{Scanner: strictjson.Scanner{Text: text, Fail: scanError}}
}

func scanError(offset int, err error) error {
	sentinel := ErrSyntax
	if errors.Is(err, strictjson.ErrDeep) {
		sentinel = ErrTooMany
	}
	return at(offset, fmt.Errorf("JSON: %w: %w", err, sentinel))
}

// number reads a number, which may be written as a string. quoted reports whether it was.
func (p *scanner) number() (text string, quoted bool, err error) {
	quoted = p.Peek() == '"'
	if quoted {
		text, err = p.ReadString()
	} else {
		text, err = p.ReadNumber()
	}
	return text, quoted, err
}

// fields calls the reader of each key of an object. A null field counts as absent. If strict, unknown and duplicate
// keys are errors. Otherwise unknown keys are skipped, and the last of duplicate keys counts, also if it is null.
func (p *scanner) fields(known readers) error {
	var seen map[string]bool
	return p.Object(func(key string, off int) error {
		i := slices.IndexFunc(known, func(k keyReader) bool { return k.key == key })
		if i < 0 && p.strict {
			return at(off, why(ErrUnknownKey, "%s", excerpt(key)))
		}
		if p.strict {
			if seen[key] {
				return at(off, why(ErrDuplicateKey, "%s", excerpt(key)))
			}
			if seen == nil {
				seen = map[string]bool{}
			}
			seen[key] = true
		}
		if i >= 0 {
			return known[i].read(p.ReadNull())
		}
		return p.Skip()
	})
}

// reader reads the value of one key. If null is true, the value was null and is already consumed: the reader then
// resets the result of an earlier duplicate.
type reader func(null bool) error

// readers has the keys that an object may have. It is a list, because objects are small and many, and a map costs more.
type readers []keyReader

type keyReader struct {
	key  string
	read reader
}

// into returns a reader that sets *to, or sets it to its zero value if the field is null.
func into[T any](to *T, read func() (T, error)) reader {
	return func(null bool) (err error) {
		var v T
		if !null {
			v, err = read()
		}
		*to = v
		return err
	}
}

// strTo reads a string into *to.
func (p *scanner) strTo(to **string) reader {
	return into(to, func() (*string, error) {
		s, err := p.ReadString()
		return &s, err
	})
}
