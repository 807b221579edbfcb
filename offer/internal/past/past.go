// Package past computes the mean of a share over time, for the job queue and for the allocator. The weight of past use in that mean
// halves with each half-life.
//
// Time passes in ticks, so that no power need be computed. Every product is converted to float64 before it is added to anything. That
// conversion forbids fused operations, so all processors compute the same bits. Times are nanoseconds.
package past

import "time"

const (
	ticksPerHalfLife = 256
	keptPerTick      = 0.9972960560854701 // 2^(-1/256)
	forgotten        = 1e-15              // less than any start adds to a mean
)

// A Tick is the length of a tick.
type Tick int64

// TickOf returns the tick for a half-life.
func TickOf(halfLife time.Duration) Tick { return max(Tick(halfLife/ticksPerHalfLife), 1) }

// A Mean is the past of one share. The zero value has had no share since time 0.
type Mean struct {
	mean float64 // at the beginning of the tick
	sum  float64 // share × nanoseconds in this tick,
	at   int64   // until this time
	rate float64 // the share since then
}

// Set replaces the mean as of now. The present share stays.
func (m *Mean) Set(now int64, tick Tick, mean float64) {
	m.mean, m.sum, m.at = mean, float64(mean*float64(now%int64(tick))), now
}

// Hold sets the share from now on. Advance has closed the ticks before now.
func (m *Mean) Hold(now int64, share float64) {
	m.sumUntil(now)
	m.rate = share
}

// Rate returns the present share.
func (m *Mean) Rate() float64 { return m.rate }

func (m *Mean) sumUntil(at int64) {
	m.sum += float64(m.rate * float64(at-m.at))
	m.at = at
}

// Advance closes all ticks that end until now. It returns the mean at the end of the last one, and whether there was any.
func (m *Mean) Advance(now int64, t Tick) (mean float64, closed bool) {
	tick := int64(t)
	ticks := now/tick - m.at/tick
	if ticks <= 0 {
		return m.mean, false
	}
	m.sumUntil((m.at/tick + 1) * tick)
	m.mean = float64(m.mean*keptPerTick) + float64(m.sum/float64(tick)*(1-keptPerTick))
	gap := m.mean - m.rate
	for kept, n := keptPerTick, ticks-1; n > 0; kept, n = kept*kept, n>>1 {
		if n&1 == 1 {
			gap = float64(gap * kept)
		}
	}
	m.mean = m.rate + gap
	if m.rate == 0 && m.mean < forgotten {
		m.mean = 0
	}
	m.sum, m.at = 0, now/tick*tick
	return m.mean, true
}

// At returns the mean until now.
func (m Mean) At(now int64, tick Tick) float64 {
	m.Advance(now, tick)
	m.sumUntil(now)
	more := m.sum - float64(m.mean*float64(now%int64(tick)))
	return m.mean + float64(more/float64(tick)*(1-keptPerTick))
}

// Excused returns how much of a mean does not count, if a discount lowers the present share from full to discounted. A mean does not say
// which resource caused it, so it falls by at most the discount. It never falls below the discounted share: otherwise a role could erase
// its past use of CPUs by taking GPUs.
func Excused(mean, full, discounted float64) float64 {
	return max(min(mean, full)-max(discounted, 0), 0) // a custom share may be negative
}
