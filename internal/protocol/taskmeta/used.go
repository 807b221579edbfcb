package taskmeta

import (
	"fmt"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// UsedLabel is in the last status of a command that has run. It is a label, and no field, because older releases must read the checkpoint.
const UsedLabel = "proffer/used"

const usedFormat = "ms=%d cpu_ms=%d peak_kib=%d" // a later release may append more

const fullPeakWord = "full_peak=1"

// Used is what a command has used. The zero value means that it is unknown.
type Used struct {
	Took, CPU time.Duration
	PeakMem   int64 // bytes
	// FullPeak says that PeakMem was enough for all processes together. Otherwise it is a lower bound.
	FullPeak bool
}

// Label returns the UsedLabel.
func (u Used) Label() resource.Label {
	text := fmt.Sprintf(usedFormat, u.Took.Milliseconds(), u.CPU.Milliseconds(), u.PeakMem>>10)
	if u.FullPeak {
		text += " " + fullPeakWord
	}
	return resource.Label{Key: UsedLabel, Value: &text}
}

// UsedBy reads the UsedLabel of a status.
func UsedBy(s msg.TaskStatus) (_ Used, known bool) {
	for _, l := range s.Labels {
		if l.Key != UsedLabel || l.Value == nil {
			continue
		}
		var took, cpu, peak int64
		_, err := fmt.Sscanf(*l.Value, usedFormat, &took, &cpu, &peak)
		if err == nil && min(took, cpu, peak) >= 0 && max(took, cpu, peak) < 1<<43 { // any executor may write it
			full := strings.Contains(*l.Value, fullPeakWord) && s.Reason != msg.ReasonContainerLimitationMemory
			return Used{time.Duration(took) * time.Millisecond, time.Duration(cpu) * time.Millisecond, peak << 10, full}, true
		}
	}
	return Used{}, false
}
