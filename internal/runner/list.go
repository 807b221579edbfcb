package runner

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/usertext"
)

const (
	maxCommands  = 1_000_000
	maxListBytes = 256 << 20
	maxItemBytes = 100 << 10 // Linux allows 128 KiB in one argument
)

// List describes many commands. Their indexes begin at First.
type List struct {
	First, Count int
	Items        []string // one for each command, or nil
	Padded       int      // the number of the first line that ends with a space, which is probably a mistake; 0: none
}

// item returns the item of the command with this index. l may be nil.
func (l *List) item(index int) (string, bool) {
	if l == nil || l.Items == nil {
		return "", false
	}
	return l.Items[index-l.First], true
}

var arrayForm = regexp.MustCompile(`^([0-9]{1,9})-([0-9]{1,9})$`)

// ParseArray reads a range of indexes, such as 1-100.
func ParseArray(text string) (*List, error) {
	m := arrayForm.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return nil, errors.New("want the first and the last index, such as 1-100, with at most 9 digits each")
	}
	first, _ := strconv.Atoi(m[1])
	last, _ := strconv.Atoi(m[2])
	switch {
	case last < first:
		return nil, errors.New("the first index must not be above the last one")
	case last-first >= maxCommands:
		return nil, fmt.Errorf("one run can have %d commands; split the range", maxCommands)
	}
	return &List{First: first, Count: last - first + 1}, nil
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
		return nil, err
	}
	text := strings.TrimSuffix(lineEnds.Replace(string(file)), "\x1a") // some Windows tools end a file with Ctrl-Z
	l, number := &List{First: 1}, 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		line = strings.TrimLeft(line, "\ufeff") // of files that were joined
		switch {
		case strings.TrimSpace(line) == "":
			continue
		case strings.ContainsRune(line, 0):
			return nil, fmt.Errorf("line %d has a zero byte, which no command can get; write one item on each line", number)
		case !utf8.ValidString(line):
			return nil, fmt.Errorf("line %d is not UTF-8: %w", number, usertext.ErrEncoding)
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
