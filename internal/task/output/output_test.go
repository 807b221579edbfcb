package output_test

import (
	"math/rand/v2"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/output"
	"github.com/proffer-go/proffer/internal/test/long"
)

// The files may be rotated or emptied between any two steps of a read. The bytes of a part are still those at its offset.
func TestReadWhileFilesRotate(t *testing.T) {
	box, err := os.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer box.Close()
	file, err := box.OpenFile("stdout", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(t, err)
	w, random := output.NewWriter(box, file, "stdout", 20, func(*os.File) {}), rand.New(rand.NewPCG(long.Seed(t), 2))
	defer w.Close()
	var written []byte
	write := func() {
		chunk := make([]byte, 1+random.IntN(15))
		for i := range chunk {
			chunk[i] = byte(random.Uint32())
		}
		written = append(written, chunk...)
		_, _ = w.Write(chunk)
	}
	open := func(name string) (*os.File, int64, error) {
		if random.IntN(4) == 0 {
			if random.IntN(10) == 0 {
				require.NoError(t, box.WriteFile("stdout", nil, 0o600))
			}
			write()
		}
		f, err := box.Open(name)
		if err != nil {
			return nil, 0, err
		}
		info, err := f.Stat()
		return f, info.Size(), err
	}
	at, read := int64(0), 0
	for range 300 {
		part, err := output.Read(open, "stdout", at, 16)
		require.NoError(t, err)
		require.GreaterOrEqual(t, part.Offset, at)
		require.Equal(t, string(written[part.Offset:][:len(part.Data)]), string(part.Data))
		at, read = part.Offset+int64(len(part.Data)), read+len(part.Data)
	}
	require.Greater(t, read, len(written)/2)
}
