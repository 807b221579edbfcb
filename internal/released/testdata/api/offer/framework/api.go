package framework

import offer "github.com/proffer-go/proffer/offer"
import msg "github.com/proffer-go/proffer/offer/msg"
import role "github.com/proffer-go/proffer/role"
import time "time"

func Answer(d Driver, r Reply, offers ...msg.Offer) error { panic(0) }

type Callback interface {
	Invoke(s Scheduler, d Driver)
	isCallback()
}

type Driver interface {
	Abort() msg.DriverStatus
	Accept(ids []msg.OfferID, ops []msg.Operation, f msg.Filters) error
	AcceptInverseOffers(f msg.Filters, ids ...msg.OfferID) error
	Acknowledge(s msg.TaskStatus) error
	AcknowledgeOperation(s msg.OperationStatus) error
	Decline(f msg.Filters, ids ...msg.OfferID) error
	DeclineInverseOffers(f msg.Filters, ids ...msg.OfferID) error
	Kill(id msg.TaskID, agent offer.AgentID, p msg.KillPolicy) error
	Launch(ids []msg.OfferID, f msg.Filters, tasks ...msg.TaskInfo) error
	Message(e msg.ExecutorRef, data []byte) error
	Reconcile(tasks ...msg.TaskRef) error
	ReconcileOperations(ops ...msg.OperationRef) error
	Revive(roles ...role.Name) error
	SetHint(r role.Name, h *offer.Hint) error
	Shutdown(e msg.ExecutorRef) error
	Stop(failover bool) msg.DriverStatus
	Suppress(roles ...role.Name) error
	UpdateFramework(f msg.FrameworkInfo) error
}

var ErrBroken error

var ErrCall error

var ErrConfig error

var ErrFull error

var ErrInput error

var ErrNoUUID error

var ErrState error

var ErrTooLarge error

type Executor interface {
	Disconnected(d ExecutorDriver)
	Error(d ExecutorDriver, err error)
	FrameworkMessage(d ExecutorDriver, data []byte)
	KillTask(d ExecutorDriver, id msg.TaskID, p msg.KillPolicy)
	LaunchTask(d ExecutorDriver, t msg.TaskInfo)
	Registered(d ExecutorDriver, e msg.ExecutorInfo, f msg.FrameworkInfo, a msg.AgentInfo)
	Reregistered(d ExecutorDriver, a msg.AgentInfo)
	Shutdown(d ExecutorDriver)
}

type ExecutorCallback interface {
	Invoke(e Executor, d ExecutorDriver)
	isExecutorCallback()
}

type ExecutorConfig struct {
	Entropy          [16]byte
	Agent            msg.Node
	Framework        offer.FrameworkID
	Executor         msg.ExecutorID
	Container        msg.ContainerID
	Checkpoint       bool
	SubscribeBackoff time.Duration
	Recovery         time.Duration
	MaxUpdates       int
}

type ExecutorDriver interface {
	Abort() msg.DriverStatus
	SendMessage(data []byte) error
	SendStatus(s msg.TaskStatus) error
	Stop() msg.DriverStatus
}

type ExecutorReady struct {
	Dials     []msg.Node
	Sends     []msg.Envelope
	Closes    []msg.Link
	Callbacks []ExecutorCallback
	Done      bool
}

type ExecutorSession struct {
	peering
	_ [0]func()
}

func (*ExecutorSession) Check() error { panic(0) }

func (*ExecutorSession) Dump(line func(key string, value string)) { panic(0) }

func (*ExecutorSession) Status() msg.DriverStatus { panic(0) }

func (*ExecutorSession) Unacknowledged() (tasks int, updates int) { panic(0) }

func (*ExecutorSession) Step(now offer.Time, in msg.Input) error { panic(0) }

func (*ExecutorSession) NextDeadline() (offer.Time, bool) { panic(0) }

func (*ExecutorSession) Ready(rd *ExecutorReady) bool { panic(0) }

type GroupHandler interface {
	LaunchGroup(d ExecutorDriver, tasks []msg.TaskInfo)
}

type HostDriver interface {
	After(d time.Duration, f func())
	Framework() msg.FrameworkInfo
	Driver
}

type InverseOfferHandler interface {
	InverseOfferRescinded(d Driver, id msg.OfferID)
	InverseOffers(d Driver, offers []msg.InverseOffer)
}

func NewDriver(q Queue) Driver { panic(0) }

func NewExecutor(cfg ExecutorConfig) (*ExecutorSession, error) { panic(0) }

func NewExecutorDriver(q Queue) ExecutorDriver { panic(0) }

func NewScheduler(cfg SchedulerConfig) (*SchedulerSession, error) { panic(0) }

type NopExecutor struct{}

func (NopExecutor) Registered(ExecutorDriver, msg.ExecutorInfo, msg.FrameworkInfo, msg.AgentInfo) {
	panic(0)
}

func (NopExecutor) Reregistered(ExecutorDriver, msg.AgentInfo) { panic(0) }

func (NopExecutor) Disconnected(ExecutorDriver) { panic(0) }

func (NopExecutor) LaunchTask(ExecutorDriver, msg.TaskInfo) { panic(0) }

func (NopExecutor) KillTask(ExecutorDriver, msg.TaskID, msg.KillPolicy) { panic(0) }

func (NopExecutor) FrameworkMessage(ExecutorDriver, []byte) { panic(0) }

func (NopExecutor) Shutdown(ExecutorDriver) { panic(0) }

func (NopExecutor) Error(ExecutorDriver, error) { panic(0) }

type NopScheduler struct{}

func (NopScheduler) Registered(Driver, offer.FrameworkID, msg.MasterInfo) { panic(0) }

func (NopScheduler) Reregistered(Driver, msg.MasterInfo) { panic(0) }

func (NopScheduler) Disconnected(Driver) { panic(0) }

func (NopScheduler) ResourceOffers(Driver, []msg.Offer) { panic(0) }

func (NopScheduler) OfferRescinded(Driver, msg.OfferID) { panic(0) }

func (NopScheduler) StatusUpdate(Driver, msg.TaskStatus) { panic(0) }

func (NopScheduler) FrameworkMessage(Driver, msg.ExecutorRef, []byte) { panic(0) }

func (NopScheduler) AgentLost(Driver, offer.AgentID) { panic(0) }

func (NopScheduler) ExecutorLost(Driver, msg.ExecutorRef, int) { panic(0) }

func (NopScheduler) Error(Driver, error) { panic(0) }

type OnAgentLost struct{ Agent offer.AgentID }

func (OnAgentLost) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnAgentLost) isCallback() { panic(0) }

type OnDisconnected struct{}

func (OnDisconnected) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnDisconnected) isCallback() { panic(0) }

type OnError struct {
	Message string
	Code    msg.ErrorCode "json:\",omitempty\" digest:\"-\""
}

func (OnError) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnError) isCallback() { panic(0) }

type OnExecutorDisconnected struct{}

func (OnExecutorDisconnected) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnExecutorDisconnected) isExecutorCallback() { panic(0) }

type OnExecutorError struct {
	Message string
	Code    msg.ErrorCode "json:\",omitempty\" digest:\"-\""
}

func (OnExecutorError) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnExecutorError) isExecutorCallback() { panic(0) }

type OnExecutorLost struct {
	Executor msg.ExecutorRef
	Status   int
}

func (OnExecutorLost) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnExecutorLost) isCallback() { panic(0) }

type OnExecutorMessage struct{ Data []byte }

func (OnExecutorMessage) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnExecutorMessage) isExecutorCallback() { panic(0) }

type OnExecutorRegistered struct {
	Executor  msg.ExecutorInfo
	Framework msg.FrameworkInfo
	Agent     msg.AgentInfo
}

func (OnExecutorRegistered) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnExecutorRegistered) isExecutorCallback() { panic(0) }

type OnExecutorReregistered struct{ Agent msg.AgentInfo }

func (OnExecutorReregistered) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnExecutorReregistered) isExecutorCallback() { panic(0) }

type OnInverseOffers struct{ Offers []msg.InverseOffer }

func (OnInverseOffers) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnInverseOffers) isCallback() { panic(0) }

type OnInverseRescinded struct{ Offer msg.OfferID }

func (OnInverseRescinded) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnInverseRescinded) isCallback() { panic(0) }

type OnKill struct {
	Task   msg.TaskID
	Policy msg.KillPolicy
}

func (OnKill) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnKill) isExecutorCallback() { panic(0) }

type OnLaunch struct {
	Task  msg.TaskInfo
	Group []msg.TaskInfo
}

func (OnLaunch) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnLaunch) isExecutorCallback() { panic(0) }

type OnMessage struct {
	From msg.ExecutorRef
	Data []byte
}

func (OnMessage) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnMessage) isCallback() { panic(0) }

type OnOffers struct{ Offers []msg.Offer }

func (OnOffers) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnOffers) isCallback() { panic(0) }

type OnOperation struct {
	Status msg.OperationStatus
	Ack    bool
}

func (OnOperation) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnOperation) isCallback() { panic(0) }

type OnRegistered struct {
	Framework offer.FrameworkID
	Master    msg.MasterInfo
}

func (OnRegistered) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnRegistered) isCallback() { panic(0) }

type OnReregistered struct{ Master msg.MasterInfo }

func (OnReregistered) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnReregistered) isCallback() { panic(0) }

type OnRescinded struct{ Offer msg.OfferID }

func (OnRescinded) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnRescinded) isCallback() { panic(0) }

type OnShutdown struct{}

func (OnShutdown) Invoke(e Executor, d ExecutorDriver) { panic(0) }

func (OnShutdown) isExecutorCallback() { panic(0) }

type OnStatus struct {
	Status msg.TaskStatus
	Ack    bool
}

func (OnStatus) Invoke(s Scheduler, d Driver) { panic(0) }

func (OnStatus) isCallback() { panic(0) }

type OperationHandler interface {
	OperationUpdate(d Driver, s msg.OperationStatus)
}

type Queue func(msg.Input) error

type Reply struct {
	Operations []msg.Operation
	Tasks      []msg.TaskInfo
	RefuseFor  time.Duration
}

type Scheduler interface {
	AgentLost(d Driver, id offer.AgentID)
	Disconnected(d Driver)
	Error(d Driver, err error)
	ExecutorLost(d Driver, e msg.ExecutorRef, status int)
	FrameworkMessage(d Driver, from msg.ExecutorRef, data []byte)
	OfferRescinded(d Driver, id msg.OfferID)
	Registered(d Driver, id offer.FrameworkID, m msg.MasterInfo)
	Reregistered(d Driver, m msg.MasterInfo)
	ResourceOffers(d Driver, offers []msg.Offer)
	StatusUpdate(d Driver, s msg.TaskStatus)
}

type SchedulerConfig struct {
	Entropy             [16]byte
	Framework           msg.FrameworkInfo
	Suppressed          []role.Name
	ExplicitAck         bool
	SubscribeBackoff    time.Duration
	SubscribeBackoffCap time.Duration
	MissedHeartbeats    int
	Revision            int
}

type SchedulerReady struct {
	Dials     []msg.Node
	Sends     []msg.Envelope
	Closes    []msg.Link
	Callbacks []Callback
	Done      bool
}

type SchedulerSession struct {
	peering
	_ [0]func()
}

func (*SchedulerSession) Check() error { panic(0) }

func (*SchedulerSession) Dump(line func(key string, value string)) { panic(0) }

func (*SchedulerSession) Status() msg.DriverStatus { panic(0) }

func (*SchedulerSession) Framework() msg.FrameworkInfo { panic(0) }

func (*SchedulerSession) Connected() bool { panic(0) }

func (*SchedulerSession) Step(now offer.Time, in msg.Input) error { panic(0) }

func (*SchedulerSession) NextDeadline() (offer.Time, bool) { panic(0) }

func (*SchedulerSession) Ready(rd *SchedulerReady) bool { panic(0) }

type StatusError struct{ Status msg.DriverStatus }

func (*StatusError) Error() string { panic(0) }

type peering struct{ _ struct{} }
