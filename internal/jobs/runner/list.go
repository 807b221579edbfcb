package runner

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

const (
	maxCommands  = 1_000_000
	maxListBytes = 256 << 20
	maxItemBytes = 100 << 10 // Linux allows 128 KiB in one argument
)

// List describes many commands. A command has a position in the list, which counts from 0, and an index, which users see.
type List struct {
	First, Count int      // the indexes, if they have no gaps
	Indexes      []int32  // otherwise all of them, sorted
	Items        []string // one for each command, or nil
	Padded       int      // the number of the first line that ends with a space, which is probably a mistake; 0: none
}

// Index returns the index at a position. l may be nil.
func (l *List) Index(position int) int {
	switch {
	case l == nil:
		return 0
	case l.Indexes != nil:
		return int(l.Indexes[position])
	}
	return l.First + position
}

// Position returns the position of an index. l may be nil.
func (l *List) Position(index int) (position int, exists bool) {
	switch {
	case l == nil:
		return 0, false
	case l.Indexes != nil:
		return slices.BinarySearchFunc(l.Indexes, index, func(a int32, b int) int { return cmp.Compare(int(a), b) })
	}
	return index - l.First, index >= l.First && index < l.First+l.Count
}

// item returns the item at a position. l may be nil.
func (l *List) item(position int) (string, bool) {
	if l == nil || l.Items == nil {
		return "", false
	}
	return l.Items[position], true
}

var arrayPart = regexp.MustCompile(`^\s*([0-9]{1,9})(?:-([0-9]{1,9}))?\s*$`)

// ParseArray reads indexes and ranges of them, such as 3,7,10-20. An index that is named twice counts once.
func ParseArray(text string) (*List, error) {
	var ranges [][2]int
	for part := range strings.SplitSeq(text, ",") {
		m := arrayPart.FindStringSubmatch(part)
		if m == nil {
			return nil, errors.New("want indexes and ranges, such as 1-100 or 3,7,10-20, with at most 9 digits in a number")
		}
		first, _ := strconv.Atoi(m[1])
		last, _ := strconv.Atoi(cmp.Or(m[2], m[1]))
		if last < first {
			return nil, errors.New("the first index of a range must not be above the last one")
		}
		ranges = append(ranges, [2]int{first, last})
	}
	slices.SortFunc(ranges, func(a, b [2]int) int { return cmp.Compare(a[0], b[0]) })
	l := &List{First: ranges[0][0]}
	next := l.First
	for i, r := range ranges {
		ranges[i][0], next = max(r[0], next), max(r[1]+1, next)
		if l.Count += next - ranges[i][0]; l.Count > maxCommands {
			return nil, fmt.Errorf("one run can have %d commands; split the range", maxCommands)
		}
	}
	if next-l.First > l.Count {
		for _, r := range ranges {
			for index := r[0]; index <= r[1]; index++ {
				l.Indexes = append(l.Indexes, int32(index))
			}
		}
	}
	return l, nil
}

// Format writes the indexes at sorted positions as ParseArray reads them.
func (l *List) Format(positions []int) string {
	var parts []string
	for i := 0; i < len(positions); i++ {
		first := l.Index(positions[i])
		for i+1 < len(positions) && l.Index(positions[i+1]) == l.Index(positions[i])+1 {
			i++
		}
		part := strconv.Itoa(first)
		if last := l.Index(positions[i]); last > first {
			part += "-" + strconv.Itoa(last)
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ",")
}

var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// ReadList reads one item from each line, and counts the items from 1. It skips blank lines, and keeps the others as they are.
func ReadList(r io.Reader) (*List, error) {
	file, err := io.ReadAll(io.LimitReader(r, maxListBytes+1))
	if err != nil {
		return nil, err
	}
	if len(file) > maxListBytes {
		return nil, fmt.Errorf("the list is larger than %d MiB; split it", maxListBytes>>20)
	}
	if file, err = usertext.Decode(file); err != nil {
		return nil, fmt.Errorf("%w, with one item on each line", err)
	}
	text := strings.TrimSuffix(lineEnds.Replace(string(file)), "\x1a") // some Windows tools end a file with Ctrl-Z
	l, number := &List{First: 1}, 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		line = strings.TrimLeft(line, "\ufeff") // of files that were joined
		switch {
		case strings.TrimSpace(line) == "":
			continue
		case len(line) > maxItemBytes:
			return nil, fmt.Errorf("line %d has %d bytes, and %d are allowed; write one item on each line", number, len(line), maxItemBytes)
		case l.Count == maxCommands:
			return nil, fmt.Errorf("one run can have %d commands; split the list", maxCommands)
		}
		if l.Padded == 0 && strings.TrimRightFunc(line, unicode.IsSpace) != line {
			l.Padded = number
		}
		l.Items, l.Count = append(l.Items, line), l.Count+1
	}
	if l.Count == 0 {
		return nil, errors.New("the list is empty; write one item on each line")
	}
	return l, nil
}
