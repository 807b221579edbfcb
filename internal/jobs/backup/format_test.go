package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var small = Backup{Made: time.Unix(1e9, 0).UTC(),
	Registry: map[string][]byte{"weights/a": []byte(`{"v":1,"weight":2}`)},
	Runs:     map[string][]byte{"next": []byte("2"), "run/1": []byte("\x00\xff of a later release"), "list/1/0": {}}}

func encoded(t require.TestingT, b Backup) []byte {
	var file bytes.Buffer
	require.NoError(t, b.encode(&file))
	return file.Bytes()
}

func TestEveryDamageIsRefused(t *testing.T) {
	file := encoded(t, small)
	got, err := decode(bytes.NewReader(file))
	require.NoError(t, err)
	require.Equal(t, small, got)
	for i := range file {
		_, err = decode(bytes.NewReader(file[:i]))
		require.ErrorIs(t, err, errShort, "%d bytes", i)
		for bit := range 8 {
			flipped := slices.Clone(file)
			flipped[i] ^= 1 << bit
			_, err = decode(bytes.NewReader(flipped))
			require.Error(t, err, "byte %d, bit %d", i, bit)
		}
	}
	_, err = decode(bytes.NewReader(append(file, '\n')))
	require.ErrorIs(t, err, errDamaged)
	_, err = decode(bytes.NewReader(bytes.Replace(file, []byte(" 1\n"), []byte(" 2\n"), 1)))
	require.ErrorIs(t, err, errNewer)
}

// FuzzDecode also reads its input as a body, because the fuzzer cannot find a checksum.
func FuzzDecode(f *testing.F) {
	file := encoded(f, small)
	f.Add(file)
	f.Add(file[headSize : len(file)-32])
	f.Fuzz(func(t *testing.T, input []byte) {
		b, err := decode(bytes.NewReader(input))
		if err != nil {
			b, err = decodeBody(input)
		}
		if err != nil {
			return
		}
		_, _ = b.Check()
		again, err := decode(bytes.NewReader(encoded(t, b)))
		require.NoError(t, err)
		require.Equal(t, b, again)
	})
}

// A backup is private, also in place of a file that was not. A reader of the old file still sees all of that.
func TestFileIsReplacedWhole(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it has no such modes, and cannot replace an open file")
	}
	dir := t.TempDir()
	name, linked := filepath.Join(dir, "file"), filepath.Join(dir, "old")
	require.NoError(t, os.WriteFile(name, []byte("old"), 0o644))
	require.NoError(t, os.Link(name, linked))
	require.NoError(t, small.WriteFile(name))
	info, err := os.Stat(name)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	got, err := ReadFile(name)
	require.NoError(t, err)
	require.Equal(t, small, got)
	old, err := os.ReadFile(linked)
	require.NoError(t, err)
	require.Equal(t, "old", string(old))
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, left, 2)
}
