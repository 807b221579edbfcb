package crowd

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

func BenchmarkQuietTenant(b *testing.B) {
	for _, oneRole := range []bool{false, true} {
		b.Run(fmt.Sprint("one-tenant=", oneRole), func(b *testing.B) {
			for b.Loop() {
				waits, err := MeasureQuiet(oneRole)
				require.NoError(b, err)

				b.ReportMetric(waits.Median, "s-median-wait")
				b.ReportMetric(waits.P99, "s-p99-wait")
			}
		})
	}
}

// Any change of a decision moves the figures a little. So those of the picture need only be close.
func TestPictureIsCurrent(t *testing.T) {
	long.Only(t, "plays thousands of calls")
	const cure = "run: go run ./internal/test/crowd/draw > docs/quiet-tenant.svg"

	file, err := os.ReadFile("../../../docs/quiet-tenant.svg")
	require.NoError(t, err)
	picture := strings.ReplaceAll(string(file), "\r", "")

	var shown []float64
	for _, label := range regexp.MustCompile(`>([\d.]+) s<`).FindAllStringSubmatch(picture, -1) {
		seconds, err := strconv.ParseFloat(label[1], 64)
		require.NoError(t, err)
		shown = append(shown, seconds)
	}
	require.Len(t, shown, 4, cure)
	require.Equal(t, Draw(Waits{shown[0], shown[1]}, Waits{shown[2], shown[3]}), picture, cure)

	oneLine, err := MeasureQuiet(true)
	require.NoError(t, err)
	fair, err := MeasureQuiet(false)
	require.NoError(t, err)
	require.InEpsilonSlice(t, []float64{oneLine.Median, oneLine.P99, fair.Median, fair.P99}, shown, .25, cure)
}
