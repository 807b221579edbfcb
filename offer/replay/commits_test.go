package replay_test

import (
	"bytes"
	"compress/gzip"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/replay"
)

// A master of commit c36c3408 recorded this tape. A large job waits for a minute and starts. Then a second agent registers.
// docs/design.md §7
func TestAnOlderTapeWithALargeJobKeepsItsMaster(t *testing.T) {
	packed, err := os.ReadFile("testdata/large-job.tape.gz")
	require.NoError(t, err)
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	require.NoError(t, err)
	reader, err := replay.NewReader(unpacked)
	require.NoError(t, err)
	player, err := replay.NewPlayer(reader, replay.Known{})
	require.NoError(t, err)

	require.ErrorContains(t, player.To(t.Context(), replay.End, nil), "older release")

	m := player.Machine().Master
	require.True(t, m.Leading())
	require.Len(t, m.Remembered().Agents, 2)
	require.Len(t, m.Snapshot().Tasks, 1)
	require.NoError(t, m.Check())
}
