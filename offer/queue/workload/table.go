package workload

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// table is a CSV file with a header, as spreadsheets and people write it.
type table struct {
	columns map[string]column // by the names of this package
	rows    []row
	notes   []string
	decimal byte // '.' or ','; 0: the file does not show it

	sacct          bool     // Slurm's sacct has printed the file
	unevenGPUs     []int    // lines whose gpus were rounded up
	unclearGPUs    []int    // lines that ask for gpus for each task or socket
	clocksWentBack []int    // lines whose end was moved by an hour
	otherGRES      []string // generic resources of Slurm that were ignored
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

// header is the line of a table that has the titles.
type header struct {
	line      int // counted from 0
	titles    []string
	separator rune // ' ': the columns are aligned
	sacct     bool
}

// clockOrDate matches a cell that only a row can have. Such a row may look like a header, because partitions have names such as cpu.
var clockOrDate = regexp.MustCompile(`^[0-9T-]+:[0-9]{2}:[0-9]{2}$`)

// findHeader returns the first line that names an amount, with the separator that fits it best.
func findHeader(text string, specs []columnSpec, maybeSacct bool) (h header, found bool) {
	lines := strings.SplitN(text, "\n", headerLines+2)
	for line, s := range lines[:min(len(lines), headerLines)] {
		if titles := strings.Fields(s); maybeSacct && line+1 < len(lines) && ruler.MatchString(lines[line+1]) && isSacct(titles) {
			return header{line, titles, ' ', true}, true
		}
		most := 0
		for _, sep := range ",;\t|" {
			titles, _ := newReader(s, sep).Read()
			sacct := maybeSacct && isSacct(titles)
			known, amounts := 0, sacct
			for _, title := range titles {
				name, _ := recognise(title, specs)
				if name != "" || sacct {
					known, amounts = known+1, amounts || slices.Contains(amountNames, name)
				}
			}
			if amounts && known > most && !slices.ContainsFunc(titles, clockOrDate.MatchString) {
				most, h = known, header{line, titles, sep, sacct}
			}
		}
		if most > 0 {
			return h, true
		}
	}
	return header{}, false
}

// splitter returns the function that splits text, which begins with the header.
func (t *table) splitter(h header, text string, specs []columnSpec) splitter {
	line, _, _ := strings.Cut(text, "\n")
	switch {
	case h.separator == ' ':
		return splitAligned
	case h.sacct && h.separator == '|' && !strings.Contains(line, `"`):
		return t.splitParsable
	}
	first, _ := recognise(h.titles[0], specs)
	return splitCSV(h.separator, first != "name") // a name may begin with #, so addRow decides
}

// readTable reads a table with some of the columns in specs. With maybeSacct, it also reads the output of sacct.
func readTable(r io.Reader, specs []columnSpec, maybeSacct bool) (*table, error) {
	text, err := readText(r)
	if err != nil {
		return nil, csvError{err}
	}
	text = plainLines(text)
	h, found := findHeader(text, specs, maybeSacct)
	if !found {
		cure := "begin it with a line such as name,cpus,mem,gpus"
		if maybeSacct && (strings.Contains(text, "|") || slurmWords.MatchString(text[:min(len(text), headSize)])) {
			cure += ", or run sacct with the column AllocTRES and without --noheader; " + exportAgain
		}
		return nil, errorf("the file has no header with a column cpus, mem or gpus; %s", cure)
	}
	for range h.line {
		_, text, _ = strings.Cut(text, "\n")
	}
	t := &table{columns: map[string]column{}, sacct: h.sacct}
	split := t.splitter(h, text, specs)
	if h.sacct {
		specs = sacctColumns
	}
	var titles []string
	err = split(text, h.line+1, func(r row) (err error) {
		if titles == nil {
			titles, err = r.cells, t.readHeader(r.cells, specs)
		} else if err = t.addRow(r.line, r.cells, titles); err == nil && h.separator == ' ' {
			err = t.checkNotCut(r)
		}
		if err != nil {
			return errorf("line %d: %w", r.line, err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	t.dropTotal()
	if t.sacct {
		if err := t.keepSacctJobs(); err != nil {
			return nil, err
		}
	}
	t.noteEmptyAmounts()
	return t, t.findDecimal(h.separator)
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
		case twice && t.sacct && old.title == c.title: // --format had it twice
		case twice:
			return fmt.Errorf("the columns %q and %q both mean %s; remove or rename one", old.title, c.title, name)
		default:
			t.columns[name] = c
		}
	}
	if len(ignored) > 0 {
		t.notes = append(t.notes, "ignored columns: "+strings.Join(ignored, ", "))
	}
	if t.sacct {
		t.adoptSacctColumns()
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
	case strings.HasPrefix(cells[0], "#") && (filled == 1 || len(cells) != len(header)):
		return nil
	case strings.HasPrefix(cells[0], "# ") && !(t.sacct && slices.Contains(freeText, fold(header[0]))):
		return nil
	case filled > len(header) && t.sacct:
		return fmt.Errorf("it has %d cells, but the header has %d; "+
			"run sacct with --parsable2 and without --delimiter, or put cells that contain the separator in quotes; %s", filled, len(header),
			exportAgain)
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
