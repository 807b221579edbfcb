package mesosv1

import (
	"bytes"
	"context"
	"errors"
	"slices"
)

// tail reads a growing file of a task, even if it is rotated. Rotation renames a full file to NAME.1, which replaces the previous one.
// It is for files without a record of their parts, such as those of Mesos's agents, and it can be misled by output that repeats itself.
type tail struct {
	agent   *AgentClient
	name    string
	at      mark // position in the current file
	rotated bool // the current file is now NAME.1
	full    mark // the end of the file before it
	lost    bool // a file was replaced before it was read to its end
}

// mark is a place in a file. An agent does not tell one file from the next, but the bytes before the place do, unless the files are alike.
type mark struct {
	offset int64
	before []byte // up to maxBefore
}

const maxBefore = 4 << 10

// errReplaced: the bytes before a mark are gone.
var errReplaced = errors.New("the file was replaced")

// next returns the next bytes of the output, or nothing if the task has written no more yet.
func (t *tail) next(ctx context.Context) ([]byte, error) {
	for {
		read := t.readCurrent
		if t.rotated {
			read = t.readRotated
		}
		data, again, err := read(ctx)
		if !again {
			t.at = t.at.after(data)
			return data, err
		}
	}
}

// readCurrent continues to read NAME. If again is set, the caller must continue with the other file.
func (t *tail) readCurrent(ctx context.Context) (data []byte, again bool, err error) {
	data, err = t.read(ctx, t.name, t.at)
	if errors.Is(err, errReplaced) {
		t.rotated = true
		return nil, true, nil
	}
	if t.at.offset > 0 || len(data) == 0 {
		return data, false, err
	}
	same, err := t.isFull(ctx) // if not, a whole file between the two was missed
	if err != nil {
		return nil, false, err
	}
	t.rotated = !same
	return data, !same, nil
}

// readRotated continues to read NAME.1, up to its end.
func (t *tail) readRotated(ctx context.Context) (data []byte, again bool, err error) {
	data, err = t.read(ctx, t.name+".1", t.at)
	switch {
	case errors.Is(err, errReplaced):
		emptied, err := t.isFull(ctx) // not rotated: the command has truncated its file
		if err != nil {
			return nil, false, err
		}
		t.lost = t.lost || !emptied
		t.rotated, t.at = !emptied, mark{}
		return nil, true, nil
	case err == nil && len(data) == 0:
		t.rotated, t.full, t.at = false, t.at, mark{}
		return nil, true, nil
	}
	return data, false, err
}

// isFull reports whether NAME.1 is still the file of the mark full. If no file was full yet, it reports whether NAME.1 is missing or empty.
func (t *tail) isFull(ctx context.Context) (bool, error) {
	data, err := t.read(ctx, t.name+".1", t.full)
	if errors.Is(err, errReplaced) {
		return false, nil
	}
	return len(data) == 0, err
}

// after returns the mark after data, which was read from m on.
func (m mark) after(data []byte) mark {
	before := slices.Concat(m.before, data[max(0, len(data)-maxBefore):])
	return mark{m.offset + int64(len(data)), before[max(0, len(before)-maxBefore):]}
}

// read continues from a mark. A missing file counts as empty.
func (t *tail) read(ctx context.Context, name string, from mark) ([]byte, error) {
	data, _, err := t.agent.ReadFile(ctx, name, from.offset-int64(len(from.before)))
	if err != nil && !errors.Is(err, ErrNoFile) {
		return nil, err
	}
	data, same := bytes.CutPrefix(data, from.before)
	if !same {
		return nil, errReplaced
	}
	return data, nil
}
