package runspec

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The client may run on Windows.
func TestImageMayExistOnlyOnTheAgents(t *testing.T) {
	image, err := readImage("/shared//missing.sif", "")
	require.NoError(t, err)
	require.Equal(t, "/shared/missing.sif", image)
}
