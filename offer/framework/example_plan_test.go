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

// database creates a volume from its first offer, and launches a server on it, in one call. Later servers return to that machine.
type database struct {
	framework.NopScheduler
	server   msg.TaskID // empty while there is no server
	launches int
	home     string // the machine with the data; a real scheduler stores it
}

// Reregistered asks for the states of its tasks, because updates can get lost with a connection.
func (*database) Reregistered(d framework.Driver, _ msg.MasterInfo) { d.Reconcile() }

func (s *database) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		fmt.Println("offered", o.Resources)
		p := framework.Plan(d, o)
		if s.server == "" && (s.home == "" || s.home == o.Hostname) {
			id := msg.TaskID(fmt.Sprint("server-", s.launches+1))
			task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "servers"},
				Data: fmt.Append(nil, "port ", p.Port())}
			if p.Launch(task, framework.Volume{ID: "data", MiB: 100}) {
				s.server, s.launches, s.home = id, s.launches+1, o.Hostname
			}
		}
		if err := p.Answer(); err != nil {
			fmt.Println(err)
		}
	}
}

func (s *database) StatusUpdate(_ framework.Driver, t msg.TaskStatus) {
	fmt.Println(t.Task, t.State)
	if t.Task == s.server && t.State.Terminal() {
		s.server = ""
	}
}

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
	// server-1 TASK_RUNNING
	// offered cpus:1; disk:400; ports:[81-89]
}
