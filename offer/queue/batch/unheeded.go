package batch

import (
	"errors"

	"github.com/proffer-go/proffer/offer/queue"
)

// refuseIgnored returns an error for a setting that would do nothing. The program may rely on it for a limit.
func refuseIgnored(cfg *Config) error {
	const byMaster = " would have no effect, because the master divides the resources among roles; unset it, and "

	switch q := &cfg.Queue; {
	case len(q.Weights) > 0:
		return errors.New("Queue.Weights" + byMaster + "call proffer.Cluster.SetWeight, or set the master's Weights")
	case len(q.Quota) > 0:
		return errors.New("Queue.Quota" + byMaster + "call proffer.Cluster.SetQuota, or send the master a msg.UpdateQuota")
	case q.HalfLife != 0:
		return errors.New("Queue.HalfLife" + byMaster + "set the master's Allocator.Rules.HalfLife, for example in proffer.Config.Adjust")
	case q.Share != nil:
		return errors.New("Queue.Share" + byMaster + "set the master's Allocator.Share, for example in proffer.Config.Adjust")
	case q.Reclaim&(queue.ForShares|queue.ForGuarantees) != 0:
		return errors.New("Queue.Reclaim has ForShares or ForGuarantees, but no job is stopped for another role; " +
			"use ForPriority within a role, and the master's limits or guarantees between roles")
	case q.Reclaim != 0 && cfg.AtMostOnce:
		return errors.New("Queue.Reclaim is set, but AtMostOnce forbids stopping a job; unset one of them")
	case q.Reclaim == 0 && q.MinRun > 0:
		return errors.New("Queue.MinRun would have no effect, because no job is ever stopped; set Queue.Reclaim to ForPriority, or unset MinRun")
	}
	return nil
}

// unheeded has the warnings for settings that do less than in a queue of its own. Each is logged once, when a job next asks for offers.
// Before the first session there is no log.
type unheeded struct {
	pending []string
	noted   map[string]bool
}

const (
	fillWarning = "Queue.Fill only chooses among the offers, but the master chooses which agents it offers; " +
		"to spread jobs that arrive one by one, set the master's Allocator.Policy to offer.Spread(), for example in Config.Adjust"
	passWarning = "Queue.Behind is Pass, but a master still keeps room for large jobs; " +
		"to end that, set the master's Allocator.Rules.KeepWhole to 0, for example in Config.Adjust"
	takesWarning = "Job.Takes avoids planned maintenance, but it does not let a job use room that the master keeps for a larger one; " +
		"for that, set MaxCompletion in the job's TaskInfo"
)

func unheededIn(cfg *Config) unheeded {
	u := unheeded{noted: map[string]bool{}}
	q := &cfg.Queue

	u.noteIf(q.Fill != queue.Pack, fillWarning)
	u.noteIf(q.Behind == queue.Pass, passWarning)
	return u
}

func (u *unheeded) checkJob(j *job) {
	u.noteIf(j.Takes > 0 && j.task.MaxCompletion == 0, takesWarning)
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
