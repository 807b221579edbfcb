package queue

import "slices"

// This file ranks agents for LeastWaste.

// agentWorth is the worth of the room of an agent.
type agentWorth struct {
	known   bool   // sum and losses are up to date
	kinds   uint32 // the kinds whose constraints allow the agent
	version uint64
	sum     int64
	losses  *losses // own, or shared by equal empty agents; nil for an agent with reservations
	own     *losses
}

// losses caches the worth that jobs of recent shapes destroy on an agent.
type losses struct {
	epoch uint64 // slots of earlier epochs are outdated
	slots [maxShapes]struct {
		epoch, shape uint64
		loss         int64
	}
}

// shape has all of a job that its loss depends on.
type shape struct {
	needs [knownNames]int64
	gpus  gpuUse
}

// equalKey is shared by empty agents that have the same size and suit the same kinds.
type equalKey struct {
	size  *size
	kinds uint32
}

// worthOf returns the worth of the room of g.
func (w *waste) worthOf(g *agent) (sum int64) {
	var rests [16]uint32
	free := g.freeForGPUs(rests[:0])
	if free.untouched == 0 && len(free.rests) == 0 {
		return 0
	}
	for i := range w.heaviest {
		if g.worth.kinds&(1<<i) != 0 {
			sum += w.heaviest[i].weight * w.heaviest[i].room(&free)
		}
	}
	return sum
}

// appraise updates g.worth.
func (w *waste) appraise(g *agent) {
	a := &g.worth
	if a.version != w.version {
		*a = agentWorth{version: w.version, own: a.own}
		for i := range w.heaviest {
			if w.heaviest[i].match.admits(g) {
				a.kinds |= 1 << i
			}
		}
	}
	if a.known {
		return
	}
	a.known, a.sum, a.losses = true, w.worthOf(g), nil
	switch key := (equalKey{g.size, a.kinds}); {
	case len(g.owners) > 0: // the loss depends on the job's role
	case len(g.places) == 0 && slices.Equal(g.room.free, g.empty.free):
		if w.equals[key] == nil {
			w.equals[key] = new(losses)
		}
		a.losses = w.equals[key]
	default:
		if a.own == nil {
			a.own = new(losses)
		}
		a.losses, a.own.epoch = a.own, a.own.epoch+1
	}
}

// knownRank returns the result of rank, if g or an equal agent has been ranked for a job of the same shape.
func (w *waste) knownRank(g *agent) (key, bool) {
	if a := &g.worth; a.known && a.version == w.version && a.losses != nil {
		if slot := &a.losses.slots[w.shape%maxShapes]; slot.shape == w.shape && slot.epoch == a.losses.epoch {
			return w.rankByLoss(g, slot.loss), true
		}
	}
	return key{}, false
}

func (w *waste) rankByLoss(g *agent, loss int64) key {
	return key{1, loss + int64(g.index)*w.step, int64(g.index)}
}

// rank returns the place of g in the order of agents for one member of j, which fits there.
func (w *waste) rank(g *agent, j *job) key {
	if g.size.total[gpus] == 0 {
		return w.q.rankOf(g)
	}
	w.appraise(g)
	if rank, ok := w.knownRank(g); ok {
		return rank
	}
	loss := g.worth.sum
	if loss > 0 {
		parts := g.take(make([]part, 0, 16), j, 1, nil, nil)
		loss -= w.worthOf(g)
		g.room.give(parts, 1)
	}
	if l := g.worth.losses; l != nil {
		slot := &l.slots[w.shape%maxShapes]
		slot.epoch, slot.shape, slot.loss = l.epoch, w.shape, loss
	}
	return w.rankByLoss(g, loss)
}
