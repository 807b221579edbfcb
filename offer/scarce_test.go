package offer_test

import (
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer"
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
