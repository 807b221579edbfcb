package msg

import "github.com/proffer-go/proffer/offer"

// Messages of an executor to its agent.
type (
	// SubscribeExecutor opens the stream. Container is the run of the executor, from its environment; "" means the current one.
	// Tasks and Updates are those not acknowledged yet, oldest first.
	SubscribeExecutor struct {
		Framework offer.FrameworkID
		Executor  ExecutorID
		Container ContainerID
		Tasks     []TaskInfo
		Updates   []TaskStatus
	}
	// ExecutorUpdate reports a task's state.
	ExecutorUpdate struct{ Status TaskStatus }
	// ExecutorMessage carries bytes between an executor and its scheduler, in both directions.
	ExecutorMessage struct{ Data []byte }
)

// Events of an agent to its executor.
type (
	// ExecutorSubscribed answers SubscribeExecutor.
	ExecutorSubscribed struct {
		Executor  ExecutorInfo
		Framework FrameworkInfo
		Agent     AgentInfo
		Container ContainerID
	}
	// LaunchOnExecutor launches one task, or with Group a task group, which may have a single task.
	LaunchOnExecutor struct {
		Tasks []TaskInfo
		Group bool
	}
	// KillOnExecutor asks the executor to end a task.
	KillOnExecutor struct {
		Task   TaskID
		Policy KillPolicy
	}
	// UpdateAcked says that the agent has stored an update. The scheduler may not have it yet.
	UpdateAcked struct {
		Task TaskID
		UUID UUID
	}
	// ExecutorShutdown asks the executor to end its tasks and itself.
	ExecutorShutdown struct{}
)

func (SubscribeExecutor) isMessage()  {}
func (ExecutorUpdate) isMessage()     {}
func (ExecutorMessage) isMessage()    {}
func (ExecutorSubscribed) isMessage() {}
func (LaunchOnExecutor) isMessage()   {}
func (KillOnExecutor) isMessage()     {}
func (UpdateAcked) isMessage()        {}
func (ExecutorShutdown) isMessage()   {}
