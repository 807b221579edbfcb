package runs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/offertest"
)

func TestTimeLimitsApplyOnlyToNewRuns(t *testing.T) {
	w := playedWorld(t, 1, 1, offertest.RunFor(time.Hour))
	limitOf := func(id string) time.Duration { return time.Duration(w.report("ann", id).TimeLimit) * time.Second }
	plain, slow := job("plain", 1, 3), job("slow", 1, 3) // too large to start
	slow.Time = 3 * time.Hour
	storedPlain, storedSlow := w.submit("ann", plain), w.submit("ann", slow)

	w.cfg.TimeLimits.Max = time.Hour
	w.restart()
	require.Zero(t, limitOf(storedPlain))
	require.Equal(t, slow.Time, limitOf(storedSlow))
	require.Equal(t, time.Hour, limitOf(w.submit("ann", plain)), "without a default, the maximum counts")
	require.Zero(t, limitOf(w.submit("ann", plain, Options{Restart: true})))

	w.kill("ann", storedSlow)
	_, err := w.retry("ann", storedSlow, Changes{})
	require.ErrorContains(t, err, "the maximum of this cluster, 1h")
	id, err := w.retry("ann", storedSlow, Changes{Time: time.Minute})
	require.NoError(t, err)
	require.Equal(t, time.Minute, limitOf(id))
}
