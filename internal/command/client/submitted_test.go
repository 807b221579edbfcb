package client

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runs"
)

func TestALongCauseIsMarkedAsCut(t *testing.T) {
	restarts := 3
	row := runRow{Commands: &runs.Counts{}, Restarts: &restarts, LastCause: strings.Repeat("x", 61)}
	require.Contains(t, row.cells(), "3 ("+strings.Repeat("x", 60)+"…)")
}
