package framework

import "github.com/proffer-go/proffer/offer/msg"

// Executor is the program that runs a framework's tasks on an agent. Its callbacks come one at a time, and none
// comes after [ExecutorDriver.Stop] or [ExecutorDriver.Abort]. A callback must not wait for the end of a task. Run the task in the
// background, and report its state by the driver.
//
// Embed [NopExecutor] to write only the callbacks that you need. If a task is just a Go function, use host.Func instead.
//
// An executor can end without Shutdown or Error, for example with its machine or its test. If it has goroutines, make it an [io.Closer]:
// package host calls Close once, after the last callback, however the executor ends. It ignores the error.
type Executor interface {
	// Registered is called at the first subscription, with the executor's framework and agent.
	Registered(d ExecutorDriver, e msg.ExecutorInfo, f msg.FrameworkInfo, a msg.AgentInfo)
	// Reregistered is called at every later subscription.
	Reregistered(d ExecutorDriver, a msg.AgentInfo)
	// Disconnected is called when the connection to the agent is lost, but only if the framework checkpoints. Tasks
	// continue.
	Disconnected(d ExecutorDriver)
	// LaunchTask starts a task. For a group it is called once for each task. Report at least the end of the task by
	// SendStatus.
	LaunchTask(d ExecutorDriver, t msg.TaskInfo)
	// KillTask asks for the end of a task. Report the end by its terminal status. If p.Grace is 0, the grace period is
	// that of the task's own policy.
	KillTask(d ExecutorDriver, id msg.TaskID, p msg.KillPolicy)
	// FrameworkMessage has bytes from the scheduler. Each message arrives at most once.
	FrameworkMessage(d ExecutorDriver, data []byte)
	// Shutdown asks the executor to end its tasks and itself. It may still send statuses. The driver aborts after the
	// call.
	Shutdown(d ExecutorDriver)
	// Error is called when the agent has ended the session, with the reason. The driver is already aborted, and no
	// callback follows.
	Error(d ExecutorDriver, err error)
}

// NopExecutor is an [Executor] whose callbacks do nothing. Embed it.
type NopExecutor struct{}

var _ Executor = NopExecutor{}

// Registered does nothing.
func (NopExecutor) Registered(ExecutorDriver, msg.ExecutorInfo, msg.FrameworkInfo, msg.AgentInfo) {}

// Reregistered does nothing.
func (NopExecutor) Reregistered(ExecutorDriver, msg.AgentInfo) {}

// Disconnected does nothing.
func (NopExecutor) Disconnected(ExecutorDriver) {}

// LaunchTask does nothing.
func (NopExecutor) LaunchTask(ExecutorDriver, msg.TaskInfo) {}

// KillTask does nothing.
func (NopExecutor) KillTask(ExecutorDriver, msg.TaskID, msg.KillPolicy) {}

// FrameworkMessage does nothing.
func (NopExecutor) FrameworkMessage(ExecutorDriver, []byte) {}

// Shutdown does nothing.
func (NopExecutor) Shutdown(ExecutorDriver) {}

// Error does nothing.
func (NopExecutor) Error(ExecutorDriver, error) {}
