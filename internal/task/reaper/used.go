package reaper

import "time"

// Used is what a command has used. The zero value means that it is unknown. It is stored.
type Used struct {
	Took, CPU time.Duration
	PeakMem   int64 // bytes
	FullPeak  bool  `json:",omitempty"` // PeakMem counts all processes, and not only the largest one
}
