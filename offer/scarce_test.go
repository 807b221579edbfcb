package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

// The tests of this file are about GateScarce. Framework F lacks the capability GPUResources.

const gpuAgent = "cpus:4;gpus:1;mem:64"

func TestGPUAgentsAreOfferedIfThereAreNoOthers(t *testing.T) {
	s := ours(t)
	s.framework("F", "r")
	s.agent("Storage", "disk(db):100")
	s.agent("G", gpuAgent)
	s.expect("G -> F/r: cpus:4; gpus:1; mem:64")

	s = strict(t)
	s.framework("F", "r")
	s.agent("G", gpuAgent)
	s.after(time.Minute)
}

func TestGPUAgentsStayHiddenWhileTheLastOtherOneIsReplaced(t *testing.T) {
	s := ours(t)
	s.agent("Plain", "cpus:1;mem:64")
	s.ok(s.a.RemoveAgent(s.now, "Plain"))

	s.framework("F", "r")
	s.agent("G", gpuAgent)
	s.after(time.Hour)
}

func TestGPUAgentsStayHiddenWhileAnAgentIsMissing(t *testing.T) {
	const offered = "G -> F/r: cpus:4; gpus:1; mem:64"
	recovered := func() *stand {
		s := ours(t, noTimer)
		s.ok(s.a.Recover(s.now, 2, nil))
		s.a.NoLargeJobWaited(s.now)
		s.framework("F", "r")

		s.agent("G", gpuAgent)
		s.ok(s.a.AddAgent(s.now, offer.AgentSpec{ID: "newcomer", New: true}))
		s.after(time.Minute)
		return s
	}

	s := recovered()
	s.a.GiveUp(s.now, 1)
	s.after(time.Millisecond, offered)

	s = recovered()
	s.agent("Plain", "cpus:1;mem:64")
	s.expect("Plain -> F/r: cpus:1; mem:64")
}

// The borrowers' books may have missed the last plain agent, and they await no agent after a failover.
func TestGPUAgentsAreHiddenFromBorrowersAsFromOthers(t *testing.T) {
	t.Run("the last other agent is replaced", func(t *testing.T) {
		l := newLender(t, nil, gpuAgent)
		require.NoError(t, l.AddAgent(l.now, offer.AgentSpec{ID: "plain", Total: resource.MustParse("cpus:1;mem:64")}))
		require.NoError(t, l.RemoveAgent(l.now, "plain"))

		l.join("F", offer.Preemptible)
		require.Empty(t, l.run(time.Minute).Offers)
	})

	t.Run("an agent is missing", func(t *testing.T) {
		a, err := offer.New(offer.Config{Rules: lendingRules()})
		require.NoError(t, err)
		l := &lender{Allocator: a, t: t}
		require.NoError(t, l.Recover(l.now, 2, nil))
		require.NoError(t, l.AddAgent(l.now, offer.AgentSpec{ID: "g", Total: resource.MustParse(gpuAgent)}))

		l.join("F", offer.Preemptible)
		require.Empty(t, l.run(5*time.Minute).Offers)

		l.GiveUp(l.now, 1)
		require.Len(t, l.run(time.Second).Offers, 1)
	})

	t.Run("there are no others", func(t *testing.T) {
		l := newLender(t, nil, gpuAgent)
		l.join("F", offer.Preemptible)
		require.Len(t, l.run(time.Second).Offers, 1)
	})
}
