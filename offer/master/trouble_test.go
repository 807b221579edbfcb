package master_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// The cause may quote a command or its output. So only a caller who may see the task and its sandbox gets it, also after the task's
// framework has ended. Others learn only that there is trouble.
func TestCauseOfTroubleIsHiddenFromOthers(t *testing.T) {
	var g guard
	ann := info("web")
	ann.User = "ann"
	r, a, f, o := cluster(t, "cpus:4;mem:1024", ann, g.config)
	r.launch("s", o, task("t", a, "cpus:1;mem:32"))
	failed := status(f, "t", msg.TaskFailed, 1)
	failed.Status.Reason, failed.Status.Message = msg.ReasonContainerLaunchFailed, "secret: not found"
	r.say("a", failed)
	check := func() {
		for _, c := range []struct {
			denied master.Request
			want   string
		}{
			{master.Request{}, "a task could not start: secret: not found"},
			{master.Request{Action: master.View, Call: msg.GetFrameworks{}}, "a task could not start"},
			{master.Request{Action: master.View, Call: msg.GetTasks{}}, "a task could not start"},
			{master.Request{Action: master.AccessSandbox}, "a task could not start"},
		} {
			g.deny = func(q master.Request) bool {
				return q.Action == c.denied.Action && q.Call == c.denied.Call && q.User == "ann"
			}
			require.Equal(t, c.want, read[master.AgentsResult](r, msg.GetAgents{}).Agents[0].Trouble, "%+v", c.denied)
			require.Equal(t, c.want, read[master.StateResult](r, msg.GetState{}).Agents.Agents[0].Trouble, "%+v", c.denied)

			opened := read[master.EventsResult](r, msg.SubscribeEvents{})
			require.Equal(t, c.want, opened.State.Agents.Agents[0].Trouble, "%+v", c.denied)
			require.NoError(t, r.operate(msg.UnsubscribeEvents{Stream: opened.Stream}))
		}
		g.deny = nil
	}
	check()
	require.NoError(t, r.operate(msg.TeardownFramework{Framework: f}))
	check()
}
