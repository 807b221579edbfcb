package runs

import (
	"encoding/json"
	"strings"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
)

// peakPrefix and the name of a run are the key of its accounting.Peak. The key does not have the form of the run's other keys, so older
// releases leave it alone, and do not set the run aside.
const peakPrefix = accounting.Prefix + "peak-"

// loadPeaks gives the runs their peaks. It removes those of runs that an older release has removed.
func (s *Service) loadPeaks(data map[string][]byte) {
	for key, text := range data { // any order: each has another run
		name, ok := strings.CutPrefix(key, peakPrefix)
		if !ok || s.setAside[parseID(name)].cause != nil {
			continue
		}
		if r := s.runs[parseID(name)]; r == nil || json.Unmarshal(text, &r.peak) != nil {
			s.journal.put(key, nil)
		}
	}
}

// notePeak counts what a command has used for its run.
func (x *session) notePeak(status msg.TaskStatus) {
	s := x.framework.service
	used, known := taskmeta.UsedBy(status)
	if !known {
		return
	}
	r := s.runs[runOfTask(status.Task)]
	if r != nil && r.framework == x.framework && r.peak.With(used) != r.peak {
		r.peak = r.peak.With(used)
		s.journal.put(peakPrefix+r.name(), func() []byte { return encode(r.peak) })
	}
}

func (s *Service) removePeak(r *run) {
	if r.peak != (accounting.Peak{}) {
		s.journal.put(peakPrefix+r.name(), nil)
	}
}
