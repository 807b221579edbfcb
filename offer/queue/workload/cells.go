package workload

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// cells reads the values of one row. It keeps the first error.
type cells struct {
	*table
	row
	err error
}

// text returns the cell of a column, or "" if there is none.
func (c *cells) text(name string) string {
	if col, ok := c.columns[name]; ok && col.at < len(c.cells) {
		return c.cells[col.at]
	}
	return ""
}

func (c *cells) fail(name, format string, args ...any) {
	if c.err == nil {
		c.err = errorf("line %d: %s is %.40q: %s", c.line, c.columns[name].title, c.text(name), fmt.Sprintf(format, args...))
	}
}

// given reports whether a cell has a value.
func (c *cells) given(name string) bool {
	switch strings.ToLower(c.text(name)) {
	case "", "-", "na", "n/a", "none", "null", "nan", "unknown", "unlimited":
		return false
	case "partition_limit", "invalid": // sacct prints these in place of a time
		return !c.sacct || c.columns[name].kind != timeKind
	}
	return true
}

// unitOf returns the size of a unit in MiB or seconds. As in batch systems, G, GB and GiB all mean 1024 MiB.
func unitOf(k kind, unit string) (size float64, ok bool) {
	switch {
	case unit == "":
		return 1, true
	case k == numberKind:
		return 1, unit == "cores" || unit == "count"
	case k == sizeKind && unit == "bytes":
		return 1.0 / (1 << 20), true
	case k == sizeKind:
		power := strings.IndexByte("kmgtp", unit[0])
		return math.Ldexp(1, 10*(power-1)), power >= 0 && slices.Contains([]string{"", "b", "i", "ib"}, unit[1:])
	case k == timeKind:
		size, ok = timeUnits[unit]
	}
	return size, ok
}

var timeUnits = map[string]float64{"ms": 0.001, "s": 1, "sec": 1, "secs": 1, "seconds": 1, "m": 60, "min": 60, "mins": 60, "minutes": 60,
	"h": 3600, "hours": 3600, "d": 86400, "days": 86400}

var (
	numberWithUnit = regexp.MustCompile(`^([-+]?[0-9.,][0-9.,' ]*(?:[eE][-+]?[0-9]+)?) *([a-zA-Z]*)$`)
	// The digits of a number with a decimal point, and perhaps with groups of thousands.
	withPoint = regexp.MustCompile(`^[-+]?(?:[0-9]*|[1-9][0-9]{0,2}(?:[,' ][0-9]{3})+|[1-9][0-9]?(?:,[0-9]{2})+,[0-9]{3})(?:\.[0-9]*)?(?:[eE][-+]?[0-9]+)?$`)

	plainSigns = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2009", " ", "’", "'", "−", "-").Replace
	swapMarks  = strings.NewReplacer(".", ",", ",", ".").Replace
	noGroups   = strings.NewReplacer(",", "", "'", "", " ", "").Replace
)

// splitNumber returns the number of a cell and the unit after it.
func splitNumber(cell string) (digits, unit string, ok bool) {
	if cell != "" && strings.Trim(cell, "0123456789") == "" {
		return cell, "", true
	}
	m := numberWithUnit.FindStringSubmatch(plainSigns(cell))
	if m == nil {
		return "", "", false
	}
	return strings.TrimSpace(m[1]), strings.ToLower(m[2]), true
}

// findDecimal finds out whether the file has decimal points or decimal commas. A number such as 1,234 does not show it.
func (t *table) findDecimal(separator rune) error {
	var unclear *cells
	var unclearName string
	names := slices.Sorted(maps.Keys(t.columns))
	for _, r := range t.rows {
		c := cells{table: t, row: r}
		for _, name := range names {
			if t.columns[name].kind == textKind || !strings.ContainsAny(c.text(name), ".,") {
				continue
			}
			digits, unit, ok := splitNumber(c.text(name))
			wholeSeconds := t.sacct && t.columns[name].kind == timeKind && unit == "" // sacct prints no fraction there
			switch point, comma := ok && withPoint.MatchString(digits), ok && withPoint.MatchString(swapMarks(digits)); {
			case point && !comma:
				t.decimal = '.'
				return nil
			case comma && !point:
				t.decimal = ','
				return nil
			case point && unclear == nil && (strings.Contains(digits, ",") || separator == ';' || wholeSeconds):
				unclear, unclearName = &cells{table: t, row: r}, name
			}
		}
	}
	if unclear == nil {
		return nil
	}
	unclear.fail(unclearName, "the mark may separate thousands or decimals; write thousands without a mark, and decimals with a fourth digit")
	return unclear.err
}

// number returns a cell in the unit of its kind, or otherwise if it is empty.
func (c *cells) number(name string, otherwise float64) float64 {
	if !c.given(name) {
		return otherwise
	}
	return c.numberIn(name, c.text(name), otherwise)
}

// numberIn is like number, for a part of the cell.
func (c *cells) numberIn(name, text string, otherwise float64) float64 {
	col := c.columns[name]
	digits, unit, ok := splitNumber(text)
	size, known := unitOf(col.kind, unit)
	switch {
	case unit == "":
		size = col.unit
	case unit == "k" && col.kind == numberKind && c.sacct: // sacct prints 1024 nodes as 1K
		size, known = 1024, true
	}
	if c.decimal == ',' {
		digits = swapMarks(digits)
	}
	x, err := strconv.ParseFloat(noGroups(digits), 64)
	switch {
	case ok && known && !withPoint.MatchString(digits) && withPoint.MatchString(swapMarks(digits)):
		c.fail(name, "other numbers of the file have another decimal mark; use the same one everywhere")
	case !ok || !known || err != nil || !withPoint.MatchString(digits):
		c.fail(name, "write %s", [...]string{numberKind: "a number", sizeKind: "MiB, or a size such as 4G",
			timeKind: "seconds, or a time such as 1h30m or 1:30:00"}[col.kind])
	default:
		return x * size
	}
	return otherwise
}

// whole returns a whole number from least to most.
func (c *cells) whole(name string, otherwise, least, most int) int {
	x := c.number(name, float64(otherwise))
	if x != math.Trunc(x) || x < float64(least) || x > float64(most) {
		c.fail(name, "write a whole number from %d to %d", least, most)
		return otherwise
	}
	return int(x)
}

func (c *cells) yes(name string) bool {
	switch strings.ToLower(c.text(name)) {
	case "yes", "y", "true", "1", "x":
		return true
	case "no", "n", "false", "0", "":
	default:
		c.fail(name, "write yes or no")
	}
	return false
}

var clockTime = regexp.MustCompile(`^(?:([0-9]{1,9})-)?([0-9]{1,7}):([0-5][0-9]):([0-5][0-9](?:\.[0-9]+)?)$`)

// minutesAndSeconds is a time of sacct. In other files it could also mean hours and minutes.
var minutesAndSeconds = regexp.MustCompile(`^[0-5][0-9]:[0-5][0-9](?:\.[0-9]+)?$`)

// seconds returns a length of time, or -1 if it is unknown.
func (c *cells) seconds(name string) float64 {
	text := c.text(name)
	if _, _, isNumber := splitNumber(text); isNumber || !c.given(name) {
		return c.number(name, -1)
	}
	if c.sacct && minutesAndSeconds.MatchString(text) {
		text = "0:" + text
	}
	if m := clockTime.FindStringSubmatch(text); m != nil {
		sum := 0.0
		for i, size := range []float64{86400, 3600, 60, 1} {
			x, _ := strconv.ParseFloat(m[i+1], 64)
			sum += float64(x * size)
		}
		return sum
	}
	if d, err := time.ParseDuration(strings.ReplaceAll(text, " ", "")); err == nil {
		return d.Seconds()
	}
	return c.number(name, -1)
}

// duration converts the seconds of a cell, and checks the limit of a trace.
func (c *cells) duration(name string, seconds float64) time.Duration {
	if seconds > longest {
		c.fail(name, "the maximum is %d s", longest)
		return 0
	}
	return milliseconds(seconds)
}

// milliseconds rounds seconds to a duration.
func milliseconds(seconds float64) time.Duration {
	return time.Duration(math.Round(seconds*1000)) * time.Millisecond
}

// moment returns a point in time as seconds, or -1 if it is unknown. dated is true if they count from 1970.
func (c *cells) moment(name string) (seconds float64, dated bool) {
	text := c.text(name)
	t, err := parseDate(text)
	switch {
	case err == nil:
		return float64(t.UnixMilli()) / 1000, true
	case strings.Contains(text, "/") || strings.Count(text, "-") > 1 || strings.ContainsAny(text, ": ") && strings.ContainsFunc(text, isUpper):
		if c.given(name) {
			c.fail(name, "write seconds, or a date with the year first, such as 2024-05-31 13:00:00")
		}
		return -1, false
	}
	return c.seconds(name), false
}

func isUpper(c rune) bool { return c >= 'A' && c <= 'Z' }

// parseDate reads the forms in which day and month cannot be confused. A time without a zone counts as UTC.
func parseDate(text string) (time.Time, error) {
	if len(text) >= len("1.1.2000") && !clockTime.MatchString(text) && strings.Trim(text, "0123456789") != "" {
		text = strings.TrimSuffix(text, " UTC")
		for _, date := range []string{"2006-1-2", "2006/1/2", "2.1.2006", "2 Jan 2006", "2-Jan-2006", "Jan 2, 2006"} {
			for _, clock := range []string{" 15:04:05", "T15:04:05", "T15:04:05Z07:00", " 15:04:05Z07:00", " 15:04:05 -0700", "T15:04:05Z0700", " 15:04:05Z07",
				" 15:04", "T15:04", " 3:04:05 PM", " 3:04 PM", ""} {
				if t, err := time.Parse(date+clock, text); err == nil {
					return t, nil
				}
			}
		}
	}
	return time.Time{}, errNoDate
}

var errNoDate = errors.New("not a date")
