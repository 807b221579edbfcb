package offline

import (
	"slices"
	"time"
)

// series sums an amount over time. Its memory is limited: when there are too many parts, it merges them into longer ones.
type series struct {
	scale int       // index in widths
	parts []float64 // amount times seconds
}

const (
	maxParts = 400 // as many as a screen can show side by side
	day      = 24 * time.Hour
)

// widths are the possible lengths of a part. Each is a multiple of the previous one.
var widths = []time.Duration{time.Second, 5 * time.Second, 15 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour, 3 * time.Hour,
	6 * time.Hour, day, 2 * day, 10 * day, 50 * day, 200 * day}

func (s *series) width() time.Duration { return widths[s.scale] }

// add adds an amount for the time between from and to, which must not be negative.
func (s *series) add(from, to time.Duration, amount float64) {
	for s.scale < len(widths)-1 && to > s.width()*maxParts {
		s.widen()
	}
	for from < to {
		i := int(from / s.width())
		end := from + min(to-from, s.width()-from%s.width())
		for len(s.parts) <= i {
			s.parts = append(s.parts, 0)
		}
		s.parts[i] += amount * (end - from).Seconds()
		from = end
	}
}

// widen makes parts longer.
func (s *series) widen() {
	by := int(widths[s.scale+1] / s.width())
	var wider []float64
	for part := range slices.Chunk(s.parts, by) {
		sum := 0.0
		for _, x := range part {
			sum += x
		}
		wider = append(wider, sum)
	}
	s.parts = wider
	s.scale++
}

// means returns the mean of each part. The last part ends at end.
func (s *series) means(end time.Duration) []float64 {
	means := make([]float64, len(s.parts))
	for i, x := range s.parts {
		means[i] = x / min(s.width(), end-time.Duration(i)*s.width()).Seconds()
	}
	return means
}
