package workload

import (
	"time"

	"github.com/proffer-go/proffer/offer/queue"
)

// end is the end of a job. Ends at the same time are ordered by the start of the jobs.
type end struct {
	at  time.Duration
	seq int
	id  queue.JobID
}

type ends []end

func (e ends) Len() int { return len(e) }
func (e ends) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].seq < e[j].seq
}
func (e ends) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *ends) Push(x any)   { *e = append(*e, x.(end)) }
func (e *ends) Pop() any {
	last := (*e)[len(*e)-1]
	*e = (*e)[:len(*e)-1]
	return last
}
