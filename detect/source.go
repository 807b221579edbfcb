package detect

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/proffer-go/proffer/resource"
)

// MaxSourceBytes is the size of the largest file that [ReadSource] reads.
const MaxSourceBytes = 8 << 20

// ErrTooLarge means that a file exceeds its size limit, such as [MaxSourceBytes].
var ErrTooLarge = errors.New("detect: file too large")

// ReadSource resolves a setting that may name a file. For "file:///path" it returns the contents of that file; the path is not
// percent-decoded. Any other text is returned as it is. The error wraps [ErrTooLarge] if the file exceeds [MaxSourceBytes], or comes from
// [resource.ReadSource] or the file system.
func ReadSource(text string) (string, error) {
	content, err := resource.ReadSource(text, func(path string) ([]byte, error) {
		return readFile(localPath(path), MaxSourceBytes)
	})
	if err != nil {
		return "", fmt.Errorf("detect: reading the source: %w", err)
	}
	return content, nil
}

// localPath converts /C:/dir to C:/dir. Only Windows needs this, and other systems have no such paths.
func localPath(p string) string {
	if os.PathSeparator == '\\' && len(p) >= 3 && p[2] == ':' {
		return p[1:]
	}
	return p
}

func readFile(path string, bound int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := readBounded(f, bound)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}

// readBounded reads all of r. If r has more than bound bytes, it returns ErrTooLarge after one byte too many.
func readBounded(r io.Reader, bound int64) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, bound+1))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) > bound {
		return nil, fmt.Errorf("%w: more than %d bytes", ErrTooLarge, bound)
	}
	return b, nil
}
