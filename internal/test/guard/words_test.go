package guard_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// An adopter should be able to read the manual in an hour. Words count as for wc -w.
func TestTheManualStaysShort(t *testing.T) {
	t.Chdir(projectRoot)
	for _, part := range []struct {
		name     string
		patterns []string
		most     int
	}{
		{"the README", []string{"README.md"}, 1200},
		{"the library's manual", []string{"docs/*.md", "docs/queue/*.md"}, 19_500},
		{"the cluster's manual", []string{"docs/cluster/*.md"}, 12_300},
		{"the benchmarks", []string{"BENCHMARKS.md"}, 3500},
	} {
		words := 0
		for _, pattern := range part.patterns {
			words += countWords(t, pattern)
		}

		if words > part.most {
			t.Errorf("%s has %d words, and may have %d; move reference detail into doc comments", part.name, words, part.most)
		}
	}
}

func countWords(t *testing.T, pattern string) (words int) {
	files, err := filepath.Glob(pattern)
	require.NoError(t, err)
	require.NotEmpty(t, files, pattern)

	for _, file := range files {
		if filepath.Base(file) == "design.md" { // it is for contributors
			continue
		}

		text, err := os.ReadFile(file)
		require.NoError(t, err)
		words += len(strings.Fields(string(text)))
	}
	return words
}
