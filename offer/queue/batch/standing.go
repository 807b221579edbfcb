package batch

import (
	"cmp"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// This file has what the master's heartbeats say about the roles and the workers.

// standing is what the master has last said on this connection. It is nil if the master says nothing, like Mesos.
type standing msg.Standing

// limitOf returns the limit that holds a role back.
func (st *standing) limitOf(name role.Name) (_ msg.RoleAtLimit, isAtLimit bool) {
	if st == nil {
		return msg.RoleAtLimit{}, false
	}

	at, found := slices.BinarySearchFunc(st.AtLimit, name, func(l msg.RoleAtLimit, name role.Name) int { return cmp.Compare(l.Role, name) })
	if !found {
		return msg.RoleAtLimit{}, false
	}
	return st.AtLimit[at], true
}

// hasHadTurn reports whether recent work puts a role behind others.
func (st *standing) hasHadTurn(name role.Name) bool {
	if st == nil {
		return false
	}

	_, found := slices.BinarySearch(st.HadTurn, name)
	return found
}

func (st *standing) isRecovering() bool { return st != nil && st.Recovering }

// listsAllFunctions reports whether there are workers, and each of them lists its functions.
func (st *standing) listsAllFunctions() bool { return st != nil && st.Workers > 0 && !st.AnyFunction }

// limitOf returns the limit that holds j back. The master judges a role by its first shape. For later ones it names an obstacle.
func (s *Scheduler) limitOf(j *job) (_ msg.RoleAtLimit, isAtLimit bool) {
	if shapes := j.line.asked.hint.Shapes; j.isJudged() && !describes(shapes[0], j.shapeID()) {
		return msg.RoleAtLimit{}, false
	}
	return s.standing.limitOf(j.Role)
}

// isJudged reports whether the master was asked for the obstacle of j. A command does not count, because the master's word would displace
// the queue's reason for stopping no job.
func (j *job) isJudged() bool {
	if j.task.Executor == nil {
		return false
	}

	id := j.shapeID()
	hint := &j.line.asked.hint
	isOwn := func(s offer.Shape) bool { return describes(s, id) }
	isBorrower := j.line.host != nil && j.line.host.Framework().Preemptible()
	return id != 0 && !isBorrower && (slices.ContainsFunc(hint.Shapes, isOwn) || slices.ContainsFunc(hint.More, isOwn))
}
