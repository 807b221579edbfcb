package keep

import (
	"cmp"
	"time"
)

// This file learns how long tasks take. A task that has run much longer than usual is taken for a service: no job should wait for it.

// Shortest is the age below which no task is taken for a service.
const Shortest = time.Minute

// meanOf is about over how many tasks the mean lifetime is taken.
const meanOf = 32

// A Lifetime is the longest time that a task has taken of late. The zero value means that no task has ended.
type Lifetime struct{ took, ended time.Duration }

// A User is a principal in a role. Its frameworks may come and go.
type User struct{ Role, Principal string }

// lifetimes is the record of a user.
type lifetimes struct {
	tasks, services Lifetime
	past            float64       // the past shares of its frameworks that have left,
	left            time.Duration // as of this time
}

// isOutdated reports whether l is too old to say anything about today's tasks.
func (b *Book) isOutdated(now time.Duration, l Lifetime) bool {
	return now-l.ended > times(4, min(l.took, b.longest))
}

func (b *Book) note(now time.Duration, l *Lifetime, took time.Duration) {
	if took >= l.took || b.isOutdated(now, *l) {
		*l = Lifetime{max(took, 1), now}
	}
}

func (b *Book) lifetimesOf(u User) lifetimes {
	l, known := b.lifetimes[u]
	if !known {
		makeRoom(b.lifetimes, b.most, func(l lifetimes) time.Duration { return max(l.tasks.ended, l.services.ended, l.left) })
	}
	return l
}

// TaskEnded records that a task of u has ended after this time. onAgent is the record of its agent.
func (b *Book) TaskEnded(now time.Duration, u User, onAgent *Lifetime, took time.Duration) {
	l := b.lifetimesOf(u)
	b.note(now, &l.tasks, took)
	b.note(now, onAgent, took)
	b.note(now, &b.cluster, took)
	b.mean += (took - cmp.Or(b.mean, took)) / meanOf
	b.mean = cmp.Or(b.mean, took)
	b.lifetimes[u] = l
}

// ServiceEnded records that a task has ended which u had declared a service. The end of one service says nothing about other tasks. But
// if they keep ending, they are tasks like any other.
func (b *Book) ServiceEnded(now time.Duration, u User, onAgent *Lifetime, took time.Duration) {
	if last := b.lifetimes[u].services; last.took > 0 && !b.isOutdated(now, last) {
		b.TaskEnded(now, u, onAgent, took)
	}
	l := b.lifetimesOf(u)
	b.note(now, &l.services, took)
	b.lifetimes[u] = l
}

// Usual returns the longest time that a task of anybody has taken of late, or 0.
func (b *Book) Usual() time.Duration { return b.cluster.took }

// Ages are the ages from which the tasks of one user count as services.
type Ages struct {
	// Declared is for tasks that a hint declares. It is 0, unless the user's services end. Otherwise a user could declare all tasks, and
	// no job would ever keep their room.
	Declared time.Duration

	own, cluster time.Duration
}

// AgesOf returns the ages for the tasks of u.
func (b *Book) AgesOf(now time.Duration, u User) Ages {
	l := b.lifetimes[u]
	ages := Ages{own: times(3, l.tasks.took), cluster: b.cluster.took}
	if !b.isOutdated(now, l.services) {
		ages.Declared = times(3, l.services.took)
	}
	return ages
}

// Guessed returns the age for other tasks. That is three times the lifetime of the user's tasks. If none of them has ended, the other
// tasks of the agent and of the cluster stand in.
func (a *Ages) Guessed(onAgent Lifetime) time.Duration {
	return max(cmp.Or(a.own, min(times(3, onAgent.took), a.cluster), a.cluster), Shortest)
}

// Fading returns the part of a past share that is forgotten in this time. Past shares are means over about eight lifetimes.
func (b *Book) Fading(passed time.Duration) float64 {
	return float64(passed) / (float64(passed) + float64(times(8, max(b.cluster.took, Shortest))))
}

// Left records that a framework of u has left with this past share. So new frameworks do not make a newcomer of u.
func (b *Book) Left(now time.Duration, u User, past float64) {
	l := b.lifetimesOf(u)
	l.past, l.left = b.PastOf(now, u)+past, now
	b.lifetimes[u] = l
}

// PastOf returns the past share of the frameworks of u that have left.
func (b *Book) PastOf(now time.Duration, u User) float64 {
	l := b.lifetimes[u]
	return float64(l.past * (1 - b.Fading(now-l.left)))
}

// Late returns after how long most tasks have ended that a claim waits for.
func (b *Book) Late() time.Duration { return max(times(2, b.mean), Shortest) }

// Lingering returns after how long without progress a claim should try another agent. That is three mean lifetimes at first, and twice as
// long after each round of moves. So a job does not wander for ever if all agents have long tasks.
func (b *Book) Lingering(rounds int) time.Duration {
	return times(1<<min(rounds, 32), max(times(3, b.mean), Shortest))
}

// Patience returns how long kept room may be idle without progress. After four lifetimes, no end of a task will help.
func (b *Book) Patience() time.Duration {
	return min(times(4, max(b.cluster.took, Shortest)), b.longest)
}
