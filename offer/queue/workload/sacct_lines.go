package workload

import (
	"regexp"
	"slices"
	"strings"
)

// This file splits the output of sacct --parsable or --parsable2. sacct puts no cell in quotes, although free text can contain | and line
// breaks. The shapes of the other columns show where such text ends.

// freeText lists the columns of sacct that can contain anything.
var freeText = strings.Fields("jobname comment admincomment systemcomment constraints licenses submitline workdir container extra stdin stdout stderr wckey")

var (
	idShape     = regexp.MustCompile(`^[0-9]+([_+.,]\S*)?$`)
	momentShape = regexp.MustCompile(`^([0-9][-+0-9T:./ Z]{7,}|Unknown|None)$`)
	timeShape   = regexp.MustCompile(`^([0-9][-0-9:.]*|INVALID)$`)
	limitShape  = regexp.MustCompile(`^([0-9][-0-9:.]*|INVALID|UNLIMITED|Partition_Limit|)$`)
	amountShape = regexp.MustCompile(`^([0-9][0-9.]*[KMGTP]?[cn?]?|)$`)
	tresShape   = regexp.MustCompile(`^(\S+=\S+|)$`)
	stateShape  = regexp.MustCompile(`^[A-Z_+]+( by [0-9]+)?$`)
	wordShape   = regexp.MustCompile(`^\S*$`)
)

// shapeOf returns how sacct prints a column, or nil if the column is not read.
func shapeOf(title string) *regexp.Regexp {
	name, c := recognise(title, sacctColumns)
	switch name {
	case "":
		return nil
	case "jobid", "jobidraw":
		return idShape
	case "submitted", "eligible", "start", "end":
		return momentShape
	case "alloctres", "reqtres":
		return tresShape
	case "asked", "timelimitraw":
		return limitShape
	case "state":
		return stateShape
	}
	return [...]*regexp.Regexp{textKind: wordShape, numberKind: amountShape, sizeKind: amountShape, timeKind: timeShape}[c.kind]
}

// layout describes the columns of a file.
type layout struct {
	free   []bool
	shapes []*regexp.Regexp // nil for free text, and for columns that are not read
	anchor int              // the column that best shows whether a line is a job: JobID if there is one
}

func layoutOf(titles []string) (l layout) {
	for _, title := range titles {
		free, shape := slices.Contains(freeText, fold(title)), shapeOf(title)
		if free {
			shape = nil
		}
		l.free, l.shapes = append(l.free, free), append(l.shapes, shape)
	}
	if l.anchor = slices.Index(l.shapes, idShape); l.anchor < 0 {
		l.anchor = max(0, slices.IndexFunc(l.shapes, func(s *regexp.Regexp) bool { return s != nil && s != wordShape }))
	}
	return l
}

// fits reports whether a piece of a line, between two |, can be the cell of a column.
func (l layout) fits(column int, piece string) bool {
	shape := l.shapes[column]
	return l.free[column] || !strings.Contains(piece, "\n") && (shape == nil || shape.MatchString(unquote(trim(piece))))
}

// isRow reports whether each piece is the cell of one column.
func (l layout) isRow(pieces []string) bool {
	if len(pieces) != len(l.free) {
		return false
	}
	for column, piece := range pieces {
		if !l.fits(column, piece) {
			return false
		}
	}
	return true
}

// divide returns the cells of pieces that have more | than the header, or nil if they do not fit. If greedy is set, early columns of free
// text get as many pieces as they can; otherwise late ones do.
func (l layout) divide(pieces []string, greedy bool) []string {
	width := len(l.free)
	last := make([]int, width) // the last piece of each column
	failed := map[[2]int]bool{}
	var assign func(column, piece int) bool
	assign = func(column, piece int) bool {
		if column == width || len(pieces)-piece < width-column {
			return column == width && piece == len(pieces)
		}
		if failed[[2]int{column, piece}] || !l.fits(column, pieces[piece]) {
			return false
		}
		extend := func() bool { return l.free[column] && assign(column, piece+1) }
		finish := func() bool { last[column] = piece; return assign(column+1, piece+1) }
		if greedy && extend() || finish() || !greedy && extend() {
			return true
		}
		failed[[2]int{column, piece}] = true
		return false
	}
	if !assign(0, 0) {
		return nil
	}
	cells, first := make([]string, width), 0
	for column := range cells {
		cells[column], first = strings.Join(pieces[first:last[column]+1], "|"), last[column]+1
	}
	return cells
}

// maxFreeText limits the line breaks of one job, and also the | in its free text.
const maxFreeText = 200

// repair reads a job from the first lines, and returns the number of its lines, or 0 if there is no job. cells is nil if they can be read
// in two ways.
func (l layout) repair(lines []string) (cells []string, n int) {
	pieces := strings.Split(lines[0], "|")
	for n = 1; n <= maxFreeText && len(pieces) <= len(l.free)+maxFreeText; n++ {
		if cells = l.divide(pieces, true); cells != nil {
			for column, other := range l.divide(pieces, false) {
				if l.shapes[column] != nil && other != cells[column] {
					return nil, n
				}
			}
			return cells, n
		}
		if n == len(lines) {
			break
		}
		next := strings.Split(lines[n], "|")
		if l.isRow(next) {
			break
		}
		pieces[len(pieces)-1] += "\n" + next[0]
		pieces = append(pieces, next[1:]...)
	}
	return nil, 0
}

// splitParsable is a splitter. In a file with free text it skips the lines that it cannot read, and notes them.
func (t *table) splitParsable(text string, first int, add func(row) error) error {
	lines := strings.Split(text, "\n")
	l := layoutOf(strings.Split(lines[0], "|"))
	hasFreeText := slices.Contains(l.free, true)
	var skipped []int
	shaped := false // a job had the shapes of sacct, so no other program has rewritten the values
	for i, n := 0, 1; i < len(lines); i, n = i+n, 1 {
		cells := strings.Split(lines[i], "|")
		extra := len(cells) - len(l.free)
		blank := strings.Trim(lines[i], "| \t") == "" || lines[i][0] == '#' && extra < 0 // or a comment, unless free text begins so
		switch {
		case lines[i] == lines[0]:
		case !hasFreeText:
			if !blank && extra < 0 && len(cells) > 1 {
				return errorf("line %d: it has %d cells, but the header has %d; complete or remove the line", first+i, len(cells), len(l.free))
			}
		case l.isRow(cells):
			shaped = true
		default:
			repaired, length := l.repair(lines[i:])
			n = max(length, 1)
			if repaired != nil {
				cells, shaped = repaired, true
			} else if length > 0 || !blank && (extra != 0 || shaped && !l.fits(l.anchor, cells[l.anchor])) {
				skipped = append(skipped, first+i)
				continue
			}
		}
		for at := range cells {
			cells[at] = unquote(cells[at])
		}
		if err := add(row{first + i, cells}); err != nil {
			return err
		}
	}
	const cause = "the cells do not fit the header, probably because of a | or a line break in free text"
	if len(skipped) > 0 && len(t.rows) == 0 {
		return errorf("%s: %s; %s", linesText(skipped), cause, exportAgain)
	}
	t.noteLines(skipped, "skipped %s: "+cause)
	return nil
}

// unquote removes the quotes that another program has put around a cell.
func unquote(cell string) string {
	if len(cell) > 1 && cell[0] == '"' && cell[len(cell)-1] == '"' {
		return cell[1 : len(cell)-1]
	}
	return cell
}
