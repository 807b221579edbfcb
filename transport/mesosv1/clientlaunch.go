package mesosv1

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// failMalformed reports those tasks of a refused ACCEPT that this API cannot express, and returns the call without them. As on other
// links, an invalid task then fails alone.
func (l *schedulerLink) failMalformed(accept msg.Accept) (rest msg.Accept, found bool) {
	accept.Operations = slices.Clone(accept.Operations)
	for i, op := range accept.Operations {
		launch, ok := op.Do.(msg.LaunchTasks)
		if !ok {
			continue
		}

		var valid []msg.TaskInfo
		for _, t := range launch.Tasks {
			if err := l.checkTask(t); err != nil {
				l.deliver(msg.Update{Status: notAccepted(t, err)})
				found = true
			} else {
				valid = append(valid, t)
			}
		}
		accept.Operations[i].Do = msg.LaunchTasks{Tasks: valid}
	}
	return accept, found
}

// checkTask writes and reads a call that launches only t.
func (l *schedulerLink) checkTask(t msg.TaskInfo) error {
	content := l.client.content()
	body, err := wire.EncodeCall(content, "", msg.Accept{Operations: []msg.Operation{msg.Launch(t)}})
	if err != nil {
		return err
	}

	_, err = wire.DecodeCall(content, body)
	return err
}

// notAccepted returns the last status of a task that the master has not seen.
func notAccepted(t msg.TaskInfo, cause error) msg.TaskStatus {
	return msg.TaskStatus{Task: t.ID, Agent: t.Agent, State: msg.TaskError, Source: msg.SourceMaster, Reason: msg.ReasonTaskInvalid,
		Message: fmt.Sprint("the launch was not accepted: ", cause), Time: offer.Time(time.Now().UnixNano())}
}
