package filestore_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// written returns a log of 30 commits with different keys, and the offsets of its records.
func written(t *testing.T) (log []byte, begins []int) {
	dir := t.TempDir()
	s := open(t, dir)
	for i := range 30 {
		begins = append(begins, len(read(t, filepath.Join(dir, "log"))))
		_, err := s.Commit(context.Background(), registry.Revision(i), []registry.Op{put(fmt.Sprint("k", i), strings.Repeat("x", 100+i*37%900))})
		require.NoError(t, err)
	}
	require.NoError(t, s.Close())
	return read(t, filepath.Join(dir, "log")), begins
}

// damages has typical damages to the middle of a file. Each damages b[from:to].
var damages = map[string]func(b []byte, from, to int) []byte{
	"zeros":    func(b []byte, from, to int) []byte { clear(b[from:to]); return b },
	"ones":     func(b []byte, from, to int) []byte { copy(b[from:to], bytes.Repeat([]byte{255}, to-from)); return b },
	"a flip":   func(b []byte, from, _ int) []byte { b[from] ^= 4; return b },
	"missing":  func(b []byte, from, to int) []byte { return append(b[:from], b[to:]...) },
	"repeated": func(b []byte, from, to int) []byte { return append(b[:to:to], b[from:]...) },
	"another's": func(b []byte, from, to int) []byte {
		copy(b[from:to], b[:to-from])
		return b
	},
}

// docs/failures.md §7: a log with damage before its last record is refused, for every place and kind of damage. The
// files stay unchanged. Salvage only loses the damaged records.
func TestDamageIsNoTornEnd(t *testing.T) {
	long.Only(t, "writes and syncs many files")
	log, begins := written(t)
	last := begins[len(begins)-1]
	dir := t.TempDir()
	file := filepath.Join(dir, "log")
	rapid.Check(t, func(t *rapid.T) {
		name, limit := rapid.SampledFrom(slices.Sorted(maps.Keys(damages))).Draw(t, "damage"), len(log)-8
		if name == "zeros" {
			limit = last // damage after this may look like an unfinished write
		}
		size := rapid.SampledFrom([]int{1, 16, filestore.Sector, 4096}).Draw(t, "size")
		from := rapid.IntRange(filestore.LogHead, limit-size).Draw(t, "from")
		if rapid.Bool().Draw(t, "aligned") {
			from = max(from/filestore.Sector*filestore.Sector, filestore.LogHead)
		}
		b := damages[name](bytes.Clone(log), from, from+size)
		if bytes.Equal(b, log) {
			t.Skip("the drawn damage changes nothing: draw another")
		}
		write(t, file, b)
		_, err := filestore.Open(dir)
		require.ErrorIs(t, err, registry.ErrCorrupt)
		require.ErrorContains(t, err, file+": byte ")
		require.ErrorContains(t, err, "Salvage")
		require.Equal(t, b, read(t, file))

		hit := func(i int) bool {
			end := len(log)
			if i+1 < len(begins) {
				end = begins[i+1]
			}
			return begins[i] < from+size && from < end
		}
		to, err := os.MkdirTemp(dir, "new")
		require.NoError(t, err)
		defer os.RemoveAll(to)
		lost, err := filestore.Salvage(dir, to)
		require.NoError(t, err)
		require.NotEmpty(t, lost)
		s := open(t, to)
		got := contents(t, s)
		require.NoError(t, s.Close())
		for i := range begins {
			if !hit(i) {
				require.Contains(t, got, fmt.Sprintf("k%d=x", i), "%v", lost)
			}
		}
	})
}

// docs/failures.md §7: a crash can leave any of the sectors of the last record unwritten, and the file longer than its
// content. Nobody was told that this record was stored, so the log opens without it.
func TestTornEndOfManySectors(t *testing.T) {
	log, begins := written(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "log")
	rapid.Check(t, func(t *rapid.T) {
		// The log may end anywhere in a sector.
		kept := rapid.IntRange(1, len(begins)-1).Draw(t, "kept")
		write(t, file, log[:begins[kept]])
		s := open(t, dir)
		want := contents(t, s)
		_, err := s.Commit(context.Background(), registry.Revision(kept), []registry.Op{put("torn", strings.Repeat("y", rapid.IntRange(1, 5000).Draw(t, "size")))})
		require.NoError(t, err)
		require.NoError(t, s.Close())
		b := read(t, file)
		missing := false
		for at := begins[kept]; at < len(b); {
			next := min((at/filestore.Sector+1)*filestore.Sector, len(b))
			if next-at > 7 && rapid.Bool().Draw(t, "missing") {
				clear(b[at:next])
				missing = true
			}
			at = next
		}
		if !missing {
			t.Skip("nothing is missing: draw another case")
		}
		write(t, file, append(b, make([]byte, rapid.SampledFrom([]int{0, 1, 8, 5000}).Draw(t, "zeros"))...))
		s = open(t, dir)
		require.Equal(t, want, contents(t, s))
		require.NoError(t, s.Close())
		require.Equal(t, log[:begins[kept]], read(t, file))
	})
}

// docs/failures.md §7: Salvage saves every undamaged key, from both files.
func TestSalvage(t *testing.T) {
	dir := t.TempDir()
	fill(t, dir, 20, filestore.CompactAt(300))
	s := open(t, dir)
	want := contents(t, s)
	require.NoError(t, s.Close())
	snapshot, log := filepath.Join(dir, "snapshot"), filepath.Join(dir, "log")
	wholeSnapshot, wholeLog := read(t, snapshot), read(t, log)
	salvage := func() (string, []string) {
		to := filepath.Join(t.TempDir(), "new")
		lost, err := filestore.Salvage(dir, to)
		require.NoError(t, err)
		return contents(t, open(t, to)), lost
	}
	got, lost := salvage()
	require.Equal(t, want, got)
	require.Empty(t, lost)

	require.NoError(t, os.Remove(log))
	_, lost = salvage()
	require.Equal(t, []string{log + ": the file is missing"}, lost)
	write(t, log, wholeLog)

	b := bytes.Clone(wholeSnapshot)
	b[3] ^= 1
	write(t, snapshot, b)
	got, lost = salvage()
	require.Equal(t, want, got, "only the head is damaged, and the log has the revision")
	require.Len(t, lost, 1)

	b = bytes.Clone(wholeSnapshot)
	b[len(b)-1] ^= 1
	write(t, snapshot, b)
	_, lost = salvage()
	require.Len(t, lost, 2)
	require.Contains(t, lost[1], "1 of ")

	_, err := filestore.Salvage(dir, dir)
	require.ErrorIs(t, err, filestore.ErrLocked)
	_, err = filestore.Salvage(dir, t.TempDir(), filestore.Kind("checkpoint"))
	require.ErrorIs(t, err, registry.ErrCorrupt)
	write(t, snapshot, wholeSnapshot)
	other := t.TempDir()
	fill(t, other, 1)
	_, err = filestore.Salvage(dir, other)
	require.ErrorContains(t, err, "use a new directory")
	_, err = filestore.Salvage(filepath.Join(dir, "none"), t.TempDir())
	require.ErrorIs(t, err, os.ErrNotExist)
}

// docs/failures.md §7: if a file is missing or empty, Salvage says what is lost. It refuses a directory that is not a
// registry.
func TestSalvageOfMissingFiles(t *testing.T) {
	whole := t.TempDir()
	fill(t, whole, 20, filestore.CompactAt(300))
	snapshot, log := read(t, filepath.Join(whole, "snapshot")), read(t, filepath.Join(whole, "log"))
	for _, c := range []struct{ snapshot, log []byte }{{nil, log}, {[]byte{}, log}} {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "log"), c.log)
		if c.snapshot != nil {
			write(t, filepath.Join(dir, "snapshot"), c.snapshot)
		}
		lost, err := filestore.Salvage(dir, t.TempDir())
		require.NoError(t, err)
		require.Regexp(t, `snapshot: everything before commit \d+ is lost`, strings.Join(lost, "\n"))
	}

	dir := t.TempDir()
	_, err := filestore.Salvage(dir, filepath.Join(dir, "new"))
	require.ErrorContains(t, err, "holds no registry")
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)

	// A file of a later version is not damaged.
	later := filestore.OtherVersion(snapshot)
	write(t, filepath.Join(whole, "snapshot"), later)
	_, err = filestore.Open(whole)
	require.ErrorIs(t, err, registry.ErrCorrupt)
	require.ErrorContains(t, err, `it is a "proffer registry snap 2"`)
	require.NotContains(t, err.Error(), "Restore a backup", "the file is not damaged")
	_, err = filestore.Salvage(whole, filepath.Join(dir, "new"))
	require.ErrorContains(t, err, `it is a "proffer registry snap 2"`)
}
