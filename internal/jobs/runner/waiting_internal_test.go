package runner

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACountdownIsNoNewReason(t *testing.T) {
	require.True(t, sameReason("kept on n1, and free within 1h0m3s. More", "kept on n1, and free within 53s. More"))
	require.False(t, sameReason("kept on n1, and free within 3s", "kept on n2, and free within 3s"))
}
