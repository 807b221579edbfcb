package reaper

import "time"

// Used is what a command has used. The zero value means that it is unknown. It is stored.
type Used struct {
	Took, CPU time.Duration
	PeakMem   int64 // bytes
}
