package conformance_test

import (
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

type scene struct {
	name         string
	framework    func(*msg.FrameworkInfo)
	steps        func(*play)
	needsDaemons bool

	// A part of the transcript that shows the point of the scene. withFunctions is empty if it is the same.
	withCommands, withFunctions string
}

const (
	killedLate = "TASK_KILLED by the executor (late)"
	justRuns   = "task a: TASK_RUNNING by the executor\n"
	noCommands = "only runs Go functions"
)

func withKilling(f *msg.FrameworkInfo)    { f.Capabilities.TaskKillingState = true }
func partitionAware(f *msg.FrameworkInfo) { f.Capabilities.PartitionAware = true }
func withGrace(t *msg.TaskInfo)           { t.Kill.Grace = 6 * time.Second }

func (p *play) withHealthCheck(t *msg.TaskInfo) {
	t.HealthCheck = &msg.HealthCheckInfo{CheckInfo: probe(p.sharedDir(), t.ID), Failures: 2}
}

var scenes = []scene{
	// This is first because it takes longest.
	{name: "an agent stays away", framework: partitionAware, withCommands: "agent: lost (late)", withFunctions: "agent: lost\n", steps: func(p *play) {
		p.start()
		p.markLate(40*time.Second, func() {
			p.crashAgent()
			p.syncAfter(2 * time.Minute)
		})
	}},

	// The life of a task.
	{name: "a task finishes", withCommands: "TASK_FINISHED", steps: func(p *play) {
		p.start()
		p.end("a", 0)
	}},
	{name: "a task fails", withCommands: "TASK_FAILED", steps: func(p *play) {
		p.start()
		p.end("a", 1)
	}},
	{name: "a kill", withCommands: killedLate, withFunctions: "TASK_KILLED by the executor\n", steps: func(p *play) {
		p.start()
		p.markLate(2*time.Second, func() { p.kill("a") })
	}},
	{name: "a kill with a grace period", withCommands: killedLate, steps: func(p *play) {
		p.start(withGrace)
		p.markLate(5*time.Second, func() { p.kill("a") })
	}},
	{name: "the killing state", framework: withKilling, withCommands: "TASK_KILLING", withFunctions: "TASK_KILLED", steps: func(p *play) {
		p.start()
		p.kill("a")
	}},
	{name: "a kill of an unknown task", withCommands: "task b: TASK_LOST", steps: func(p *play) {
		p.start()
		p.kill("b")
	}},
	{name: "a time limit", withCommands: "MAX_COMPLETION_TIME", steps: func(p *play) {
		t := p.task("a")
		t.MaxCompletion = time.Second
		p.launch(t)
	}},
	{name: "a health check fails", withCommands: "TASK_KILLED by the executor healthy=false", withFunctions: justRuns, steps: func(p *play) {
		p.start(p.withHealthCheck)
		p.sicken("a")
		p.sync()
	}},
	{name: "a check fails", withCommands: "exits with 1", withFunctions: justRuns, steps: func(p *play) {
		p.start(func(t *msg.TaskInfo) { t.Check = new(probe(p.sharedDir(), t.ID)) })
		p.sicken("a")
		p.sync()
	}},
	{name: "reconciliation", withCommands: "TASK_RUNNING RECONCILIATION", steps: func(p *play) {
		p.start()
		p.call(p.driver().Reconcile())
		p.call(p.driver().Reconcile(msg.TaskRef{Task: "a"}, msg.TaskRef{Task: "b"}))
	}},

	// Executors.
	{name: "a group finishes", withCommands: "executor group: lost", withFunctions: "TASK_FINISHED", steps: func(p *play) {
		p.startGroup("group", "a", "b")
		p.end("a", 0)
		p.end("b", 0)
	}},
	{name: "a member of a group fails", withCommands: "TASK_KILLED", steps: func(p *play) {
		p.startGroup("group", "a", "b")
		p.end("a", 1)
	}},
	{name: "the resources of an idle executor", withCommands: "task whole:", withFunctions: "TASK_FINISHED", steps: func(p *play) {
		p.startGroup("group", "a")
		p.end("a", 0)

		whole := p.task("whole")
		whole.Resources = resource.MustParse("cpus:4;mem:64")
		p.launch(whole)
	}},
	{name: "an executor changes", withCommands: "no command", withFunctions: "task b: TASK_ERROR", steps: func(p *play) {
		p.launchOn(msg.ExecutorInfo{ID: "work"})
		if !p.runsCommands {
			p.end("a", 0)
		}

		changed := &msg.ExecutorInfo{ID: "work", Data: []byte("version 2")}
		p.reply(framework.Reply{Tasks: []msg.TaskInfo{{ID: "b", Resources: small, Executor: changed}}})
	}},
	{name: "a slow shutdown", withCommands: killedLate, withFunctions: "executor group: lost with status 0\n", steps: func(p *play) {
		p.startGroup("group", "a", "b")
		p.markLate(2*time.Second, func() { p.call(p.driver().Shutdown(p.executor("group"))) })
	}},
	{name: "an own executor", withCommands: "says ping, lost", steps: func(p *play) {
		p.launchOn(echoInfo())
		p.call(p.driver().Message(p.executor("echo"), []byte("ping")))
		p.kill("a")
		p.call(p.driver().Shutdown(p.executor("echo")))
	}},

	// Tasks that cannot start.
	{name: "a task exceeds its offer", withCommands: "TASK_ERROR", steps: func(p *play) {
		t := p.task("a")
		t.Resources = resource.MustParse("cpus:100;mem:64")
		p.reply(framework.Reply{Tasks: []msg.TaskInfo{t}})
	}},
	{name: "a function", withCommands: "has no command", withFunctions: justRuns, steps: func(p *play) {
		p.launchOn(msg.ExecutorInfo{ID: "work"})
	}},
	{name: "the default executor", withCommands: "task a: TASK_STARTING", withFunctions: launchFailed, steps: func(p *play) {
		p.launchGroup(msg.ExecutorInfo{ID: "group", Type: msg.ExecutorDefault}, "a")
	}},
	{name: "a command line without Shell", withCommands: "or set shell", withFunctions: noCommands, steps: func(p *play) {
		p.launchCommand(msg.CommandInfo{Value: "sleep 1"})
	}},
	{name: "a path and an argument without Shell", withCommands: "or set shell", withFunctions: noCommands, steps: func(p *play) {
		p.launchCommand(msg.CommandInfo{Value: "/bin/sleep 1"})
	}},
	{name: "an empty command", withCommands: "its value is empty", withFunctions: noCommands, steps: func(p *play) {
		p.launchCommand(msg.CommandInfo{Shell: true})
	}},
	{name: "a bad variable", withCommands: "cannot be named", withFunctions: noCommands, steps: func(p *play) {
		p.launchCommand(msg.CommandInfo{Value: "true", Env: []msg.EnvVar{{Name: "A=B", Value: "c"}}})
	}},
	{name: "a missing executor", withCommands: justRuns, steps: func(p *play) {
		p.launchOn(msg.ExecutorInfo{ID: "missing", Command: &msg.CommandInfo{Value: "/no/such/executor"}})
	}},
	{name: "a missing program", withCommands: "task a: TASK_STARTING", withFunctions: noCommands, steps: func(p *play) {
		p.launchCommand(msg.CommandInfo{Value: "/no/such/program"})
	}},
	{name: "a missing user", withCommands: "task a: TASK_STARTING", withFunctions: noCommands, steps: func(p *play) {
		p.launchCommand(msg.CommandInfo{Value: "true", User: "no-such-user"})
	}},
	{name: "a missing file", withCommands: "task a: TASK_STARTING", withFunctions: noCommands, steps: func(p *play) {
		p.launchCommand(msg.CommandInfo{Value: "true", URIs: []msg.URI{{Value: "/no/such/file"}}})
	}},
	{name: "a missing image", withCommands: "task a: TASK_STARTING", withFunctions: noCommands, steps: func(p *play) {
		const image = `{"type":"DOCKER","docker":{"image":"no-such-image"}}` // the agent has no Apptainer, so it pulls nothing
		p.launch(msg.TaskInfo{ID: "a", Resources: small, Command: &msg.CommandInfo{Value: "true"}, Container: image})
	}},

	// Reservations.
	{name: "a reservation", withCommands: "OPERATION_FINISHED", steps: func(p *play) {
		reserve := msg.Reserve(resource.MustParse("cpus(web):1", resource.DynamicBy("")))
		reserve.ID = "reserve"
		p.reply(framework.Reply{Operations: []msg.Operation{reserve}})
	}},
	{name: "a volume outlasts its task", withCommands: "task b: TASK_", steps: func(p *play) {
		p.launch(p.task("a"), framework.Volume{ID: "data", MiB: 16})
		p.end("a", 0)
		p.launch(p.task("b"), framework.Volume{ID: "data"})
	}},

	// Agents.
	{name: "an agent restarts", withCommands: "TASK_RUNNING by the executor, TASK_RUNNING", withFunctions: "TASK_FAILED", steps: func(p *play) {
		p.start()
		p.restartAgent()
	}},
	{name: "an agent restarts beside a health check", withCommands: "healthy=true\n", withFunctions: "TASK_FAILED", steps: func(p *play) {
		p.start(p.withHealthCheck)
		p.restartAgent()
	}},
	{
		name: "an agent restarts without Checkpoint", withCommands: "TASK_RUNNING by the executor, TASK_RUNNING", withFunctions: "TASK_FAILED",
		framework: func(f *msg.FrameworkInfo) { f.Checkpoint = false },
		steps: func(p *play) {
			p.start()
			p.restartAgent()
		},
	},
	{name: "SIGTERM", withCommands: killedLate, withFunctions: "agent: lost, has a new id", steps: func(p *play) {
		p.start()
		p.markLate(2*time.Second, func() {
			p.stopAgent()
			p.startAgent()
			p.sync()
		})
	}},
	{name: "SIGTERM cuts a long grace period short", needsDaemons: true, withCommands: "TERMINATED by the agent (late)", steps: func(p *play) {
		p.groupGrace = 50 * time.Second
		p.startGroup("group", "a")
		p.markLate(5*time.Second, func() {
			p.stopAgent()
			p.startAgent()
			p.sync()
		})
	}},
	{name: "a drain", withCommands: "TASK_KILLED AGENT_DRAINING", steps: func(p *play) {
		p.start()
		p.call(p.operate(msg.DrainAgent{Agent: p.current().agent}))
	}},
	{name: "an agent is gone", framework: partitionAware, withCommands: "TASK_GONE_BY_OPERATOR", steps: func(p *play) {
		p.start()
		p.crashAgent()
		p.call(p.operate(msg.MarkAgentGone{Agent: p.current().agent}))
	}},

	// Frameworks and masters.
	{name: "a scheduler takes over", withCommands: "error: Framework failed over", steps: func(p *play) {
		p.start()
		p.info.ID = p.current().framework
		p.addScheduler(p.info, p.recorder)
		p.sync()
		p.end("a", 0)
	}},
	{name: "a teardown frees resources after the grace period", withCommands: "offer: of all cpus (late)", steps: func(p *play) {
		p.start(withGrace)
		first := p.driver()
		p.addScheduler(p.info, p.recorder)
		p.sync()

		p.markLate(4*time.Second, func() {
			first.Stop(false)
			p.awaitOffer("of all cpus", func(o msg.Offer) bool { return o.Resources.Quantities().Get("cpus") == resource.Whole(4) })
		})
	}},
	{
		name: "an update of the framework", withCommands: "timeout of 5m0s\noffer: for batch",
		framework: func(f *msg.FrameworkInfo) { f.Checkpoint, f.FailoverTimeout = false, 0 },
		steps: func(p *play) {
			p.start()
			p.info.Roles = []role.Name{"batch"}
			p.call(p.driver().UpdateFramework(p.info))
			p.note("framework", "has a failover timeout of %v", p.driver().Framework().FailoverTimeout)
			p.awaitOffer("for batch", func(o msg.Offer) bool { return o.Role == "batch" })
		},
	},
	{name: "the master restarts", needsDaemons: true, withCommands: "disconnected, reregistered", steps: func(p *play) {
		p.start()
		p.cluster.(restartable).restartMaster()
		p.syncAfter(2 * time.Minute)
		p.end("a", 0)
	}},
}
