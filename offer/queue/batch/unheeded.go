package batch

import (
	"github.com/proffer-go/proffer/offer/queue"
)

// unheeded has the warnings for settings that do nothing, or less than in a queue of its own. Each is logged once, when a job next asks for
// offers. Before the first session there is no log.
type unheeded struct {
	pending []string
	noted   map[string]bool
}

const (
	fillWarning = "Queue.Fill only chooses among the offers, but the master chooses which agents it offers; " +
		"to spread jobs that arrive one by one, set the master's Allocator.Policy to offer.Spread(), for example in Config.Adjust"
	passWarning = "Queue.Behind is Pass, but a master still keeps room for large jobs; " +
		"to end that, set the master's Allocator.Rules.KeepWhole to 0, for example in Config.Adjust"
	reclaimWarning = "Queue.Reclaim has ForShares or ForGuarantees, but no job is stopped for another role; " +
		"use ForPriority within a role, and limits or guarantees between roles"
	atMostOnceWarning = "Queue.Reclaim has ForPriority, but AtMostOnce forbids stopping a job; unset one of them"
	minRunWarning     = "Queue.MinRun has no effect, because no job is ever stopped; set Queue.Reclaim to ForPriority, or unset MinRun"
	keyLimitWarning   = "Job.KeyLimit has no effect without Job.Key; set the key that the jobs share"
	takesWarning      = "Job.Takes avoids planned maintenance, but it does not let a job use room that the master keeps for a larger one; " +
		"for that, set MaxCompletion in the job's TaskInfo"
)

func unheededIn(cfg *Config) unheeded {
	u := unheeded{noted: map[string]bool{}}
	q := &cfg.Queue

	u.noteIf(q.Fill != queue.Pack, fillWarning)
	u.noteIf(q.Behind == queue.Pass, passWarning)
	u.noteIf(q.Reclaim&^queue.ForPriority != 0, reclaimWarning)
	u.noteIf(q.Reclaim&queue.ForPriority != 0 && cfg.AtMostOnce, atMostOnceWarning)
	u.noteIf(q.Reclaim == 0 && q.MinRun > 0, minRunWarning)
	return u
}

func (u *unheeded) checkJob(j *job) {
	u.noteIf(j.Takes > 0 && j.task.MaxCompletion == 0, takesWarning)
	u.noteIf(j.KeyLimit != 0 && j.Key == "", keyLimitWarning)
}

func (u *unheeded) noteIf(applies bool, warning string) {
	if applies && !u.noted[warning] {
		u.noted[warning] = true
		u.pending = append(u.pending, warning)
	}
}

func (u *unheeded) log(to *session) {
	for _, text := range u.pending {
		to.warn(text)
	}
	u.pending = nil
}
