package workload

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/proffer-go/proffer/internal/usertext"
)

// table is a CSV file with a header, as spreadsheets and people write it.
type table struct {
	columns map[string]column // by the names of this package
	rows    []row
	notes   []string
	decimal byte // '.' or ','; 0: the file does not show it
}

// column is a known column of a table.
type column struct {
	at      int
	title   string // as written
	kind    kind
	unit    float64 // in MiB or seconds, if the title names one; otherwise 1
	hasUnit bool
}

type row struct {
	line  int
	cells []string
}

// kind is the type of the values of a column.
type kind uint8

const (
	textKind kind = iota
	numberKind
	sizeKind
	timeKind
)

// columnSpec describes a column that a table may have.
type columnSpec struct {
	kind   kind
	titles string // separated by spaces, in the form of fold; the first one is the column's name
}

// csvError is an error about CSV. It is an ErrTrace, but does not speak of the other format.
type csvError struct{ error }

func (e csvError) Is(target error) bool { return target == ErrTrace }
func (e csvError) Unwrap() error        { return e.error }

func errorf(format string, args ...any) error { return csvError{fmt.Errorf(format, args...)} }

const (
	maxText     = 256 << 20 // bytes
	headerLines = 100       // a header is among the first lines; titles and comments may come before it
)

func readText(r io.Reader) (string, error) {
	b, err := io.ReadAll(io.LimitReader(r, maxText+1))
	if err != nil {
		return "", err
	}
	if len(b) > maxText {
		return "", fmt.Errorf("the file has more than %d MiB; use a part of it", maxText>>20)
	}
	b, err = usertext.Decode(b)
	return string(b), err
}

// plainLines returns text with \n as the end of each line, and without byte order marks.
var plainLines = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n", "\ufeff", "", "\x1a", "").Replace

// fold returns the letters and digits of a title in lower case, so that "Run Time" and "run_time" are equal.
func fold(title string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) || c == '%' {
			return unicode.ToLower(c)
		}
		return -1
	}, title)
}

// trim removes spaces and invisible characters from both ends of a cell.
func trim(cell string) string {
	return strings.TrimFunc(cell, func(c rune) bool { return unicode.IsSpace(c) || unicode.Is(unicode.Cf, c) })
}

// recognise returns the name of the column with this title, or "".
func recognise(title string, specs []columnSpec) (name string, c column) {
	folded := fold(title)
	for _, spec := range specs {
		titles := strings.Fields(spec.titles)
		for _, known := range titles {
			rest, ok := strings.CutPrefix(folded, known)
			unit, isUnit := unitOf(spec.kind, strings.TrimPrefix(rest, "in"))
			if ok && isUnit {
				return titles[0], column{title: trim(title), kind: spec.kind, unit: unit, hasUnit: rest != ""}
			}
		}
	}
	return "", column{}
}

func newReader(text string, separator rune) *csv.Reader {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

// findHeader returns the first line that names an amount, counted from 0, and the separator that fits it best.
func findHeader(text string, specs []columnSpec) (line int, separator rune, found bool) {
	for s := range strings.Lines(text) {
		most := 0
		for _, sep := range ",;\t|" {
			titles, _ := newReader(s, sep).Read()
			known, amounts := 0, false
			for _, title := range titles {
				if name, _ := recognise(title, specs); name != "" {
					known, amounts = known+1, amounts || slices.Contains(amountNames, name)
				}
			}
			if amounts && known > most {
				most, separator = known, sep
			}
		}
		if most > 0 {
			return line, separator, true
		}
		if line++; line == headerLines {
			break
		}
	}
	return 0, 0, false
}

func readTable(r io.Reader, specs []columnSpec) (*table, error) {
	text, err := readText(r)
	if err != nil {
		return nil, csvError{err}
	}
	text = plainLines(text)
	before, separator, found := findHeader(text, specs)
	if !found {
		return nil, errorf("the file has no header with a column cpus, mem or gpus; begin it with a line such as name,cpus,mem,gpus")
	}
	for range before {
		_, text, _ = strings.Cut(text, "\n")
	}
	in := newReader(text, separator)
	header, _ := in.Read()
	t := &table{columns: map[string]column{}}
	if err := t.readHeader(header, specs); err != nil {
		return nil, errorf("line %d: %w", before+1, err)
	}
	in.Comment = '#'
	if first, isName := t.columns["name"]; isName && first.at == 0 {
		in.Comment = 0 // a name may begin with #, so addRow decides
	}
	for {
		cells, err := in.Read()
		var bad *csv.ParseError
		switch {
		case errors.As(err, &bad):
			return nil, errorf(`line %d: %w; put the cell in quotes, and write "" for a quote in it`, before+bad.StartLine, bad.Err)
		case err != nil:
			t.dropTotal()
			t.noteEmptyAmounts()
			return t, t.findDecimal(separator)
		}
		line, _ := in.FieldPos(0)
		if err := t.addRow(before+line, cells, header); err != nil {
			return nil, errorf("line %d: %w", before+line, err)
		}
	}
}

func (t *table) readHeader(titles []string, specs []columnSpec) error {
	var ignored []string
	for i, title := range titles {
		name, c := recognise(title, specs)
		old, twice := t.columns[name]
		switch c.at = i; {
		case name == "" && trim(title) != "":
			ignored = append(ignored, fmt.Sprintf("%.40q", trim(title)))
		case name == "", twice && name == "name": // such as an id and a name
		case twice:
			return fmt.Errorf("the columns %q and %q both mean %s; remove or rename one", old.title, c.title, name)
		default:
			t.columns[name] = c
		}
	}
	if len(ignored) > 0 {
		t.notes = append(t.notes, "ignored columns: "+strings.Join(ignored, ", "))
	}
	return nil
}

// addRow adds a line, unless it is empty, a comment or the header again.
func (t *table) addRow(line int, cells, header []string) error {
	filled := 0 // cells up to the last one that is not empty
	for i := range cells {
		if cells[i] = trim(cells[i]); cells[i] != "" {
			filled = i + 1
		}
	}
	switch {
	case filled == 0, slices.EqualFunc(cells, header, func(a, b string) bool { return fold(a) == fold(b) }):
		return nil
	case strings.HasPrefix(cells[0], "#") && (filled == 1 || len(cells) != len(header) || strings.HasPrefix(cells[0], "# ")):
		return nil
	case filled > len(header):
		return fmt.Errorf("it has %d cells, but the header has %d; put cells that contain the separator in quotes", filled, len(header))
	}
	missing := column{at: len(header)}
	for _, c := range t.columns {
		if c.at >= len(cells) && c.at < missing.at && c.kind != textKind {
			missing = c
		}
	}
	if missing.title != "" {
		return fmt.Errorf("it ends before the column %q; complete or remove the line", missing.title)
	}
	t.rows = append(t.rows, row{line, cells})
	return nil
}

// dropTotal removes a last row with sums.
func (t *table) dropTotal() {
	if len(t.rows) < 2 {
		return
	}
	last := t.rows[len(t.rows)-1]
	first := last.cells[slices.IndexFunc(last.cells, func(c string) bool { return c != "" })]
	if slices.Contains([]string{"total", "totals", "grandtotal", "sum"}, fold(first)) {
		t.rows = t.rows[:len(t.rows)-1]
		t.notes = append(t.notes, fmt.Sprintf("ignored line %d, which has totals", last.line))
	}
}

func (t *table) has(name string) bool {
	_, ok := t.columns[name]
	return ok
}
