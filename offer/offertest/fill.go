package offertest

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// busyUser is a framework with endless equal tasks.
type busyUser struct {
	id      offer.FrameworkID
	role    role.Name
	task    size
	started *int // counts its tasks
}

// fill lets users fill a cluster of one agent. They start one task on each offer, until no task fits or 20 runs in a row start none.
func fill(cfg offer.Config, total size, weights []role.Weight, users []busyUser) error {
	a, err := offer.New(cfg)
	if err != nil {
		return err
	}
	if len(weights) > 0 {
		if err := a.SetWeights(0, weights); err != nil {
			return err
		}
	}
	var tasks []resource.Resources
	for _, u := range users {
		tasks = append(tasks, u.task.resources())
		if err := a.AddFramework(0, offer.FrameworkSpec{ID: u.id, Roles: []role.Name{u.role}}); err != nil {
			return err
		}
	}
	if err := a.AddAgent(0, offer.AgentSpec{ID: "a1", Total: total.resources()}); err != nil {
		return err
	}
	var batch offer.Batch
	now, free := offer.Time(0), total
	hasRoom := func(u busyUser) bool { return u.task.fitsInto(free) > 0 }
	for idle := 0; idle < 20 && slices.ContainsFunc(users, hasRoom); idle++ {
		due, ok := a.NextDeadline()
		if !ok {
			break
		}
		now = max(now, due)
		batch.Reset()
		a.Poll(now, &batch)
		for _, o := range batch.Offers {
			i := slices.IndexFunc(users, func(u busyUser) bool { return u.id == o.Framework })
			reply := offer.Reply{RefuseFor: 24 * time.Hour}
			if o.Resources.Contains(tasks[i]) {
				reply = offer.Reply{Used: tasks[i], RefuseFor: offer.NoRefusal}
				*users[i].started++
				free, idle = free.plus(users[i].task.times(-1)), 0
			}
			if _, err := a.Answer(now, reply, o.ID); err != nil {
				return err
			}
		}
	}
	return nil
}
