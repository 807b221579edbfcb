package queue

import (
	"time"

	"github.com/proffer-go/proffer/offer"
)

func (q *Queue) setAsks(g *agent, members int) {
	if members > g.asks {
		q.invalidate(g)
		if g.claim.isBinding() {
			q.kept.doubt(g.claim)
		}
	}
	g.asks = members
	q.touch(g)
}

// useAsks takes the members of r from the asks of its agents if sign is 1, and gives them back if sign is -1.
func (q *Queue) useAsks(r *run, sign int) {
	for i := 0; q.cfg.Pull && i < len(r.places); i++ {
		p := &r.places[i]
		q.setAsks(p.agent, p.agent.asks-sign*int(p.count))
	}
}

// countWorkers raises the estimate for g, after it has asked or got a running job.
func (q *Queue) countWorkers(g *agent) {
	n := g.present()
	if q.now < g.doubtedUntil {
		n -= g.busy
	}
	if n > g.workers && q.cfg.Pull {
		g.workers = n
		q.kept.reconsider()
	}
}

// crewDeadline returns when reviewCrews has something to do, or never.
func (q *Queue) crewDeadline() offer.Time {
	if q.kept.due.First == nil && len(q.stops.promises) == 0 {
		return never
	}
	return q.crewsAt
}

// reviewCrews lowers the estimates that are too high. So no job keeps room and asks for ever, while it waits for workers
// that do not exist. news says that this Poll has another reason. Then jobs may begin to wait for workers, so a review follows.
func (q *Queue) reviewCrews(news bool) {
	if q.crewDeadline() <= q.now {
		q.crewsAt = never
		for n := q.kept.due.First; n != nil; n = n.Next() {
			news = q.reviewCrewsFor(n.Item) || news
		}
		for _, p := range q.stops.promises {
			q.release(p, 1)
			q.book(p, -1)
			news = q.reviewCrewsFor(p.job) || news
			q.book(p, 1)
			q.release(p, -1)
		}
	}
	if q.cfg.Pull && q.crewsAt <= q.now {
		q.crewsAt = never
	}
	if q.cfg.Pull && news {
		q.crewsAt = min(q.crewsAt, q.now.Add(askPatience))
	}
}

// reviewCrewsFor is reviewCrews for the agents that have room for j, if it lacks only asks. It reports whether it has
// lowered an estimate.
func (q *Queue) reviewCrewsFor(j *job) (lowered bool) {
	if !q.fitsIn(freeAgents, j) || q.fitsNow(j, passesAll) {
		return false
	}
	var late []*agent
	a := q.queryIn(freeAgents, j, passesAll)
	q.eachAgent(&a, false, func(g *agent) bool {
		if g.present() < g.workers && g.couldHold(j) && g.unitsOf(&g.room, j, j.count()) > g.asks-g.promised {
			late = append(late, g)
		}
		return true
	})
	for _, g := range late {
		if due := g.lastUsed.Add(g.patience()); due > q.now {
			q.crewsAt = min(q.crewsAt, max(due, q.now.Add(time.Minute)))
		} else if g.present() < g.workers {
			g.workers, g.doubtedUntil, g.misses = g.present(), q.now.Add(doubtFactor*g.patience()), min(g.misses+1, maxMisses)
			q.kept.reconsider()
			lowered = true
		}
	}
	return lowered
}
