package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFindsTestsThatDrawThroughHelpers(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a_test.go")
	require.NoError(t, os.WriteFile(file, []byte(`package a
func TestProperty(t *testing.T) { long.CheckCovering(t, isCovered, property) }
func TestLoop(t *testing.T)     { t.Run("a", func(t *testing.T) { newLab().eachSeed(t) }) }
func TestGolden(t *testing.T)   { newLab().Check() }
func (*lab) eachSeed(t *testing.T) { seedsOf[int](t) }
func seedsOf[T any](t *testing.T)  { for range long.Seeds(t, 3) {} }
`), 0o600))

	tests, err := randomTests([]string{file})
	require.NoError(t, err)
	require.Equal(t, []string{"TestLoop", "TestProperty"}, tests)
}
