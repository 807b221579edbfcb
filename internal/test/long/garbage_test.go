package long

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBenchmarksKeepTheDefaultCollector(t *testing.T) {
	for args, want := range map[string]bool{
		"-test.timeout=10m":               true,
		"-test.timeout=10m -test.bench=.": false,
		"master --registry r":             false,
	} {
		require.Equal(t, want, onlyTests(strings.Fields(args)), args)
	}
}
