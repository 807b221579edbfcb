package sandbox

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

// Streams are the files of a command's output, in the order of their Counts in a note.
var Streams = []string{"stdout", "stderr"}

// Counts says which part of a command's output is in the file NAME, and which is in NAME.1. A position counts all bytes that were stored
// since the command began. Parents of commands outlive their agent, so the stored form must never change.
type Counts struct {
	Previous int64 // position of NAME.1; equal to Current if that file has none of the output
	Current  int64 // position of NAME
	End      int64 // position after the last stored byte
	Dropped  int64 // bytes that could not be stored
	Rotating bool  // the files are being renamed, so the positions may be wrong
}

// countsSize is the room for one Counts. They are overwritten in place, which needs no free space on the disk.
const countsSize = 64

// ErrChanging means that the Counts are being written; read them again.
var ErrChanging = errors.New("the output is being rotated; try again")

// Write stores the counts of a stream in a note.
func (c Counts) Write(note io.WriterAt, stream string) error {
	b := make([]byte, countsSize)
	_, _ = binary.Encode(b[4:], binary.BigEndian, c) // it fits
	binary.BigEndian.PutUint32(b, crc32.ChecksumIEEE(b[4:]))
	_, err := note.WriteAt(b, offsetOf(stream))
	return err
}

// ReadCounts returns the counts of a stream. The error is io.EOF if they were never written, and ErrChanging if they are not valid now.
func ReadCounts(note io.ReaderAt, stream string) (c Counts, err error) {
	b := make([]byte, countsSize)
	if _, err := note.ReadAt(b, offsetOf(stream)); err != nil {
		return c, err
	}
	_, _ = binary.Decode(b[4:], binary.BigEndian, &c)
	if c.Rotating || binary.BigEndian.Uint32(b) != crc32.ChecksumIEEE(b[4:]) {
		return c, ErrChanging
	}
	return c, nil
}

func offsetOf(stream string) int64 { return int64(slices.Index(Streams, stream)) * countsSize }
