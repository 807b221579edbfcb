package wire

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// whole reads an integer. It may be in a string, or have a form such as 5.0 or 3.6e6.
func whole(b []byte) (int64, error) {
	s, err := digits(b)
	if err != nil {
		return 0, err
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		return n, nil
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil || f != math.Trunc(f) || f < math.MinInt64 || f >= math.MaxInt64 {
		return 0, fmt.Errorf("a whole number of 64 bits is expected, not %.40s", b)
	}
	return int64(f), nil
}

// digits returns the text of a number, which may be in a string.
func digits(b []byte) (string, error) {
	s := string(b)
	if b[0] == '"' {
		s = unquote(b)
	}
	if s == "" || strings.Trim(s, "+-.eE0123456789") != "" && !strings.HasSuffix(s, "Infinity") {
		return "", fmt.Errorf("a number is expected, not %.40s", b)
	}
	return s, nil
}

// nanoseconds reads a number of seconds. If it is too large or too small for a Duration, the result is the largest or smallest Duration.
func nanoseconds(b []byte) (int64, error) {
	s, err := digits(b)
	if err != nil {
		return 0, err
	}
	if n, ok := exactly(s); ok {
		return n, nil
	}
	f, err := strconv.ParseFloat(s, 64)
	switch f *= float64(time.Second); {
	case err != nil && !math.IsInf(f, 0):
		return 0, fmt.Errorf("a number of seconds is expected, not %.40s", b)
	case f >= math.MaxInt64:
		return math.MaxInt64, nil
	case f <= math.MinInt64:
		return math.MinInt64, nil
	}
	return int64(math.Round(f)), nil
}

// exactly reads a plain decimal number with at most nine digits after the point, without a rounding error. For others it returns false.
func exactly(s string) (int64, bool) {
	before, after, _ := strings.Cut(s, ".")
	if len(after) > 9 || len(before) > 10 || strings.Trim(before, "+-") == "" {
		return 0, false
	}
	n, err := strconv.ParseInt(before+after+strings.Repeat("0", 9-len(after)), 10, 64)
	return n, err == nil
}

// appendSeconds writes nanoseconds as a number of seconds that is exact and looks like a double.
func appendSeconds(b []byte, n int64) []byte {
	if n < 0 {
		b = append(b, '-')
	}
	u := uint64(n)
	if n < 0 {
		u = -u
	}
	b = strconv.AppendUint(b, u/1e9, 10)
	point := len(b)
	b = strconv.AppendUint(b, 1e9+u%1e9, 10) // the 1 keeps the zeros after it
	b[point] = '.'
	for len(b) > point+2 && b[len(b)-1] == '0' {
		b = b[:len(b)-1]
	}
	return b
}

// Seconds is a double of seconds, a time or a duration.
func Seconds[N ~int64](o *Object, name string, v *N, n need) {
	o.value(name, n, *v != 0, func(b []byte) error {
		x, err := nanoseconds(b)
		*v = N(x)
		return err
	}, func() { o.out = appendSeconds(o.out, int64(*v)) })
}

// wait is a double of seconds. A written 0 becomes the shortest time, because 0 means the default in package msg.
func wait(o *Object, name string, v *time.Duration) {
	Seconds(o, name, v, May)
	if o.reading && *v == 0 && o.Get(name, May) != nil {
		*v = 1
	}
}

// noTimeout stands for a timeout of 0. It is far below the largest Duration, so that executors can add it to a time without an overflow.
const noTimeout = 100 * 365 * 24 * time.Hour

// timeout is a double of seconds. As in Mesos, 0 means no timeout. It never writes 0: older peers read that as 1 ns.
func timeout(o *Object, name string, v *time.Duration) {
	Seconds(o, name, v, May)
	if o.reading && *v == 0 && o.Get(name, May) != nil {
		*v = noTimeout
	}
}

// span is a DurationInfo. A written 0 becomes the shortest time, because 0 means the default in package msg.
func span(o *Object, name string, v *time.Duration) {
	if o.reading || *v != 0 {
		Message(o, name, May, func(o *Object) {
			Number(o, "nanoseconds", v, Must)
			if o.reading && *v == 0 {
				*v = 1
			}
		})
	}
}
