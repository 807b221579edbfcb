package command

import (
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/master"
)

// usedColumns say what a task has used. Its agent reports that with the last status.
type usedColumns struct {
	Started    time.Time `json:"started,omitzero"`
	Finished   time.Time `json:"finished,omitzero"`
	PeakMem    *float64  `json:"peak_mem,omitempty"` // MiB
	CPUSeconds *float64  `json:"cpu_seconds,omitempty"`

	used taskmeta.Used
}

func usedColumnsOf(t *master.TaskReport) (c usedColumns) {
	used, known := taskmeta.UsedBy(t.Forwarded)
	if !known {
		return c
	}
	finished := timeOf(t.Forwarded.Time)
	return usedColumns{finished.Add(-used.Took), finished, new(math.Ceil(float64(used.PeakMem)/(1<<20)*10) / 10), new(used.CPU.Seconds()), used}
}

// usedCells returns the columns TOOK and PEAK_MEM.
func (t taskRow) usedCells() []string {
	if t.PeakMem == nil {
		return []string{"", ""}
	}
	return []string{accounting.Duration(t.used.Took), accounting.Memory(*t.PeakMem)}
}

type cellsRow []string

func (r cellsRow) cells() []string { return r }

// writeTasks prints a table of tasks. Its last columns appear only if a task needs them.
func (o *operator) writeTasks(tasks []taskRow) error {
	header, rows := "", make([]cellsRow, len(tasks))
	add := func(names string, cells func(taskRow) []string) {
		header += names
		for i, t := range tasks {
			rows[i] = append(rows[i], cells(t)...)
		}
	}
	add(taskHeader, taskRow.cells)
	if slices.ContainsFunc(tasks, func(t taskRow) bool { return t.TimeLimit > 0 }) {
		add(" TIME_LIMIT", func(t taskRow) []string { return []string{t.timeLimit()} })
	}
	if slices.ContainsFunc(tasks, func(t taskRow) bool { return t.Ended }) {
		add(" TOOK PEAK_MEM", taskRow.usedCells)
	}
	return writeTable(o.Stdout, header, rows)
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
