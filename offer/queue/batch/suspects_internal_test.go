package batch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

func jobWith(level suspicion) *job {
	return &job{number: uint64(level), crashRecord: crashRecord{maxStarts: defaultMaxStarts, suspicion: level}}
}

func startAt(ss *suspects, now offer.Time, j *job, on offer.AgentID) *member {
	m := &member{attempt: &attempt{job: j, since: now}, agent: &agent{spec: offer.AgentSpec{ID: on}}}
	ss.began(m)
	return m
}

func TestOnlyAJobThatWasAloneIsGivenUp(t *testing.T) {
	ss, j := newSuspects(), jobWith(unsuspected)
	for _, next := range []suspicion{unsuspected, threeStartsLeft, twoStartsLeft, isolated, isolated} {
		m, neighbour := startAt(ss, 0, j, "w"), startAt(ss, 0, jobWith(unsuspected), "w")
		ss.ended(0, neighbour, true) // its loss is reported first
		require.False(t, ss.crashed(0, j, ss.ended(0, m, true)))
		require.Equal(t, next, j.suspicion)
	}

	m := startAt(ss, 0, j, "w")
	require.True(t, ss.crashed(0, j, ss.ended(0, m, true)))
	require.Empty(t, ss.busy)
}

func TestSuspectsCloseOnlyTheWorkersOfLastStarts(t *testing.T) {
	ss := newSuspects()
	for range 4 {
		require.True(t, ss.admits(twoStartsLeft, "a"))
		startAt(ss, 0, jobWith(twoStartsLeft), "a")
	}
	startAt(ss, 0, jobWith(isolated), "b")
	startAt(ss, 0, jobWith(unsuspected), "c")

	require.Equal(t, []offer.AgentID{"b"}, ss.closedTo(unsuspected))
	require.Equal(t, []offer.AgentID{"a", "b"}, ss.closedTo(twoStartsLeft))
	require.Equal(t, []offer.AgentID{"a", "b", "c"}, ss.closedTo(isolated))

	ss.setWorkers(3)
	require.False(t, ss.hasTurn(jobWith(isolated)))
	ss.setWorkers(4)
	require.True(t, ss.hasTurn(jobWith(isolated)))
}

// For example, the limit of its role has been lowered.
func TestSuspectThatCannotStartCostsLittle(t *testing.T) {
	ss := newSuspects()
	ss.waits(jobWith(isolated))
	startAt(ss, 0, jobWith(unsuspected), "with an endless job")

	const seconds = 3600
	closed := map[offer.AgentID]int{}
	for i := range seconds {
		now := offer.Time(time.Minute).Add(time.Duration(i) * time.Second)
		ss.offered(now, offer.AgentSpec{ID: "empty"})
		ss.review(now)
		for _, id := range ss.closedTo(unsuspected) {
			closed[id]++
		}
	}

	require.Zero(t, closed["with an endless job"])
	require.Positive(t, closed["empty"])
	require.Less(t, closed["empty"], seconds/50)
}

func TestExcusesAreLimited(t *testing.T) {
	var r crashRecord
	for _, crashes := range []int{1, 2, 2, 2, 3, 4, 5} {
		r.countLoss(stay{lasted: time.Hour, hasLikelyCause: true})
		require.Equal(t, crashes, r.crashes)
	}
	require.Contains(t, r.lastStatus(&session{}, msg.TaskStatus{}).Message, "in 7 of its starts")
}
