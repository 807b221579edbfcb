package cli

import (
	"strconv"
	"strings"
	"unicode"
)

// Repeated declares a flag that may be given several times.
func Repeated(f *Flags, name, usage string) *[]string {
	var values []string
	f.Func(name, usage+"; may be repeated", func(v string) error { values = append(values, v); return nil })
	f.AllowRepeats(name)
	return &values
}

// Printable writes control characters and invisible ones as Go does, so that a name cannot steer a terminal or forge a line.
func Printable(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

// Decimal formats a number without an exponent.
func Decimal(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

// PrintableError is an error whose text may have names that other users chose.
type PrintableError struct{ Err error }

func (e PrintableError) Error() string { return Printable(e.Err.Error()) }

func (e PrintableError) Unwrap() error { return e.Err }

// CommaList returns the items of texts such as "a, b".
func CommaList(texts ...string) (items []string) {
	for _, text := range texts {
		for item := range strings.SplitSeq(text, ",") {
			items = append(items, strings.TrimSpace(item))
		}
	}
	return items
}
