package resource

import (
	"math"
	"strconv"
)

// Kind is the type of a resource's or attribute's value.
type Kind uint8

// The kinds. Resources use the first three. Attributes use scalars, ranges and text.
const (
	KindScalar Kind = iota // a number, as in cpus:1.5
	KindRanges             // intervals of integers, as in ports:[1-5,9-9]
	KindSet                // a set of strings, as in cards:{a,b}
	KindText               // a string, as in rack:r1
)

var kindNames = [...]string{"SCALAR", "RANGES", "SET", "TEXT"}

// String returns the kind's name in JSON, such as "SCALAR".
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "Kind(" + strconv.Itoa(int(k)) + ")"
}

// Scalar is a quantity in thousandths, such as 1/1000 core or 1/1000 MiB. Make one with [Whole] or [ScalarFromFloat], because Scalar(4) is
// 0.004. It is an integer, so sums are exact. It may be negative, but a resource's amount may not.
//
// In a config file, use a float64 and ScalarFromFloat instead: viper, koanf and pelletier/go-toml read 4 as Scalar(4).
type Scalar int64

// MaxScalar is the largest amount accepted as input. A float64 can hold every amount up to it exactly, and sums of 2000
// such amounts do not overflow.
const MaxScalar Scalar = 4398046511103999

// Whole returns n whole units as a Scalar: Whole(2) is 2 CPUs, or 2 MiB. It does not check for overflow: n should be at most 2^42.
func Whole(n int64) Scalar { return Scalar(n * 1000) }

// ScalarFromFloat converts v from whole units, so 1.5 becomes 1500 thousandths. It rounds to the nearest thousandth, and ties away from
// zero. The error wraps ErrNotNumber if v is not finite, ErrNegative, ErrSubnormal, or ErrTooLarge if v is above MaxScalar.
func ScalarFromFloat(v float64) (Scalar, error) {
	switch {
	case math.IsNaN(v) || math.IsInf(v, 0):
		return 0, ErrNotNumber
	case v < 0:
		return 0, ErrNegative
	case v != 0 && v < 0x1p-1022:
		return 0, ErrSubnormal
	}
	m := math.Round(v * 1000)
	if m > float64(MaxScalar) {
		return 0, ErrTooLarge
	}
	return Scalar(m), nil
}

// ParseScalar reads a decimal number such as 1.5 or 2e3, with optional white space at both ends.
// The errors are those of ScalarFromFloat; a text that is not a decimal number gives ErrNotNumber.
func ParseScalar(text string) (Scalar, error) {
	lo, hi := trim(text, 0, len(text))
	n, err := parseNumber(text[lo:hi])
	if err != nil {
		return 0, why(err, "scalar %s", excerpt(text))
	}
	return n.s, nil
}

// Float returns the amount in whole units. ScalarFromFloat converts it back exactly, up to MaxScalar.
func (s Scalar) Float() float64 { return float64(s) / 1000 }

// String returns the shortest exact decimal: 1500 is 1.5.
func (s Scalar) String() string { return string(s.append(nil)) }

// MarshalText returns the text of String.
func (s Scalar) MarshalText() ([]byte, error) { return s.append(nil), nil }

// UnmarshalText calls ParseScalar.
func (s *Scalar) UnmarshalText(text []byte) error {
	v, err := ParseScalar(string(text))
	if err == nil {
		*s = v
	}
	return err
}

func (s Scalar) append(b []byte) []byte {
	u := uint64(s)
	if s < 0 {
		b, u = append(b, '-'), -u
	}
	b = strconv.AppendUint(b, u/1000, 10)
	f := u % 1000
	if f == 0 {
		return b
	}
	b = append(b, '.', byte('0'+f/100), byte('0'+f/10%10), byte('0'+f%10))
	for b[len(b)-1] == '0' {
		b = b[:len(b)-1]
	}
	return b
}

// plus adds without overflow: the sum stays within int64.
func (s Scalar) plus(t Scalar) Scalar {
	sum := s + t
	if (s < 0) == (t < 0) && (sum < 0) != (s < 0) {
		if s < 0 {
			return math.MinInt64
		}
		return math.MaxInt64
	}
	return sum
}

// number is a parsed decimal.
type number struct {
	s    Scalar
	tiny bool // the number is not zero, but s is
}

// parseNumber reads a plain decimal number: optional sign, digits with at most one dot, optional exponent. For other
// texts it returns ErrNotNumber.
func parseNumber(text string) (number, error) {
	if s, ok := parseShort(text); ok {
		return number{s: s}, nil
	}
	if !isDecimal(text) {
		return number{}, ErrNotNumber
	}
	v, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return number{}, ErrNotNumber // out of float64's range
	}
	s, err := ScalarFromFloat(v)
	return number{s: s, tiny: s == 0 && v != 0}, err
}

// parseShort reads the usual case without floats: up to 12 digits, a dot and up to 3 digits. The result is the same as
// with floats.
func parseShort(text string) (Scalar, bool) {
	if len(text) == 0 || len(text) > 16 {
		return 0, false
	}
	var v Scalar
	i := 0
	for ; i < len(text) && text[i]-'0' <= 9; i++ {
		v = v*10 + Scalar(text[i]-'0')
	}
	if i == 0 || i > 12 {
		return 0, false
	}
	v *= 1000
	if i == len(text) {
		return v, true
	}
	if text[i] != '.' || i+1 == len(text) || len(text)-i > 4 {
		return 0, false
	}
	for scale := Scalar(100); i+1 < len(text); scale /= 10 {
		i++
		if text[i]-'0' > 9 {
			return 0, false
		}
		v += Scalar(text[i]-'0') * scale
	}
	return v, true
}

// isDecimal checks the syntax of parseNumber, which is stricter than Go's.
func isDecimal(s string) bool {
	i := 0
	if i < len(s) && (s[i] == '+' || s[i] == '-') {
		i++
	}
	digits := 0
	for ; i < len(s) && s[i]-'0' <= 9; i++ {
		digits++
	}
	if i < len(s) && s[i] == '.' {
		for i++; i < len(s) && s[i]-'0' <= 9; i++ {
			digits++
		}
	}
	if digits == 0 {
		return false
	}
	if i == len(s) {
		return true
	}
	if s[i] != 'e' && s[i] != 'E' {
		return false
	}
	i++
	if i < len(s) && (s[i] == '+' || s[i] == '-') {
		i++
	}
	start := i
	for i < len(s) && s[i]-'0' <= 9 {
		i++
	}
	return i > start && i == len(s)
}
