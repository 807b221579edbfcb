package host_test

import (
	"net/url"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/replay"
	"github.com/proffer-go/proffer/transport/host"
)

func TestTapeOfANodeWithAPortIsListed(t *testing.T) {
	dir := t.TempDir()
	tape, err := host.TapesIn(dir)(&replay.Header{Node: "master:5050"})
	require.NoError(t, err)
	require.NoError(t, tape.Close())

	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, entries, 1)

	name, err := url.PathUnescape(entries[0].Name())
	require.NoError(t, err)
	require.Equal(t, "master:5050.tape", name)
}
