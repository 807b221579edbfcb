package crowd

import (
	"fmt"
	"strings"
	"time"
)

// Waits are those of the quiet tenants, in seconds.
type Waits struct{ Median, P99 float64 }

// MeasureQuiet plays quiet tenants beside 20 that flood 16 slots of a cluster. With oneRole, all calls are made under one tenant.
func MeasureQuiet(oneRole bool) (Waits, error) {
	s := Story{
		Seed: 1, Workers: 4, CPUs: 4, OneRole: oneRole, WarmUp: 30 * time.Second, Measured: 5 * time.Minute,
		Classes: []Class{
			{Name: "quiet", Tenants: 20, Takes: 100 * time.Millisecond, Every: time.Second / 2},
			{Name: "flood", Tenants: 20, Takes: time.Second, HeavyTail: true, Calls: 4},
		},
	}

	results, err := s.Play(OnCluster)
	if err != nil {
		return Waits{}, err
	}

	seconds := func(percentile int) float64 {
		return results[0].Wait(percentile).Round(10 * time.Millisecond).Seconds()
	}
	return Waits{Median: seconds(50), P99: seconds(99)}, nil
}

// The picture has its own background, so that it is readable on light and dark pages.
const pictureHead = `<svg xmlns="http://www.w3.org/2000/svg" width="600" height="176" viewBox="0 0 600 176" role="img"
 font-family="Helvetica, Arial, sans-serif" font-size="14" fill="#1f2328">
<title>The wait of a quiet tenant, with and without fair shares</title>
<rect x="0.5" y="0.5" width="599" height="175" rx="6" fill="#f6f8fa" stroke="#d1d9e0"/>
<text x="16" y="28" font-weight="bold">A quiet tenant's wait, while 20 others flood 16 slots</text>
`

// Draw returns a bar chart in SVG.
func Draw(oneLine, fair Waits) string {
	const left, widest, rowHeight = 250, 270, 24
	longest := max(oneLine.P99, fair.P99)

	var svg strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&svg, format+"\n", args...) }

	bar := func(y int, name, colour string, seconds float64) {
		width := max(int(widest*seconds/longest), 1)
		line(`<text x="%d" y="%d" text-anchor="end" fill="#59636e">%s</text>`, left-8, y, name)
		line(`<rect x="%d" y="%d" width="%d" height="18" fill="%s"/>`, left, y-14, width, colour)
		line(`<text x="%d" y="%d">%.2f s</text>`, left+width+8, y, seconds)
	}
	pair := func(y int, name, colour string, w Waits) {
		line(`<text x="16" y="%d" font-weight="bold" fill="%s">%s</text>`, y, colour, name)
		bar(y, "median", colour, w.Median)
		bar(y+rowHeight, "99th percentile", colour, w.P99)
	}

	pair(66, "one shared line", "#bc4c00", oneLine)
	pair(128, "fair shares", "#0969da", fair)
	return pictureHead + svg.String() + "</svg>\n"
}
