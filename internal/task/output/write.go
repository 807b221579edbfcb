package output

import (
	"bytes"
	"os"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

// Writer copies a command's output into a file of its sandbox. A full file is renamed to NAME.1, which replaces the previous one. If the
// disk is full, output is dropped and counted, and the command goes on.
type Writer struct {
	box   *os.Root
	name  string
	own   func(*os.File)
	limit int64    // bytes in one file
	file  *os.File // nil: it could not be created
	size  int64    // of file

	record
	recordFile *os.File // nil before the first output: most commands never write to one of their two files
	saved      bool     // the last save has succeeded
}

// NewWriter returns a writer for file, which is open for appending and has this name in box. own is called with each new file, to set
// its owner.
func NewWriter(box *os.Root, file *os.File, name string, limit int64, own func(*os.File)) *Writer {
	return &Writer{box: box, name: name, own: own, limit: limit, file: file}
}

// Write never fails. If possible, it begins a new file after the end of a line.
func (w *Writer) Write(p []byte) (int, error) {
	if w.file == nil {
		w.file = w.create(w.name, os.O_APPEND)
	}
	if emptied := w.measure(); emptied || !w.saved {
		w.save()
	}
	rest := p
	for w.saved && len(rest) > 0 {
		part := rest[:min(int64(len(rest)), max(0, w.limit-w.size))]
		full := len(part) < len(rest)
		if end := bytes.LastIndexByte(part, '\n'); full && end >= 0 {
			part = part[:end+1]
		}
		n, err := w.file.Write(part)
		w.size, rest = w.size+int64(n), rest[n:]
		if err != nil {
			break
		}
		if full {
			w.rotate()
		}
	}
	if len(rest) > 0 {
		w.dropped += int64(len(rest))
		w.save()
	}
	return len(p), nil
}

// measure updates the size of the file, because the command may have changed it. It reports whether the command has shortened it. Then
// the content of the file counts as new output.
func (w *Writer) measure() (emptied bool) {
	info, err := w.file.Stat()
	if err != nil {
		return false
	}
	if emptied = info.Size() < w.size; emptied {
		w.start += w.size
	}
	w.size = info.Size()
	return emptied
}

// rotate begins a new file.
func (w *Writer) rotate() {
	w.rotating = true
	w.save()
	w.file.Close()
	w.oldStart, w.oldEnd = w.start, w.start+w.size
	if w.box.Rename(w.name, w.name+".1") != nil {
		w.oldStart = w.oldEnd
	}
	w.start, w.size, w.rotating = w.oldEnd, 0, false
	w.file = w.create(w.name, os.O_APPEND)
	w.save()
}

// create returns a new file, or nil. The command owns the directory and may have put anything there, so an existing file is removed,
// never opened.
func (w *Writer) create(name string, flag int) *os.File {
	f, err := w.box.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY|flag, 0o644)
	if os.IsExist(err) && dirs.RemoveIn(w.box, name) == nil {
		f, err = w.box.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY|flag, 0o644)
	}
	if err != nil {
		return nil
	}
	w.own(f)
	return f
}

// save writes the record. If that fails, it leaves an empty one, which needs no room and tells readers that output is missing.
func (w *Writer) save() {
	if w.recordFile == nil {
		w.recordFile = w.create(recordName(w.name), 0)
	}
	w.end = w.start + w.size
	_, err := w.recordFile.WriteAt(w.encode(), 0)
	if w.saved = err == nil; !w.saved {
		_ = w.recordFile.Truncate(0)
	}
}

// Close completes the record and closes the files.
func (w *Writer) Close() {
	if w.recordFile != nil || w.dropped > 0 {
		w.measure()
		w.save()
	}
	if w.recordFile == nil && w.dropped > 0 && w.size == 0 {
		_ = w.box.Remove(w.name) // an empty file without a record would say that the command wrote nothing
	}
	w.file.Close()
	w.recordFile.Close()
}
