package workload

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// This file splits the lines of a table into cells.

// A splitter calls add for the header, which is the first line of text, and then for each row. That line has the number first.
type splitter func(text string, first int, add func(row) error) error

func newReader(text string, separator rune) *csv.Reader {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

// splitCSV splits CSV. With comments, it leaves out the lines after the header that begin with #.
func splitCSV(separator rune, comments bool) splitter {
	return func(text string, first int, add func(row) error) error {
		for in := newReader(text, separator); ; {
			cells, err := in.Read()
			if bad, ok := errors.AsType[*csv.ParseError](err); ok {
				return errorf(`line %d: %w; put the cell in quotes, and write "" for a quote in it`, first-1+bad.StartLine, bad.Err)
			}
			if err == io.EOF {
				return nil
			}
			line, _ := in.FieldPos(0)
			if err := add(row{first - 1 + line, cells}); err != nil {
				return err
			}
			if comments {
				in.Comment = '#'
			}
		}
	}
}

// freeText lists the columns of sacct that users fill, so that they can contain the separator.
var freeText = []string{"jobname", "comment", "constraints", "submitline", "workdir", "extra"}

// splitParsable splits the output of sacct --parsable or --parsable2, which puts no cell in quotes.
func splitParsable(text string, first int, add func(row) error) error {
	var width int
	var free []int // indexes of the columns in freeText
	for i, line := range strings.Split(text, "\n") {
		cells := strings.Split(line, "|")
		if i == 0 {
			width = len(cells)
			for at, title := range cells {
				if slices.Contains(freeText, fold(title)) {
					free = append(free, at)
				}
			}
		}
		switch extra := len(cells) - width; {
		case strings.Trim(line, "| \t") == "" || line[0] == '#' && extra < 0:
		case extra > 0 && len(free) == 1:
			from, to := free[0], free[0]+extra+1
			cells = slices.Replace(cells, from, to, strings.Join(cells[from:to], "|"))
		case extra > 0 && len(free) > 1, extra < 0 && len(cells) > 1:
			return errorf("line %d: it has %d cells, but the header has %d; remove the line, or leave out columns of free text, such as JobName", first+i, len(cells), width)
		}
		for at, cell := range cells {
			if len(cell) > 1 && cell[0] == '"' && cell[len(cell)-1] == '"' { // another program has saved the file
				cells[at] = cell[1 : len(cell)-1]
			}
		}
		if err := add(row{first + i, cells}); err != nil {
			return err
		}
	}
	return nil
}

var (
	ruler  = regexp.MustCompile(`^ *-+(?: +-+)* *$`)
	dashes = regexp.MustCompile(`-+`)
)

// splitAligned splits the default output of sacct. The dashes below its header show where the columns are.
func splitAligned(text string, first int, add func(row) error) error {
	lines := strings.Split(text, "\n")
	spans := dashes.FindAllStringIndex(lines[1], -1)
	for i, line := range lines {
		if ruler.MatchString(line) {
			continue
		}
		cells, end := make([]string, len(spans)), 0
		between := ""
		for at, span := range spans {
			from := min(span[0], len(line))
			between += line[end:from]
			end = min(span[1], len(line))
			cells[at] = line[from:end]
		}
		if trim(between+line[end:]) != "" {
			if line[0] == '#' {
				continue
			}
			return errorf("line %d: its cells are not below the dashes of the header; run sacct with --parsable2", first+i)
		}
		if err := add(row{first + i, cells}); err != nil {
			return err
		}
	}
	return nil
}

// checkNotCut refuses a row in which sacct has cut a value to the width of its column.
func (t *table) checkNotCut(r row) error {
	c := cells{table: t, row: r}
	if c.isStep() {
		return nil
	}
	cut := column{at: len(r.cells)}
	for name, col := range t.columns {
		if !slices.Contains([]string{"name", "jobname", "state"}, name) && strings.HasSuffix(c.text(name), "+") && col.at < cut.at {
			cut = col
		}
	}
	if cut.at == len(r.cells) {
		return nil
	}
	return fmt.Errorf("%s is %.40q: sacct has cut the value; run it with --parsable2", cut.title, r.cells[cut.at])
}
