package framework_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// echo is an executor. Its tasks run until they are killed, and it sends each message back.
type echo struct{ framework.NopExecutor }

func (echo) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

func (echo) KillTask(d framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskKilled})
}

func (echo) FrameworkMessage(d framework.ExecutorDriver, data []byte) {
	d.SendMessage(data)
}

// pinger is a scheduler. It starts one task, waits for an answer of its executor, and then kills the task.
// It ignores failures, unlike the supervisor of https://github.com/proffer-go/proffer/blob/main/docs/frameworks.md.
type pinger struct {
	framework.NopScheduler
	executor msg.ExecutorRef // empty until the launch
	answered bool
}

func (s *pinger) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	task := msg.TaskInfo{ID: "task-1", Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "echo"}}
	for _, o := range offers {
		p := framework.Plan(d, o)
		if s.executor.Agent == "" && p.Launch(task) {
			s.executor = msg.ExecutorRef{Agent: o.Agent, Executor: "echo"}
		}
		p.Answer()
	}
}

func (s *pinger) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	fmt.Println(u.Task, u.State)
	if u.State == msg.TaskRunning {
		s.ping(d)
	}
}

// ping repeats its message until an answer has come, because messages can get lost.
func (s *pinger) ping(d framework.Driver) {
	if !s.answered {
		d.Message(s.executor, []byte("ping"))
		d.(framework.HostDriver).After(time.Second, func() { s.ping(d) })
	}
}

func (s *pinger) FrameworkMessage(d framework.Driver, from msg.ExecutorRef, data []byte) {
	fmt.Printf("%s answers %q\n", from.Executor, data)
	s.answered = true
	d.Kill("task-1", from.Agent, msg.KillPolicy{})
}

// An executor with callbacks, a message to it and back, and a scheduler's timer.
func ExampleHostDriver() {
	c := inproc.NewCluster(1)
	defer c.Close()

	c.AddMaster(master.Config{})
	executors := host.Executors{"echo": func(host.StartInfo) framework.Executor { return echo{} }}
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:4;mem:1024")}, executors)
	c.AddScheduler(msg.FrameworkInfo{Name: "pinger", Roles: []role.Name{"web"}}, &pinger{})
	c.Advance(10 * time.Second)
	// Output:
	// task-1 TASK_RUNNING
	// echo answers "ping"
	// task-1 TASK_KILLED
}
