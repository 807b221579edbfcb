package explain

import (
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
)

// gateClass says what a failed offer check means for a task that fits into the free resources of an agent.
type gateClass struct {
	cause       string // of the msg.Obstacle; "": the gate is no obstacle, because it opens by itself or follows the scheduler's own calls
	hidesAgent  bool   // it blocks the agent whatever is free there
	isAboutRoom bool   // it may open when more of the agent is free
	isCommon    bool   // it treats the roles of a framework alike, if the same guarantee covers them
}

// gateClasses has an entry for every offer.Gate, and for 0.
var gateClasses = map[offer.Gate]gateClass{
	0: {isCommon: true},

	offer.GateHeadroom: {cause: taskmeta.FreeIsHeadroom, isCommon: true},
	offer.GateKept:     {cause: taskmeta.FreeIsKept, isCommon: true},
	offer.GateHeld:     {cause: taskmeta.WorkersAwaited, isCommon: true},
	offer.GateLimit:    {cause: taskmeta.AtLimit},

	offer.GateScarce:      {cause: taskmeta.FreeIsWithheld, hidesAgent: true, isCommon: true},
	offer.GateRegion:      {cause: taskmeta.FreeIsWithheld, hidesAgent: true, isCommon: true},
	offer.GatePolicy:      {cause: taskmeta.FreeIsWithheld, hidesAgent: true},
	offer.GateTooLittle:   {cause: taskmeta.FreeIsWithheld, isAboutRoom: true},
	offer.GateCutTooSmall: {cause: taskmeta.FreeIsWithheld, isAboutRoom: true},
	offer.GateStripped:    {cause: taskmeta.FreeIsWithheld, isAboutRoom: true},
	offer.GateConstraints: {cause: taskmeta.FreeIsWithheld},
	offer.GatePaused:      {cause: taskmeta.FreeIsWithheld},

	offer.GateNotListed:   {},
	offer.GateNothingFree: {},
	offer.GateStage:       {},
	offer.GateRefused:     {},
	offer.GateCap:         {},
	offer.GateHint:        {},
	offer.GateBackoff:     {},
	offer.GateTurn:        {},
	offer.GateNoRun:       {},
}
