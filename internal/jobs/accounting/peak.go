package accounting

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
)

// Peak is the most that one command of a run has used. The zero value means that nothing is known. It is stored.
type Peak struct {
	Took    time.Duration `json:"took_ns"`
	Mem     int64         `json:"mem_bytes"`
	CPUs    float64       `json:"cpus"`               // on average over the time of a command
	FullMem bool          `json:"full_mem,omitempty"` // all commands had taskmeta.Used.FullPeak
}

// With returns p after one more command.
func (p Peak) With(u taskmeta.Used) Peak {
	cpus := math.Round(100*u.CPU.Seconds()/max(u.Took, time.Millisecond).Seconds()) / 100
	return Peak{max(p.Took, u.Took), max(p.Mem, u.PeakMem), max(p.CPUs, cpus), u.FullPeak && (p.FullMem || p == Peak{})}
}

// Sentence compares p with the request of each command, whose mem is in MiB.
func (p Peak) Sentence(needs map[string]float64) string {
	format := "took at most %s; needed at most %s of %s, and %s of %s cpus"
	if !p.FullMem {
		format = "took at most %s; needed at least %s of %s, and at most %s of %s cpus. " +
			"The memory is a lower bound: it may count only the largest process, or a command ran out of memory"
	}
	return fmt.Sprintf(format, Duration(p.Took), Memory(float64(p.Mem)/(1<<20)), Memory(needs["mem"]), short(p.CPUs, 2), short(needs["cpus"], 3))
}

// Memory writes MiB for people. It rounds up, because they choose their next request by it.
func Memory(mib float64) string {
	if mib < 1024 {
		return short(math.Ceil(mib), 0) + " MiB"
	}
	return short(math.Ceil(mib/1024*10)/10, 1) + " GiB"
}

// Duration writes a time for people.
func Duration(d time.Duration) string {
	if d < 10*time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// short writes a number with at most so many decimals.
func short(x float64, decimals int) string {
	scale := math.Pow10(decimals)
	return strconv.FormatFloat(math.Round(x*scale)/scale, 'f', -1, 64)
}
