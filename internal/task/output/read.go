package output

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"time"
)

// Errors of Read.
var (
	// ErrNoRecord means that no Writer wrote the file. Read it as a plain file.
	ErrNoRecord = errors.New("the file has no record of its parts")
	// ErrRotating means that the files changed during every attempt to read them.
	ErrRotating = errors.New("the file is being rotated; try again")
)

// Unknown is the value of Part.Dropped if even the record could not be stored.
const Unknown = -1

// Part is a part of a stream.
type Part struct {
	Offset  int64 // of Data. If it is above the requested offset, the bytes between the two are gone
	Data    []byte
	Size    int64 // of the stream so far
	Dropped int64 // bytes that were never stored, or Unknown. Offset and Size do not count them
}

// Open opens a regular file, and returns its size.
type Open func(name string) (*os.File, int64, error)

// attempts limits how often Read starts again because of a rotation.
const attempts = 20

// Read reads up to most bytes of a stream, from the first byte at or after offset that still exists. The error wraps fs.ErrNotExist if
// there is neither a file nor a record.
func Read(open Open, name string, offset, most int64) (Part, error) {
	for i := range attempts {
		time.Sleep(time.Duration(i) * time.Millisecond)
		before, err := readRecord(open, name)
		if err != nil {
			return Part{}, err
		}
		part, partErr := before.read(open, name, offset, most)
		after, err := readRecord(open, name)
		if err != nil {
			return Part{}, err
		}
		before.end, before.dropped = after.end, after.dropped // they move no file
		if before == after && !after.rotating {
			return part, partErr
		}
	}
	return Part{}, ErrRotating
}

// HasDropped reports whether a Writer that was closed could not store a part of its stream.
func HasDropped(open func(name string) (*os.File, error), name string) bool {
	f, err := open(recordName(name))
	if err != nil {
		return false
	}
	defer f.Close()
	var r record
	text, _ := io.ReadAll(io.NewSectionReader(f, 0, recordSize)) // a pipe has no sections
	return !r.decode(text) || r.dropped > 0
}

// stored is a record as it was found.
type stored struct {
	record
	exists, valid bool
}

func readRecord(open Open, name string) (stored, error) {
	text, _, err := readAt(open, recordName(name), 0, recordSize)
	if errors.Is(err, fs.ErrNotExist) {
		return stored{}, nil
	}
	var r record
	if !r.decode(text) {
		return stored{exists: true}, err
	}
	return stored{r, true, true}, nil
}

// read reads the files that s describes.
func (s stored) read(open Open, name string, offset, most int64) (Part, error) {
	if !s.exists {
		return Part{}, checkUnused(open, name, offset)
	}
	if !s.valid {
		return Part{Offset: offset, Size: offset, Dropped: Unknown}, nil
	}
	p := Part{Offset: max(offset, s.oldStart), Dropped: s.dropped}
	var err error
	if p.Offset < s.oldEnd {
		if p.Data, _, err = readAt(open, name+".1", p.Offset-s.oldStart, min(most, s.oldEnd-p.Offset)); failed(err) {
			return Part{}, err
		}
	}
	var size int64
	if len(p.Data) > 0 {
		_, size, err = readAt(open, name, 0, 0)
	} else {
		p.Offset = max(offset, s.start)
		p.Data, size, err = readAt(open, name, p.Offset-s.start, most)
	}
	if failed(err) {
		return Part{}, err
	}
	p.Size = max(s.end, s.start+size)
	if len(p.Data) == 0 {
		p.Offset = max(p.Offset, s.end) // the command has removed or shortened the file
	}
	return p, nil
}

// checkUnused returns nil if the command has written nothing to a file that has no record.
func checkUnused(open Open, name string, offset int64) error {
	if _, _, err := readAt(open, name+".1", 0, 0); err == nil || offset > 0 {
		return ErrNoRecord
	}
	_, size, err := readAt(open, name, 0, 0)
	if size > 0 {
		return ErrNoRecord
	}
	return err
}

// failed reports whether err is another error than a missing file.
func failed(err error) bool { return err != nil && !errors.Is(err, fs.ErrNotExist) }

// readAt reads up to most bytes, and returns the size of the file, too.
func readAt(open Open, name string, offset, most int64) (data []byte, size int64, err error) {
	f, size, err := open(name)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	data = make([]byte, max(0, min(most, size-offset)))
	n, err := f.ReadAt(data, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	}
	return data[:n], size, nil
}
