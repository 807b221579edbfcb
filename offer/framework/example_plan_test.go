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

// database creates a volume from its first offer, and launches a server on it, in one call.
type database struct {
	framework.NopScheduler
	launched bool
}

// Reregistered asks for the states of its tasks, because updates can get lost with a connection.
func (*database) Reregistered(d framework.Driver, _ msg.MasterInfo) { d.Reconcile() }

func (s *database) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		fmt.Println("offered", o.Resources)
		p := framework.Plan(d, o)
		if !s.launched {
			server := msg.TaskInfo{ID: "server", Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "servers"},
				Data: fmt.Append(nil, "port ", p.Port())}
			s.launched = p.Launch(server, framework.Volume{ID: "data", MiB: 100})
		}
		if err := p.Answer(); err != nil {
			fmt.Println(err)
		}
	}
}

func (s *database) StatusUpdate(_ framework.Driver, t msg.TaskStatus) { fmt.Println(t.Task, t.State) }

// server is an executor whose tasks run until the end.
type server struct{ framework.NopExecutor }

func (server) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

// One answer reserves disk, makes a volume of it, and starts a task with the volume and a port. The rest is offered again after 5 seconds.
func ExamplePlan() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:2;disk:500;ports:[80-89]")},
		host.Executors{"servers": func(host.StartInfo) framework.Executor { return server{} }})
	info := msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}}
	c.AddScheduler(info, &database{})
	c.Advance(10 * time.Second)
	// Output:
	// offered cpus:2; disk:500; ports:[80-89]
	// server TASK_RUNNING
	// offered cpus:1; disk:400; ports:[81-89]
}
