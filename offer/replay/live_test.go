package replay_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/replay"
)

// Only a live master skips waits, so a replay must know whether its master was live.
func TestHeaderKeepsTheLiveMark(t *testing.T) {
	for _, isLive := range []bool{false, true} {
		cfg := &master.Config{Entropy: [16]byte{1}, Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
		cfg.Allocator.Live = isLive

		var out bytes.Buffer
		w, err := replay.NewWriter(&out, replay.Header{Node: "m", Master: cfg})
		require.NoError(t, err)
		require.NoError(t, w.Close())

		r, err := replay.NewReader(&out)
		require.NoError(t, err)
		require.Equal(t, isLive, r.Header().Master.Allocator.Live)
	}
}
