package process

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
)

// format is the kind of a file, as its first bytes show it.
type format int

const (
	unknownFormat format = iota
	tarFormat
	zipFormat
	gzipFormat
	bzip2Format
	xzFormat
	zstdFormat
)

const (
	gzipMagic = "\x1f\x8b"
	tarBlock  = 512
	maxWindow = 128 << 20 // bytes of memory for xz and zstd; enough for their highest levels
)

// formatOf looks at the next bytes of r.
func formatOf(r *bufio.Reader) (format, error) {
	head, err := r.Peek(tarBlock)
	if err != nil && err != io.EOF {
		return unknownFormat, err
	}
	has := func(at int, magic string) bool { return bytes.HasPrefix(head[min(at, len(head)):], []byte(magic)) }
	switch {
	case has(0, gzipMagic):
		return gzipFormat, nil
	case has(0, "\xfd7zXZ\x00"):
		return xzFormat, nil
	case has(0, "\x28\xb5\x2f\xfd"), has(1, "\x2a\x4d\x18") && head[0]&0xf0 == 0x50: // the second is a frame to skip
		return zstdFormat, nil
	case has(0, "PK\x03\x04"), has(0, "PK\x05\x06"):
		return zipFormat, nil
	case has(257, "ustar"): // before bzip2, because a tar begins with a file name
		return tarFormat, nil
	case has(0, "BZh"):
		return bzip2Format, nil
	}
	return unknownFormat, nil
}

func (k format) compressed() bool { return k >= gzipFormat }

// decompress returns the content of a compressed file. Its checksums are verified only if it is read to its end.
func (k format) decompress(from io.Reader) io.ReadCloser {
	switch k {
	case gzipFormat:
		return io.NopCloser(&gzipMembers{from: bufio.NewReader(from)})
	case bzip2Format:
		return io.NopCloser(bzip2.NewReader(from))
	case xzFormat:
		r, err := xz.ReaderConfig{DictCap: maxWindow}.NewReader(bufio.NewReader(&xzFile{from: from}))
		if err != nil {
			return failedReader{err}
		}
		return io.NopCloser(r)
	}
	r, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return failedReader{err}
	}
	return r.IOReadCloser()
}

type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }
func (failedReader) Close() error               { return nil }

// errTrailing means that other data follows complete gzip data with right checksums.
var errTrailing = errors.New("gzip: other data follows the compressed data")

// gzipMembers reads all members of a gzip file. Unlike gzip.Reader it accepts zeros at the end, which some versions of tar add.
type gzipMembers struct {
	from   *bufio.Reader
	member *gzip.Reader // nil: between two members
}

func (g *gzipMembers) Read(b []byte) (n int, err error) {
	if g.member == nil {
		if next, _ := g.from.Peek(2); string(next) != gzipMagic {
			return 0, g.skipZeros()
		}
		if g.member, err = gzip.NewReader(g.from); err != nil {
			return 0, err
		}
		g.member.Multistream(false)
	}
	if n, err = g.member.Read(b); err == io.EOF {
		g.member, err = nil, nil
	}
	return n, err
}

func (g *gzipMembers) skipZeros() error {
	for {
		if c, err := g.from.ReadByte(); err != nil {
			return err
		} else if c != 0 {
			_ = g.from.UnreadByte() // so that the next Read fails, too
			return errTrailing
		}
	}
}

// xzFile fails if an xz file lacks its footer. The library takes a file that is cut between two blocks as complete.
type xzFile struct {
	from io.Reader
	last [2]byte // that are not zero: padding may follow the footer
}

func (x *xzFile) Read(b []byte) (int, error) {
	n, err := x.from.Read(b)
	data := bytes.TrimRight(b[:n], "\x00")
	for _, c := range data[max(0, len(data)-2):] {
		x.last = [2]byte{x.last[1], c}
	}
	if err == io.EOF && string(x.last[:]) != "YZ" {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}
