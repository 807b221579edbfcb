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

// store keeps one server running. Before an agent's maintenance, it waits for a copy of the data, and then moves the server.
type store struct {
	framework.NopScheduler
	server   msg.TaskRef // empty while there is no server
	launches int
	copied   bool // the data has a copy on another machine
	leaving  bool // the server must end
}

func (s *store) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.reconcile(d.(framework.HostDriver))
}

// reconcile asks every minute, because launches, kills and updates can get lost.
func (s *store) reconcile(d framework.HostDriver) {
	if s.server.Task != "" {
		d.Reconcile(s.server) // only this reveals that the server has vanished
	}
	d.Reconcile() // finds lost servers that have come back
	d.After(time.Minute, func() { s.reconcile(d) })
}

func (s *store) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute
		id := msg.TaskID(fmt.Sprint("server-", s.launches+1))
		task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "servers"}}
		if s.server.Task == "" && o.Window == (offer.Window{}) && p.Launch(task) {
			fmt.Println(id, "starts on", o.Hostname)
			s.server, s.launches = msg.TaskRef{Task: id, Agent: o.Agent}, s.launches+1
		}
		p.Answer()
	}
}

func (s *store) StatusUpdate(d framework.Driver, t msg.TaskStatus) {
	isServer := t.Task == s.server.Task
	switch {
	case isServer && t.State.Terminal():
		s.server, s.leaving = msg.TaskRef{}, false
	case t.State == msg.TaskRunning && (s.leaving || !isServer):
		d.Kill(t.Task, t.Agent, msg.KillPolicy{}) // a kill was lost, or a lost server has come back
	}
}

func (s *store) InverseOffers(d framework.Driver, offers []msg.InverseOffer) {
	for _, o := range offers {
		hasServer := o.Agent == s.server.Agent
		if hasServer && !s.copied {
			fmt.Println("asked to leave", o.Hostname, "- not before the data is copied")
			d.DeclineInverseOffers(msg.Filters{Refuse: 10 * time.Minute}, o.ID) // do not ask again in this time
			continue
		}

		fmt.Println("asked to leave", o.Hostname, "- agreed")
		d.AcceptInverseOffers(msg.Filters{Refuse: time.Hour}, o.ID) // only a promise: it kills nothing
		if hasServer {
			s.leaving = true
			d.Kill(s.server.Task, s.server.Agent, msg.KillPolicy{})
		}
	}
}

func (s *store) InverseOfferRescinded(framework.Driver, msg.OfferID) {}

// servers runs a server until it is killed.
type servers struct{ framework.NopExecutor }

func (servers) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

func (servers) KillTask(d framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskKilled})
}

// An operator plans to shut a machine down in an hour. The frameworks that use it are asked to leave it, and are asked
// again when a refusal is over. The operator sees their answers. The master does not take away any resources.
func ExampleDriver_acceptInverseOffers() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	machine := msg.AgentInfo{Resources: resource.MustParse("cpus:4;mem:1024")}
	executors := host.Executors{"servers": func(host.StartInfo) framework.Executor { return servers{} }}
	c.AddAgent("agent-1", machine, executors)
	s := &store{}
	c.AddScheduler(msg.FrameworkInfo{Name: "store", Roles: []role.Name{"db"}}, s)
	c.Advance(10 * time.Second)
	c.AddAgent("agent-2", machine, executors)

	plan := []msg.MaintenanceWindow{{
		Machines: []msg.MachineID{{Hostname: "agent-1"}},
		Window:   offer.Window{Start: c.Now().Add(time.Hour), Duration: 30 * time.Minute},
	}}
	if err := c.Operate(msg.UpdateMaintenance{Windows: plan}); err != nil {
		panic(err)
	}
	answers := func() {
		r, err := c.Ask(msg.GetMaintenanceStatus{})
		if err != nil {
			panic(err)
		}
		for _, m := range r.(master.MaintenanceStatusResult).Draining {
			for _, a := range m.Answers {
				fmt.Println("the operator sees:", a.Answer)
			}
		}
	}
	c.Advance(time.Minute)
	answers()
	s.copied = true
	c.Advance(15 * time.Minute)
	answers()
	// Output:
	// server-1 starts on agent-1
	// asked to leave agent-1 - not before the data is copied
	// the operator sees: declined
	// asked to leave agent-1 - agreed
	// server-2 starts on agent-2
	// the operator sees: accepted
}
