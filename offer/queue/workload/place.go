package workload

import (
	"context"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// place replays an endless trace. It shows how much of the agents the queue can hand out.
func (r *replay) place(ctx context.Context) error {
	const tolerance = 1e-6 // of sums of shares
	ids := make([]queue.JobID, len(r.t.Jobs))
	asked := 0.0
	for i, j := range r.t.Jobs {
		var err error
		if ids[i], err = r.submit(i); err != nil {
			return err
		}
		if err := r.poll(j.Submitted); err != nil {
			return err
		}
		if placed := r.jobs[ids[i]]; placed != nil && placed.seq == 0 {
			if err := r.drop(j.Submitted, ids[i]); err != nil {
				return err
			}
		}
		if full := r.res.GPUs - tolerance; asked < full && asked+j.GPUs() >= full {
			r.res.GPUsAtFullLoad = r.usedGPUs / r.res.GPUs
		}
		asked += j.GPUs()
		if err := r.progress(ctx, i); err != nil {
			return err
		}
	}
	for _, id := range ids {
		if j := r.jobs[id]; j != nil {
			r.res.Jobs++
			r.used[j.Role] += j.Job.CPUs()
			if r.o.Started != nil {
				r.o.Started(j.Start)
			}
		}
	}
	return nil
}

func (r *replay) drop(now time.Duration, id queue.JobID) error {
	delete(r.jobs, id)
	return r.q.Cancel(offer.Time(now), id)
}
