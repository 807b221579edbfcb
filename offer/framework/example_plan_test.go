package framework_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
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
	hasData  bool   // a server has run; store that, too
}

// hint asks for an offer while no server runs.
func (s *database) hint(d framework.Driver) {
	shape := offer.Shape{Unit: resource.MustParse("cpus:2;ports:[1-1];disk:100").Quantities()} // any one port
	if s.hasData {
		shape = offer.Shape{Unit: resource.MustParse("cpus:2;ports:[1-1]").Quantities(), Volumes: []string{"data"}}
	}
	if s.server == "" {
		shape.Count = 1
	}
	d.SetHint("db", &offer.Hint{Shapes: []offer.Shape{shape}})
}

func (s *database) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.hint(d)
	s.reconcile(d.(framework.HostDriver))
}

// reconcile asks every minute, because launches and updates can get lost.
func (s *database) reconcile(d framework.HostDriver) {
	if s.server != "" {
		d.Reconcile(msg.TaskRef{Task: s.server}) // only this reveals that the server has vanished
	}
	d.Reconcile() // finds lost servers that have come back
	d.After(time.Minute, func() { s.reconcile(d) })
}

func (s *database) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		fmt.Println("offered", o.Resources)
		p := framework.Plan(d, o)
		if s.server == "" && (s.home == "" || s.home == o.Hostname) {
			id := msg.TaskID(fmt.Sprint("server-", s.launches+1))
			task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:2"), Executor: &msg.ExecutorInfo{ID: "servers"},
				Data: fmt.Append(nil, "port ", p.Port())}
			volume := framework.Volume{ID: "data", MiB: 100}
			if s.hasData {
				volume.MiB = 0 // never start again on an empty volume
			}
			if p.LaunchReserved(task, volume) {
				s.server, s.launches, s.home = id, s.launches+1, o.Hostname
				s.hint(d)
			}
		}
		if err := p.Answer(); err != nil {
			fmt.Println(err)
		}
	}
}

func (s *database) StatusUpdate(d framework.Driver, t msg.TaskStatus) {
	fmt.Println(t.Task, t.State)
	s.hasData = s.hasData || t.State == msg.TaskRunning
	switch {
	case t.Task == s.server && t.State.Terminal():
		s.server = ""
		s.hint(d)
	case t.Task != s.server && t.State == msg.TaskRunning:
		d.Kill(t.Task, t.Agent, msg.KillPolicy{}) // a lost server has come back, and holds the volume
	}
}

// server is an executor whose tasks run until they are killed.
type server struct{ framework.NopExecutor }

func (server) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

func (server) KillTask(d framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskKilled})
}

// One answer reserves cpus, a port and disk, makes a volume of the disk, and starts a task with them.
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
	// offered cpus:2; disk:100; ports:[80-80]
	// server-1 TASK_RUNNING
}
