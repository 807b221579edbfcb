package command

import (
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/accounting"
	"github.com/proffer-go/proffer/internal/builtin"
	"github.com/proffer-go/proffer/offer/master"
)

// usedColumns say what a task has used. Its agent reports that with the last status.
type usedColumns struct {
	Started    time.Time `json:"started,omitzero"`
	Finished   time.Time `json:"finished,omitzero"`
	PeakMem    *float64  `json:"peak_mem,omitempty"` // MiB
	CPUSeconds *float64  `json:"cpu_seconds,omitempty"`

	used builtin.Used
}

func usedColumnsOf(t *master.TaskReport) (c usedColumns) {
	used, known := builtin.UsedBy(t.Forwarded)
	if !known {
		return c
	}
	finished := timeOf(t.Forwarded.Time)
	return usedColumns{finished.Add(-used.Took), finished, new(math.Ceil(float64(used.PeakMem)/(1<<20)*10) / 10), new(used.CPU.Seconds()), used}
}

// rowWithUse is a row of a table that has ended tasks.
type rowWithUse struct{ taskRow }

func (t rowWithUse) cells() []string {
	if t.PeakMem == nil {
		return append(t.taskRow.cells(), "", "")
	}
	return append(t.taskRow.cells(), accounting.Duration(t.used.Took), accounting.Memory(*t.PeakMem))
}

// writeTasks prints a table of tasks. If one has ended, the table also says what each has used.
func (o *operator) writeTasks(tasks []taskRow) error {
	if !slices.ContainsFunc(tasks, func(t taskRow) bool { return t.Ended }) {
		return writeTable(o.Stdout, taskHeader, tasks)
	}
	rows := make([]rowWithUse, len(tasks))
	for i, t := range tasks {
		rows[i] = rowWithUse{t}
	}
	return writeTable(o.Stdout, taskHeader+" TOOK PEAK_MEM", rows)
}

// peakLines returns the line of proffer why that compares the ended tasks of a proffer run with their request, if there are figures.
func peakLines(tasks []taskRow) []string {
	var peak accounting.Peak
	for _, t := range tasks {
		if !t.Ended || t.Run == "" {
			return nil
		}
		peak = peak.With(t.used)
	}
	if peak == (accounting.Peak{}) {
		return nil
	}
	return []string{tasks[0].Run + " " + peak.Sentence(tasks[0].Resources)}
}
