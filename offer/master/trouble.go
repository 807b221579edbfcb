package master

import (
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// trouble says why an agent could not start a task. It is zero if the agent has started one since.
type trouble struct {
	cause     string
	framework offer.FrameworkID // of the task
	user      string
}

const (
	maxTrouble     = 500 // bytes
	unknownTrouble = "a task could not start"
)

// noteTrouble is called with each new status of a task, before the task gets it.
func (a *agent) noteTrouble(t *task, s msg.TaskStatus) {
	switch {
	case taskmeta.FailedToStart(s):
		a.trouble = trouble{unknownTrouble + ": " + msg.CutText(s.Message, maxTrouble), t.Framework, t.User}
	case (s.State == msg.TaskRunning || s.State == msg.TaskFinished) && t.Forwarded.State != msg.TaskRunning:
		a.trouble = trouble{}
	}
}

// hideTrouble removes the causes that the caller may not see from the agents of b. Only the books know whose task has failed, so a reader
// of events could not do that.
func (v *viewer) hideTrouble(b *moment) {
	if v == nil {
		return
	}

	for _, a := range b.agents {
		if a.row != nil {
			a.row.Trouble = v.trouble(a.row)
		}
	}
}

// trouble returns the AgentRow.Trouble that the caller may see. The cause may quote a command.
func (v *viewer) trouble(row *AgentRow) string {
	if row.Trouble == "" {
		return ""
	}
	t := v.books.agents[row.Info.ID].trouble
	if f := v.books.frameworks[t.framework]; f != nil { // a filter may have left it out
		v.users[t.framework] = f.info.User
	} else if c, ok := v.books.completed.get(t.framework); ok {
		v.users[t.framework] = c.report.Info.User
	}
	if !v.seesPart(t.framework, t.user, msg.GetTasks{}) || !v.seesSandbox(t.framework, t.user) {
		return unknownTrouble
	}
	return row.Trouble
}
