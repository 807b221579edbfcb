package steps_test

import (
	"fmt"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A scene continues from the state that the scenes before it have left.
type scene struct {
	name   string
	causes any // a type of message or event which shows that the scene has reached its timer or its feature; may be nil
	play   func(*site)
}

var scenes = []scene{
	{"start", msg.AgentRegistered{}, (*site).start},
	{"borrowers fill", msg.RunTasks{}, (*site).lend},
	{"teams fill", msg.StartMember{}, (*site).fill},
	{"gangs arrive", nil, (*site).submitGangs},
	{"steady", msg.Heartbeat{}, func(s *site) { s.pass(heartbeatInterval) }},
	{"reads", nil, (*site).read},
	{"a task ends", nil, (*site).endOneTask},
	{"calls of schedulers", msg.UpdateFrameworkAnswer{}, (*site).callAsSchedulers},
	{"many tasks end", msg.RunTasks{}, (*site).endManyTasks},
	{"operations", msg.AckOperation{}, (*site).reserveAsScheduler},
	{"offers expire", msg.Rescind{}, (*site).letOffersExpire},
	{"changes by operators", master.QuotaChanged{}, (*site).changeSettings},
	{"failover", msg.AgentReregistered{}, (*site).failOver},
	{"maintenance", msg.InverseOffers{}, (*site).maintain},
	{"agents leave", master.AgentGone{}, (*site).removeAgents},
	{"agents miss pings", master.AgentUnreachable{}, (*site).silenceAgents},
	{"agents disconnect", master.AgentUnreachable{}, (*site).disconnectAgents},
	{"teardowns", master.FrameworkRemoved{}, (*site).tearDown},
	{"schedulers disconnect", master.FrameworkRemoved{}, (*site).disconnectSchedulers},
	{"failover without schedulers", msg.AckOperation{}, (*site).orphanOperations},
	{"failover without agents", master.AgentForgotten{}, (*site).loseAllAgents},
	{"forgotten agents return", msg.AgentReregistered{}, (*site).returnForgotten},
	{"store hangs", nil, (*site).hangStore},
}

// oneCycle is long enough for the cycle that follows a change, and for the review of standings after it.
const oneCycle = 100 * time.Millisecond

// everyTenth returns a tenth of a list. Scenes that remove agents or teams use different offsets.
func everyTenth[T any](list []T, offset int) (tenth []T) {
	for i := offset; i < len(list); i += 10 {
		tenth = append(tenth, list[i])
	}
	return tenth
}

func (s *site) start() {
	s.registerAgents()
	s.call(msg.UpdateQuota{Configs: s.allQuota()})
}

func (s *site) registerAgents() {
	s.elect()
	for _, a := range s.agents {
		a.register()
	}
	s.pass(0)
}

func (s *site) lend() {
	borrower := s.addScheduler("borrower", "spare")
	borrower.info.Labels = []resource.Label{{Key: msg.PreemptibleLabel}}
	borrower.waiting[0].Count = len(s.agents)
	borrower.subscribe()
	s.pass(oneCycle)

	borrower.waiting[0].Count += len(s.agents) / 10 // its backlog
	borrower.sendHint()
}

func (s *site) fill() {
	for i, team := range s.teams {
		team.describeFirstTasks(i)
	}

	for _, team := range everyTenth(s.teams, gangTeam) { // first, so that they find room
		team.subscribe()
	}
	s.pass(oneCycle)

	for _, team := range s.teams {
		if team.link == 0 {
			team.subscribe()
		}
	}
	s.pass(2 * time.Second)

	const leastOfAgent = 9
	require.GreaterOrEqual(s.tb, len(s.master.Tasks()), leastOfAgent*len(s.agents), "the cluster is not full")
}

// submitGangs makes each tenth team wait for large gangs, for which the full cluster has no room.
func (s *site) submitGangs() {
	for _, team := range everyTenth(s.teams, gangTeam) {
		team.waiting[0] = offer.Shape{ID: 2, Unit: gangMember, Members: 4, Count: 8}
		team.sendHint()
	}

	s.disk = diskIsFull // so a timer later retries to store that large jobs wait
	s.pass(time.Second)
	s.disk = diskWorks
}

func (s *site) read() {
	s.call(
		msg.GetHealth{}, msg.GetFlags{}, msg.GetVersion{}, msg.GetMaster{}, msg.GetMetrics{Gates: true},
		msg.GetState{}, msg.GetState{Only: &msg.TaskFilter{User: "team-1"}},
		msg.GetAgents{}, msg.GetFrameworks{}, msg.GetExecutors{}, msg.GetTasks{}, msg.GetOperations{},
		msg.GetRoles{}, msg.GetWeights{}, msg.GetQuota{},
		msg.GetWaiting{}, msg.GetWaiting{Framework: s.teams[gangTeam].info.ID},
	)

	s.call(msg.SubscribeEvents{})
	s.call(msg.UnsubscribeEvents{Stream: s.serial})
	s.call(msg.SubscribeEvents{}) // it stays, and gets heartbeats
}

func (s *site) endOneTask() {
	a := s.agents[0]
	a.report(a.tasks[0], msg.TaskFinished, "")
	s.pass(oneCycle)
}

func (s *site) callAsSchedulers() {
	for _, a := range everyTenth(s.agents, 1) {
		for _, t := range a.tasks[:min(len(a.tasks), 1)] {
			t.owner.send(msg.ToExecutor{Executor: a.executorOf(t)})
			a.send(msg.FromExecutor{Executor: a.executorOf(t)})
		}
	}

	for _, team := range everyTenth(s.teams, 0) {
		team.info.Labels = []resource.Label{{Key: "updated"}}
		team.send(msg.UpdateFramework{Framework: team.info, WantsAnswer: true})
		team.send(msg.Suppress{})
		team.send(msg.Revive{})
		team.send(msg.Reconcile{})
		team.send(msg.ReconcileOperations{})
	}

	const moreThanInOneSecond = 5_001 // so that a timer answers the rest
	var unknown msg.Reconcile
	for i := range moreThanInOneSecond {
		unknown.Tasks = append(unknown.Tasks, msg.TaskRef{Task: msg.TaskID(fmt.Sprint("unknown-", i))})
	}
	s.teams[0].send(unknown)
	s.pass(time.Second)
}

func (a *agent) executorOf(t *task) msg.ExecutorRef {
	return msg.ExecutorRef{Framework: t.Framework, Agent: a.info.ID, Executor: t.Executor}
}

// endManyTasks frees room on a fifth of the agents at one instant.
func (s *site) endManyTasks() {
	for _, a := range everyTenth(s.agents, 2) {
		for _, t := range a.tasks[:min(len(a.tasks), 1)] {
			t.owner.send(msg.Kill{Task: t.Info.ID})
		}
	}
	for _, a := range everyTenth(s.agents, 3) {
		for _, t := range a.tasks[:min(len(a.tasks), 1)] {
			t.owner.send(msg.ShutdownExecutor{Executor: a.executorOf(t)})
		}
	}
	s.pass(time.Second)
}

// addVisitor adds a scheduler without hints, which is offered whatever the teams leave of one rack.
func (s *site) addVisitor(name role.Name) *scheduler {
	f := s.addScheduler(string(name), name)
	f.hasNoHints = true
	f.info.Constraints = map[role.Name][]offer.ConstraintGroup{name: inRack(0)}
	return f
}

func reservedDisk(principal string) resource.Resources {
	return resource.MustParse("disk(store):100", resource.DynamicBy(principal))
}

func (s *site) reserveAsScheduler() {
	store := s.addVisitor("store")
	store.onOffers = func(offers []msg.Offer) {
		for _, o := range offers {
			answer := msg.Accept{Offers: []msg.OfferID{o.ID}, Filters: msg.Filters{Refuse: time.Hour}}
			if o.Resources.Reserved().IsEmpty() && o.Resources.Quantity("disk") > 0 {
				reserve := msg.Reserve(reservedDisk("store"))
				reserve.ID = msg.OperationID(o.ID)
				answer.Operations = []msg.Operation{reserve}
			}
			store.send(answer)
		}
	}

	store.subscribe()
	s.pass(oneCycle)
	store.leave()
}

func (s *site) letOffersExpire() {
	silent := s.addVisitor("silent")
	silent.onOffers = func([]msg.Offer) {}

	silent.subscribe()
	s.pass(offerLifetime + oneCycle)
	silent.leave()
}

func (f *scheduler) leave() {
	f.send(msg.Teardown{})
	f.site.pass(0)
	f.hasLeft = true
}

func (s *site) changeSettings() {
	for i := 0; i < len(s.teams); i += 10 {
		s.call(msg.UpdateWeights{Weights: []role.Weight{{Role: teamRole(i), Weight: 2}}})
		s.call(msg.UpdateQuota{Configs: []quota.Config{s.teamQuota(i, 1)}})
	}

	for _, a := range everyTenth(s.agents, 0) {
		byHostName := offer.AgentID(a.info.Hostname)
		s.call(msg.ChangeAgent{Agent: byHostName, Op: reservation.Reserve{Resources: reservedDisk("admin")}})
		s.call(msg.DeactivateAgent{Agent: a.info.ID}, msg.ReactivateAgent{Agent: a.info.ID})

		a.total = a.total.Add(resource.MustParse("disk:10"))
		a.send(msg.UpdateAgent{Total: a.total})
	}
	s.pass(oneCycle)
}

func (s *site) failOver() {
	pastUse := s.master.PastUse()
	s.input(msg.Tick{Paused: time.Second})
	s.input(msg.Deposed{})
	s.pass(0)

	s.elect()
	s.input(msg.RestorePastUse{Use: pastUse})
	for _, a := range s.agents {
		a.reregister()
	}
	for _, f := range s.schedulers {
		if !f.hasLeft {
			f.subscribe()
		}
	}
	s.pass(time.Second)
}

func machinesOf(agents []*agent) (machines []msg.MachineID) {
	for _, a := range agents {
		machines = append(machines, msg.MachineID{Hostname: a.info.Hostname})
	}
	return machines
}

// maintain schedules all machines, and takes a tenth of them down.
func (s *site) maintain() {
	window := offer.Window{Start: s.now.Add(24 * time.Hour), Duration: time.Hour}
	s.call(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{{Machines: machinesOf(s.agents), Window: window}}})
	s.pass(oneCycle)
	s.call(msg.GetMaintenanceSchedule{}, msg.GetMaintenanceStatus{})

	for _, team := range everyTenth(s.teams, 0) {
		half := len(team.inverseOffers) / 2
		team.send(msg.AcceptInverse{Offers: team.inverseOffers[:half]})
		team.send(msg.DeclineInverse{Offers: team.inverseOffers[half:]})
	}
	s.pass(offerLifetime) // the other inverse offers expire

	down := machinesOf(everyTenth(s.agents, 4))
	s.call(msg.StartMaintenance{Machines: down}, msg.StopMaintenance{Machines: down}, msg.UpdateMaintenance{})
}

func (s *site) removeAgents() {
	for _, a := range everyTenth(s.agents, 5) {
		s.call(msg.DrainAgent{Agent: a.info.ID}, msg.MarkAgentGone{Agent: a.info.ID})
	}
	for _, a := range everyTenth(s.agents, 6) {
		a.send(msg.UnregisterAgent{Agent: a.info.ID})
	}
	s.pass(oneCycle)
}

func (s *site) silenceAgents() {
	for _, a := range everyTenth(s.agents, 7) {
		a.ignoresPings = true
	}
	s.pass((maxPings + 2) * pingTimeout)
}

func (s *site) disconnectAgents() {
	for _, a := range everyTenth(s.agents, 8) {
		s.disconnect(a.link)
	}
	s.pass(reregisterTimeout)
}

func (s *site) tearDown() {
	for _, team := range everyTenth(s.teams, 4) {
		s.call(msg.TeardownFramework{Framework: team.info.ID})
	}
	for _, team := range everyTenth(s.teams, 6) {
		team.leave()
	}
}

func (s *site) disconnectSchedulers() {
	for _, f := range s.schedulers {
		s.disconnect(f.link)
	}
	s.pass(failoverTimeout)
}

// orphanOperations lets agents return with operations whose framework never does. The master acknowledges them after ten minutes.
func (s *site) orphanOperations() {
	s.elect()
	for _, a := range everyTenth(s.agents, 0) {
		status := msg.OperationStatus{Operation: "orphan", State: msg.OperationFinished, Agent: a.info.ID, UUID: s.nextUUID()}
		reserve := reservation.Reserve{Resources: reservedDisk("admin")}

		a.operations = []msg.OperationReport{{UUID: s.nextUUID(), Framework: "absent", Op: reserve, Status: status}}
		a.reregister()
	}
	s.pass(10 * time.Minute)
}

func (s *site) loseAllAgents() {
	s.elect()
	s.pass(reregisterTimeout + registryGC)
}

func (s *site) returnForgotten() {
	for _, a := range s.agents {
		a.ignoresPings = false
		a.operations = nil
		a.reregister()
	}
	s.pass(30 * time.Second) // the master waits so long for further unknown agents
}

func (s *site) hangStore() {
	s.disk = diskHangs
	s.call(msg.UpdateWeights{Weights: []role.Weight{{Role: teamRole(0), Weight: 3}}})
	s.pass(s.master.StoreTimeout())

	require.False(s.tb, s.master.Leading())
}
