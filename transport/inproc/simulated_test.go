package inproc_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/inproc"
)

// oneCommand launches one command, and notes its states.
type oneCommand struct {
	framework.NopScheduler
	launched bool
	states   []msg.TaskState
}

func (s *oneCommand) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		s.launched = s.launched || p.Launch(msg.TaskInfo{ID: "task", Resources: resource.MustParse("cpus:1"), Command: &msg.CommandInfo{Value: "work"}})
		_ = p.Answer()
	}
}

func (s *oneCommand) StatusUpdate(_ framework.Driver, u msg.TaskStatus) {
	s.states = append(s.states, u.State)
}

func TestASchedulerWithoutRolesRunsASimulatedTask(t *testing.T) {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent", msg.AgentInfo{Resources: resource.MustParse("cpus:2;mem:64")}, nil)

	s := &oneCommand{}
	d := c.AddScheduler(msg.FrameworkInfo{}, s)
	c.Advance(time.Hour)
	require.Equal(t, []msg.TaskState{msg.TaskRunning}, s.states)

	require.NoError(t, d.UpdateFramework(msg.FrameworkInfo{Name: "renamed"}))
	require.Equal(t, []role.Name{role.Default}, d.(framework.HostDriver).Framework().Roles)

	require.NoError(t, d.Kill("task", "", msg.KillPolicy{}))
	c.Advance(time.Minute)
	require.Equal(t, []msg.TaskState{msg.TaskRunning, msg.TaskKilled}, s.states)
	require.NoError(t, c.Err())
}
