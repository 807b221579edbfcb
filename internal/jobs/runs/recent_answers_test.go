package runs

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// slowMaster needs as long for an answer as a master with 500 agents.
type slowMaster struct {
	reason string
	err    error
	busy   time.Duration
}

func (m *slowMaster) ask(call msg.OperatorCall) (master.Result, error) {
	const answerTime = 15 * time.Millisecond
	time.Sleep(answerTime)
	m.busy += answerTime

	asked, _ := call.(msg.GetWaiting)
	row := master.WaitingRow{Count: 1, Reason: fmt.Sprint(m.reason, " ", asked.Framework, " ", asked.Unit)}
	return master.WaitingResult{Frameworks: []master.WaitingRow{row}}, m.err
}

// poll reads the waiting runs as one tab does. There are four frameworks, each with runs of 1 to 10 CPUs.
func (m *slowMaster) poll(recent *recentAnswers, principal string) backlogs {
	all := backlogs{}
	for _, id := range []offer.FrameworkID{"a", "b", "c", "d"} {
		var runs waitingRuns
		for cpus := range mostNamed {
			runs.First = append(runs.First, Report{Framework: id, spec: new(job("work", 1, cpus+1))})
		}
		all[id] = runs
	}

	recent.explain(principal, all, m.ask)
	return all
}

func TestOpenTabsTakeLittleOfTheMastersTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tabs, interval = 5, 2 * time.Second
		var recent recentAnswers
		m := &slowMaster{reason: "busy"}

		began := time.Now()
		for time.Since(began) < time.Minute {
			for range tabs {
				require.Equal(t, "busy c cpus:3; mem:8", m.poll(&recent, "ann")["c"].First[2].Reason)
			}
			time.Sleep(interval)
		}
		require.Less(t, m.busy, time.Since(began)/10)

		m.reason = "limited"
		time.Sleep(longestReuse)
		require.Equal(t, "limited a cpus:1; mem:8", m.poll(&recent, "ann")["a"].First[0].Reason)
	})
}

func TestTabsShareNeitherFailuresNorAnswersForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var recent recentAnswers
		m := &slowMaster{err: context.Canceled}
		require.Empty(t, m.poll(&recent, "ann")["a"].First[0].Reason)

		m.err = nil
		for _, principal := range []string{"ann", "bob"} {
			m.reason = "for " + principal
			require.Contains(t, m.poll(&recent, principal)["a"].First[0].Reason, m.reason)
		}
	})
}
