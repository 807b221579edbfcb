package host

import (
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
)

// startStage is how far a scheduler has come on the way to its first answer. It never goes back, so each warning comes at most once.
type startStage int

const (
	awaitsMaster startStage = iota + 1
	awaitsOffer
	awaitsAnswer
	underWay
)

// slowStart is how long a stage may last without a warning.
const slowStart = 10 * time.Second

// stageAfterCallback returns the stage that c proves, or 0.
func stageAfterCallback(c framework.Callback) startStage {
	switch c.(type) {
	case framework.OnRegistered:
		return awaitsOffer
	case framework.OnOffers:
		return awaitsAnswer
	}
	return 0
}

// stageAfterInput returns the stage that in proves, or 0.
func stageAfterInput(in msg.Input) startStage {
	call, _ := in.(msg.Call)
	switch call.Body.(type) {
	case msg.Accept, msg.Decline, msg.Suppress:
		return underWay
	}
	return 0
}

// reach moves on to a later stage, and sets the timer for its warning. It does nothing for a node without a log.
func (n *SchedulerNode) reach(stage startStage) {
	if stage <= n.stage || !n.warns() {
		return
	}
	n.stage = stage
	if stage == underWay {
		return
	}
	n.driver.After(slowStart, func() {
		if n.stage == stage {
			n.warnOfSlowStart()
		}
	})
}

func (n *SchedulerNode) warnOfSlowStart() {
	switch log, info := n.log, n.session.Framework(); {
	case n.losses.last != "" || len(info.Roles) == 0: // the cause is logged already, or the scheduler adds its roles later
	case n.stage == awaitsMaster:
		log.Warn("no master has answered yet; check that one leads; within one process, use inproc.NewLive, not inproc.New")
	case n.stage == awaitsAnswer:
		log.Warn("the scheduler has answered no offer yet; answer each one in ResourceOffers, and end each framework.Plan with Answer")
	default:
		text := "no offer has come yet; check that an agent has free cpus and mem that the roles may use"
		if !n.misfits.hasHinted.Load() {
			text += "; if other frameworks keep taking them, describe your tasks with SetHint, so that the master keeps room"
		}
		if !info.Capabilities.GPUResources {
			text += "; if only agents with gpus are free, set FrameworkInfo.Capabilities.GPUResources"
		}
		log.Warn(text, "roles", info.Roles)
	}
}
