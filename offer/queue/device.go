package queue

// This file takes single gpus out of use.

func (q *Queue) setOffline(g *agent, devices []int) {
	if len(g.offline.devices) > 0 {
		q.withOffline = remove(q.withOffline, g)
	}
	if len(devices) > 0 {
		q.withOffline = append(q.withOffline, g)
	}
	g.offline.devices = devices
}

// withhold takes the idle devices that are out of use from the amounts of the empty agent, and from their sum.
func (g *agent) withhold(sum vec) {
	g.offline.withheld = g.idleOffline(&g.room)
	left := int64(g.offline.withheld) * whole
	sum[gpus] -= left
	for source := 0; left > 0; source++ {
		amount := min(g.empty.of(source).At(gpus), left)
		g.empty.of(source).Add(gpus, -amount)
		left -= amount
	}
}

// updateOffline corrects the amounts of agents after jobs have come or gone on devices that are out of use.
func (q *Queue) updateOffline() {
	for _, g := range q.withOffline {
		if g.offline.withheld != g.idleOffline(&g.room) {
			q.leave(g)
			q.resize(g, g.spec.Total)
			q.reviewKeys(g, fewerMayStart|moreMayStart)
			q.enter(g)
		}
	}
}
