package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/registry"
)

// A file has these parts. Every later release must read it: internal/test/released has a sample.
//
//	firstLine
//	size      of the body; 8 bytes, big endian
//	body      the time in seconds since 1970; then the registry; then the runs
//	checksum  SHA-256 of the body
//
// A store is the number of its keys, and then each key and its value, in the order of the keys. A key or a value is its length and its
// bytes. Numbers in the body are unsigned varints.
const (
	anyVersion = "proffer backup "
	firstLine  = anyVersion + "1\n"
	headSize   = len(firstLine) + 8
)

var (
	errNoBackup = errors.New("it is not a file of proffer backup")
	errNewer    = errors.New("it has a format that this release does not know; use the release of proffer that wrote it")
	errShort    = errors.New("it is cut short; copy it again, or use another backup")
	errDamaged  = errors.New("it is damaged; copy it again, or use another backup")
)

// encode writes b in the format of a file.
func (b Backup) encode(w io.Writer) error {
	body := [][]byte{binary.AppendUvarint(nil, uint64(max(b.Made.Unix(), 0)))} // in parts, so that no value is copied
	for _, data := range []map[string][]byte{b.Registry, b.Runs} {
		body = append(body, binary.AppendUvarint(nil, uint64(len(data))))
		for _, key := range slices.Sorted(maps.Keys(data)) {
			before := append(binary.AppendUvarint(nil, uint64(len(key))), key...)
			body = append(body, binary.AppendUvarint(before, uint64(len(data[key]))), data[key])
		}
	}
	size, sum := uint64(0), sha256.New()
	for _, part := range body {
		size += uint64(len(part))
		sum.Write(part)
	}
	head := binary.BigEndian.AppendUint64([]byte(firstLine), size)
	for _, part := range slices.Concat([][]byte{head}, body, [][]byte{sum.Sum(nil)}) {
		if _, err := w.Write(part); err != nil {
			return err
		}
	}
	return nil
}

// decode reads a whole file. It stops early if that is no backup.
func decode(r io.Reader) (Backup, error) {
	head, err := io.ReadAll(io.LimitReader(r, int64(headSize)))
	switch line := string(head[:min(len(head), len(firstLine))]); {
	case err != nil:
		return Backup{}, err
	case len(head) < headSize && strings.HasPrefix(firstLine, line):
		return Backup{}, errShort
	case !strings.HasPrefix(line, anyVersion):
		return Backup{}, errNoBackup
	case line != firstLine && !strings.HasPrefix(line, strings.TrimSpace(firstLine)+"\r"):
		return Backup{}, errNewer
	case line != firstLine: // it was copied as text
		return Backup{}, errDamaged
	}
	rest, err := io.ReadAll(r)
	if err != nil {
		return Backup{}, err
	}
	size := binary.BigEndian.Uint64(head[len(firstLine):])
	if len(rest) < sha256.Size || uint64(len(rest)-sha256.Size) < size {
		return Backup{}, errShort
	}
	if sum := sha256.Sum256(rest[:size]); !bytes.Equal(sum[:], rest[size:]) {
		return Backup{}, errDamaged
	}
	return decodeBody(rest[:size])
}

func decodeBody(body []byte) (Backup, error) {
	r := bodyReader{rest: body}
	b := Backup{Made: time.Unix(int64(r.number()), 0).UTC(), Registry: r.store(), Runs: r.store()}
	if r.bad || len(r.rest) > 0 || b.Made.Unix() < 0 {
		return Backup{}, fmt.Errorf("its records are invalid: %w", errDamaged)
	}
	return b, nil
}

// bodyReader reads the parts of a body. bad is true if one was missing or invalid.
type bodyReader struct {
	rest []byte
	bad  bool
}

func (r *bodyReader) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.bad = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *bodyReader) bytes(most uint64) []byte {
	n := r.number()
	if n > min(most, uint64(len(r.rest))) {
		r.bad = true
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *bodyReader) store() map[string][]byte {
	data, last := map[string][]byte{}, ""
	for n := r.number(); n > 0 && !r.bad; n-- {
		key := string(r.bytes(registry.MaxKey))
		data[key] = r.bytes(registry.MaxValue)
		r.bad, last = r.bad || key <= last, key
	}
	return data
}
