package runspec

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/command/cli"
	_ "github.com/proffer-go/proffer/internal/test/long"
)

func TestTimeLimitsAndAmountsOfMemory(t *testing.T) {
	for text, want := range map[string]time.Duration{"90s": 90 * time.Second, "1:30:00": 90 * time.Minute, "2-00:00:01": 48*time.Hour + time.Second, "1:30": 0, "1:60:00": 0} {
		got, err := cli.ReadDuration(text)
		require.True(t, got == want && (err != nil) == (want == 0), text)
	}
	for text, want := range map[string]string{"2G": "2048", "1.5gb": "1536", "512MiB": "512", "4Gi": "4096", "1T": "1048576", "64": "64", "2X": "2X"} {
		require.Equal(t, want, InMiB(text))
	}
}

func TestPropertyWordsAndTimesAreReadAsWritten(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		word := rapid.StringMatching(`[a-c '"#$\\é\t]{0,8}`).Draw(t, "word")
		words, err := splitWords(quoteWord(word) + " x")
		require.NoError(t, err)
		require.Equal(t, []string{word, "x"}, words)
		unit := rapid.SampledFrom([]time.Duration{time.Millisecond, time.Second, time.Minute, time.Hour}).Draw(t, "unit")
		d := time.Duration(rapid.IntRange(1, 1_000_000).Draw(t, "count")) * unit
		got, err := cli.ReadDuration(TimeLimitText(d))
		require.NoError(t, err)
		require.Equal(t, d, got)
	})
	got, err := cli.ReadDuration("1.5d30m")
	require.Equal(t, []any{36*time.Hour + 30*time.Minute, nil}, []any{got, err})
	for _, wrong := range []string{"d", "2d3", "2d-1h", "2days", "1h2d"} {
		_, err := cli.ReadDuration(wrong)
		require.Error(t, err, wrong)
	}
}
