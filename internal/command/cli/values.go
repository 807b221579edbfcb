package cli

import (
	"errors"
	"flag"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// checkedValue wraps the value of every flag, so that command lines, variables, files and scripts are read alike. Package flag alone
// would read 010 as 8, refuse 7d, drop a repeated flag's first value in silence, and answer every mistake with "parse error".
type checkedValue struct {
	flag.Value
	flag  *flag.Flag
	flags *Flags
}

func (v checkedValue) IsBoolFlag() bool { return isSwitch(v.Value) }

func (v checkedValue) Set(text string) (err error) {
	f, name := v.flags, v.flag.Name
	if cure, isSingle := f.single[name]; isSingle && f.Has(name) {
		return errors.New("it can be used only once; " + cure)
	}

	if f.WouldReplace(name) && !slices.Contains(f.replaced, name) {
		f.replaced = append(f.replaced, name)
	}

	if !takesName(v.flag) {
		f.NoteUnexpanded("--"+name, text)
	}

	if f.Rewrite != nil && !v.IsBoolFlag() {
		if text, err = f.Rewrite(v.flag, text); err != nil {
			return err
		}
	}
	return setValue(v.Value, text)
}

// A wantError says what a flag's value must be. It does not show the value, which may be secret.
type wantError string

func (e wantError) Error() string { return "want " + string(e) }

// setValue reads a text according to the type of the value.
func setValue(value flag.Value, text string) error {
	typed, ok := value.(flag.Getter)
	if !ok {
		return value.Set(text)
	}

	switch typed.Get().(type) {
	case bool:
		if value.Set(text) != nil {
			return wantError("true or false")
		}
		return nil
	case int, int64:
		return setInteger(value, text, "a whole number")
	case uint, uint64:
		return setInteger(value, text, "a whole number without a sign")
	case time.Duration:
		d, err := ReadDuration(text)
		if err != nil {
			return wantError("a duration with its units, such as 30s, 2h30m or 7d, or HOURS:MINUTES:SECONDS")
		}
		return value.Set(d.String())
	}
	return value.Set(text)
}

// leadingZeros would make a number octal. An explicit prefix, as in 0x10, is no mistake and keeps its meaning.
var leadingZeros = regexp.MustCompile(`^([+-]?)0[0_]*([0-9])`)

func setInteger(value flag.Value, text string, want wantError) error {
	if value.Set(leadingZeros.ReplaceAllString(text, "$1$2")) == nil {
		return nil
	}

	if _, err := strconv.Atoi(text); errors.Is(err, strconv.ErrRange) {
		return wantError("a whole number of at most 18 digits")
	}
	return want
}

// isSwitch reports whether a flag needs no value.
func isSwitch(value flag.Value) bool {
	b, ok := value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}

var clockForm = regexp.MustCompile(`^(?:([0-9]{1,4})-)?([0-9]{1,5}):([0-5][0-9]):([0-5][0-9])$`)

var daysForm = regexp.MustCompile(`^([0-9]{1,4}(?:\.[0-9]{1,6})?)d([0-9].*)?$`)

// ReadDuration reads a duration of Go, which may begin with days, or [DAYS-]HOURS:MINUTES:SECONDS. It refuses 1:30, which batch systems
// read in different ways.
func ReadDuration(text string) (d time.Duration, err error) {
	if m := daysForm.FindStringSubmatch(text); m != nil {
		return time.ParseDuration(strings.Repeat(m[1]+"h", 24) + m[2]) // the parts add up, exactly and with a check for an overflow
	}
	m := clockForm.FindStringSubmatch(text)
	if m == nil {
		return time.ParseDuration(text)
	}
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		n, _ := strconv.Atoi(m[i+1]) // 0 without days
		d += time.Duration(n) * unit
	}
	return d, nil
}
