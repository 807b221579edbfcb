package framework

import "github.com/proffer-go/proffer/offer/msg"

// Executor runs a framework's tasks on an agent, which calls its methods. These callbacks never run concurrently, and none comes after
// [ExecutorDriver.Stop] or [ExecutorDriver.Abort]. A callback must not wait for the end of a task. Run the task in the background, and
// report its state with [ExecutorDriver.SendStatus].
//
// Embed [NopExecutor] to write only the callbacks that you need. If a task is just a Go function, use host.Func instead.
//
// An executor can end without Shutdown or Error, for example with its machine or its test. If it has goroutines, make it an [io.Closer]:
// package host calls Close once, after the last callback, however the executor ends. It ignores the error.
type Executor interface {
	// Registered is called when the executor first connects to its agent, with the descriptions of itself, its framework and the agent.
	Registered(d ExecutorDriver, e msg.ExecutorInfo, f msg.FrameworkInfo, a msg.AgentInfo)
	// Reregistered is called after each reconnection, as after a restart of the agent.
	Reregistered(d ExecutorDriver, a msg.AgentInfo)
	// Disconnected is called when the connection to the agent is lost, but only if the framework has set Checkpoint. Tasks continue.
	Disconnected(d ExecutorDriver)
	// LaunchTask is called to start a task, and once for each task of a group (but see GroupHandler). Report at least the task's terminal
	// state with SendStatus, because that frees its resources.
	LaunchTask(d ExecutorDriver, t msg.TaskInfo)
	// KillTask is called to kill a task. Report its terminal state once it has ended. p.Grace is the time that the task may take to exit
	// gracefully; if it is 0, the task's own kill policy applies.
	KillTask(d ExecutorDriver, id msg.TaskID, p msg.KillPolicy)
	// FrameworkMessage is called with data that the scheduler has sent by Driver.Message. Delivery is at most once.
	FrameworkMessage(d ExecutorDriver, data []byte)
	// Shutdown is called when the executor must kill its tasks and exit: the agent has told it to, or the connection to the agent is lost
	// (with Checkpoint, for longer than [ExecutorConfig.Recovery]).
	//
	// The driver is aborted when Shutdown returns, so send final statuses before that; without a connection they are lost. An agent that
	// has asked for the shutdown kills the executor after [msg.ExecutorInfo.ShutdownGrace], by default 5 seconds. For an executor in the
	// agent's process, the default grows to the longest Kill.Grace of its tasks.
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
