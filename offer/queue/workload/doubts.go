package workload

import (
	"fmt"
	"math"
	"strings"
	"unicode"
)

// This file finds values that can be read, but may not mean what the file's author meant.

// noteEmptyAmounts notes the rows without cpus or mem. Other amounts are often left out for 0.
func (t *table) noteEmptyAmounts() {
	for _, name := range []string{"cpus", "mem"} {
		var lines []int
		for _, r := range t.rows {
			if c := (cells{table: t, row: r}); t.has(name) && !c.given(name) {
				lines = append(lines, r.line)
			}
		}
		if len(lines) > 0 {
			t.notes = append(t.notes, fmt.Sprintf("%s has no value in %s, and counts as 0 there", t.columns[name].title, linesText(lines)))
		}
	}
}

// noteLines adds a note about lines, if there are any. The format has a %s for them.
func (t *table) noteLines(lines []int, format string) {
	if len(lines) > 0 {
		t.notes = append(t.notes, fmt.Sprintf(format, linesText(lines)))
	}
}

func linesText(lines []int) string {
	if len(lines) == 1 {
		return fmt.Sprint("line ", lines[0])
	}
	return fmt.Sprintf("line %d and %d more", lines[0], len(lines)-1)
}

// noteSimilarNames notes the first two names of a column that differ only in case or punctuation, or in how their
// accents are stored.
func (t *table) noteSimilarNames(name string) {
	seen := map[string]string{}
	spellings := map[spelling]string{}
	for _, r := range t.rows {
		text := (&cells{table: t, row: r}).text(name)
		other, has := seen[fold(text)]
		if !has {
			s := spellingOf(text)
			spellings[s] = text
			other, has = spellings[spelling{s.outline, !s.marks}]
		}
		if has && other != text {
			t.notes = append(t.notes, fmt.Sprintf("line %d: %s %.40q is not the same as %.40q", r.line, t.columns[name].title, text, other))
			return
		}
		seen[fold(text)] = text
	}
}

// spelling tells an é that is one character from an e with a combining accent, as macOS writes it.
type spelling struct {
	outline string // the name, with ? for each letter outside of ASCII or with an accent
	marks   bool   // it has combining accents
}

func spellingOf(name string) (s spelling) {
	var outline []rune
	for _, r := range name {
		switch {
		case unicode.Is(unicode.Mn, r) && len(outline) > 0:
			outline[len(outline)-1], s.marks = '?', true
		case r > unicode.MaxASCII:
			outline = append(outline, '?')
		default:
			outline = append(outline, r)
		}
	}
	s.outline = string(outline)
	return s
}

// checkNotDays refuses a column of times that may have the dates of a spreadsheet, which counts days since 1900.
func (t *table) checkNotDays(name string) error {
	const from, to = 32_874, 73_051 // 1990 and 2100
	var fractional *cells
	for _, r := range t.rows {
		c := cells{table: t, row: r}
		if !c.given(name) {
			continue
		}
		_, unit, ok := splitNumber(c.text(name))
		x := c.number(name, 0)
		if !ok || unit != "" || t.columns[name].hasUnit || x < from || x > to {
			return nil
		}
		if fractional == nil && x != math.Trunc(x) {
			fractional = &cells{table: t, row: r}
		}
	}
	if fractional == nil {
		return nil
	}
	title := strings.TrimSpace(t.columns[name].title)
	fractional.fail(name, "it may be a date of a spreadsheet; name the unit in the header: %s (days) or %s (s)", title, title)
	return fractional.err
}
