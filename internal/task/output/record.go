// Package output stores the output of a command in two files of limited size, and reads it back as one stream.
//
// NAME has the latest output, and NAME.1 the output before it. A small record beside them, .NAME.parts, has their offsets in the stream,
// and counts the bytes that could not be stored. So a reader always knows whether it has missed something.
package output

import (
	"fmt"
	"path"
)

// record says which parts of the stream the files hold. Offsets count the bytes that were stored.
type record struct {
	oldStart, oldEnd int64 // of NAME.1
	start            int64 // of NAME
	end              int64 // NAME reached at least this offset
	dropped          int64 // bytes that could not be stored
	rotating         bool  // the offsets are not valid at the moment
}

// recordSize is fixed, so that a record can be overwritten on a full disk.
const recordSize = 128

func recordName(name string) string {
	dir, file := path.Split(name)
	return dir + "." + file + ".parts"
}

func (r record) encode() []byte {
	line := fmt.Sprintln(r.oldStart, r.oldEnd, r.start, r.end, r.dropped, r.rotating)
	return fmt.Appendf(nil, "%-*s", recordSize, line)
}

// decode reports whether text is a valid record. The command owns the file, and may have changed it.
func (r *record) decode(text []byte) bool {
	_, err := fmt.Sscanln(string(text), &r.oldStart, &r.oldEnd, &r.start, &r.end, &r.dropped, &r.rotating)
	return err == nil && 0 <= r.oldStart && r.oldStart <= r.oldEnd && r.oldEnd <= r.start && r.start <= r.end && r.end < 1<<62 && r.dropped >= 0
}
