package msg

import offer "github.com/proffer-go/proffer/offer"
import reservation "github.com/proffer-go/proffer/reservation"
import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"
import quota "github.com/proffer-go/proffer/role/quota"
import time "time"

type AbortDriver struct{}

func (AbortDriver) isInput() { panic(0) }

type Accept struct {
	Offers     []OfferID
	Operations []Operation
	Filters    Filters
}

func (Accept) isMessage() { panic(0) }

type AcceptInverse struct {
	Offers  []OfferID
	Filters Filters
}

func (AcceptInverse) isMessage() { panic(0) }

type AckOperation struct {
	UUID   UUID
	Status UUID
}

func (AckOperation) isMessage() { panic(0) }

type Acknowledge struct {
	Agent offer.AgentID
	Task  TaskID
	UUID  UUID
}

func (Acknowledge) isMessage() { panic(0) }

type AcknowledgeOperation struct {
	Agent     offer.AgentID
	Operation OperationID
	UUID      UUID
}

func (AcknowledgeOperation) isMessage() { panic(0) }

type Action interface{ isAction() }

type AgentCapabilities struct {
	ResourceProvider   bool
	OperationFeedback  bool
	TaskResourceLimits bool
}

func (AgentCapabilities) Feedback() bool { panic(0) }

type AgentInfo struct {
	ID         offer.AgentID
	Hostname   string
	IP         string
	Port       int
	TLS        bool
	Domain     Domain
	Resources  resource.Resources
	Attributes resource.Attributes
}

type AgentRegistered struct {
	Agent       offer.AgentID
	PingTimeout time.Duration
}

func (AgentRegistered) isMessage() { panic(0) }

type AgentReregistered struct {
	Agent       offer.AgentID
	PingTimeout time.Duration
	Reconcile   []RunningTask
	Operations  []OperationReport
}

func (AgentReregistered) isMessage() { panic(0) }

func (AgentReregistered) Parts() []AgentReregistered { panic(0) }

type ApplyOperation struct {
	UUID      UUID
	Framework offer.FrameworkID
	Op        reservation.Op
	ID        OperationID
}

func (ApplyOperation) isMessage() { panic(0) }

type Call struct{ Body Message }

func (Call) isInput() { panic(0) }

type Capabilities struct {
	PartitionAware        bool
	TaskKillingState      bool
	GPUResources          bool
	RevocableResources    bool
	SharedResources       bool
	ReservationRefinement bool
	RegionAware           bool
	MultiRole             bool
}

func (Capabilities) Offer() offer.Capability { panic(0) }

type Change struct{ Op reservation.Op }

func (Change) isAction() { panic(0) }

type ChangeAgent struct {
	Agent offer.AgentID
	Op    reservation.Op
	Wait  bool
}

func (ChangeAgent) isOperatorCall() { panic(0) }

const CheckCommand CheckKind = 1

const CheckHTTP CheckKind = 2

type CheckInfo struct {
	Command  *CommandInfo
	HTTP     *HTTPCheck
	TCP      *TCPCheck
	Delay    time.Duration
	Interval time.Duration
	Timeout  time.Duration
}

func (CheckInfo) WithDefaults() CheckInfo { panic(0) }

func (CheckInfo) Kind() CheckKind { panic(0) }

type CheckKind uint8

func (CheckKind) String() string { panic(0) }

type CheckStatus struct {
	Kind       CheckKind
	ExitCode   *int
	HTTPStatus *int
	Connected  *bool
}

func (*CheckStatus) Validate() error { panic(0) }

const CheckTCP CheckKind = 3

const CheckUnknown CheckKind = 0

type CloseAgent struct{ Now bool }

func (CloseAgent) isInput() { panic(0) }

type CodecBounds struct {
	Bytes   int
	Members int
}

const CodecVersion = 1

type CommandInfo struct {
	Value     string
	Shell     bool
	Arguments []string
	Env       []EnvVar
	User      string
	URIs      []URI
}

type Committed struct {
	Seq      uint64
	Revision uint64
	Err      error
}

func (Committed) isInput() { panic(0) }

type ContainerID string

func Create(volumes resource.Resources) Operation { panic(0) }

func CutLabels(labels []resource.Label, most int, bytes int) []resource.Label { panic(0) }

func CutText(text string, bound int) string { panic(0) }

type DeactivateAgent struct{ Agent offer.AgentID }

func (DeactivateAgent) isOperatorCall() { panic(0) }

type Decline struct {
	Offers  []OfferID
	Filters Filters
}

func (Decline) isMessage() { panic(0) }

type DeclineInverse struct {
	Offers  []OfferID
	Filters Filters
}

func (DeclineInverse) isMessage() { panic(0) }

func DefaultCodecBounds() CodecBounds { panic(0) }

func DefaultStatusBounds() StatusBounds { panic(0) }

type Deposed struct{ Cause string }

func (Deposed) isInput() { panic(0) }

func DeriveUUID(entropy [16]byte, purpose string, n uint64) UUID { panic(0) }

func DeriveWait(entropy [16]byte, purpose string, n uint64, limit time.Duration) time.Duration {
	panic(0)
}

func Destroy(volumes resource.Resources) Operation { panic(0) }

type Domain struct {
	Region string
	Zone   string
}

type Drain struct {
	MaxGrace time.Duration
	MarkGone bool
}

func (Drain) isMessage() { panic(0) }

type DrainAgent struct {
	Agent    offer.AgentID
	MaxGrace time.Duration
	MarkGone bool
}

func (DrainAgent) isOperatorCall() { panic(0) }

const DriverAborted DriverStatus = 3

const DriverNotStarted DriverStatus = 1

const DriverRunning DriverStatus = 2

type DriverStatus uint8

const DriverStopped DriverStatus = 4

type EndDrain struct{}

func (EndDrain) isMessage() { panic(0) }

type Entry struct {
	Key   string
	Value []byte
}

type EnvVar struct {
	Name   string
	Value  string
	Secret Opaque
}

type Envelope struct {
	Link Link
	Body Message
}

func (Envelope) isInput() { panic(0) }

var ErrCheckStatus error

const ErrFailedOver ErrorCode = "FAILED_OVER"

const ErrFrameworkRemoved ErrorCode = "FRAMEWORK_REMOVED"

var ErrID error

var ErrMessage error

var ErrMessageBound error

var ErrOpaque error

var ErrTooLarge error

var ErrType error

var ErrVersion error

type Error struct {
	Message string
	Code    ErrorCode "json:\",omitempty\" digest:\"-\""
}

func (Error) isMessage() { panic(0) }

type ErrorCode string

func (ErrorCode) Error() string { panic(0) }

const ExecutorCustom ExecutorType = 0

const ExecutorDefault ExecutorType = 1

type ExecutorID string

type ExecutorInfo struct {
	ID            ExecutorID
	Framework     offer.FrameworkID
	Type          ExecutorType
	Name          string
	Command       *CommandInfo
	Resources     resource.Resources
	Data          []byte
	ShutdownGrace time.Duration
	Labels        []resource.Label
	Container     Opaque
	Discovery     Opaque
}

type ExecutorMessage struct{ Data []byte }

func (ExecutorMessage) isMessage() { panic(0) }

type ExecutorRef struct {
	Framework offer.FrameworkID
	Agent     offer.AgentID
	Executor  ExecutorID
}

type ExecutorReport struct {
	Info ExecutorInfo
	Role role.Name
}

type ExecutorShutdown struct{}

func (ExecutorShutdown) isMessage() { panic(0) }

type ExecutorSubscribed struct {
	Executor  ExecutorInfo
	Framework FrameworkInfo
	Agent     AgentInfo
	Container ContainerID
}

func (ExecutorSubscribed) isMessage() { panic(0) }

type ExecutorType uint8

type ExecutorUpdate struct{ Status TaskStatus }

func (ExecutorUpdate) isMessage() { panic(0) }

type Exited struct {
	Container  ContainerID
	Status     int
	Reason     Reason
	Message    string
	Limitation *resource.Quantities
}

func (Exited) isInput() { panic(0) }

type ExitedExecutor struct {
	Framework offer.FrameworkID
	Executor  ExecutorID
	Status    int
}

func (ExitedExecutor) isMessage() { panic(0) }

type Failure struct {
	Agent    offer.AgentID
	Executor ExecutorID
	Status   int
}

func (Failure) isMessage() { panic(0) }

type FileData struct {
	Read   uint64
	Offset int64
	Size   int64
	Data   []byte
	Error  string
}

func (FileData) isMessage() { panic(0) }

type Filters struct {
	Refuse time.Duration
	None   bool
}

func (Filters) Offer() offer.Filter { panic(0) }

type FrameworkInfo struct {
	ID              offer.FrameworkID
	Name            string
	User            string
	Principal       string
	Roles           []role.Name
	Capabilities    Capabilities
	FailoverTimeout time.Duration
	Checkpoint      bool
	Hostname        string
	WebUIURL        string
	Labels          []resource.Label
	MinAllocatable  map[role.Name][]resource.Quantities
	Constraints     offer.Constraints
}

type FrameworkUpdated struct{ Framework FrameworkInfo }

func (FrameworkUpdated) isMessage() { panic(0) }

type FromExecutor struct {
	Executor ExecutorRef
	Data     []byte
}

func (FromExecutor) isMessage() { panic(0) }

type GetAgents struct{}

func (GetAgents) isOperatorCall() { panic(0) }

type GetExecutors struct{}

func (GetExecutors) isOperatorCall() { panic(0) }

type GetFlags struct{}

func (GetFlags) isOperatorCall() { panic(0) }

type GetFrameworks struct{}

func (GetFrameworks) isOperatorCall() { panic(0) }

type GetHealth struct{}

func (GetHealth) isOperatorCall() { panic(0) }

type GetMaintenanceSchedule struct{}

func (GetMaintenanceSchedule) isOperatorCall() { panic(0) }

type GetMaintenanceStatus struct{}

func (GetMaintenanceStatus) isOperatorCall() { panic(0) }

type GetMaster struct{}

func (GetMaster) isOperatorCall() { panic(0) }

type GetMetrics struct{}

func (GetMetrics) isOperatorCall() { panic(0) }

type GetOperations struct{}

func (GetOperations) isOperatorCall() { panic(0) }

type GetQuota struct{}

func (GetQuota) isOperatorCall() { panic(0) }

type GetRoles struct{}

func (GetRoles) isOperatorCall() { panic(0) }

type GetState struct{ Only *TaskFilter }

func (GetState) isOperatorCall() { panic(0) }

type GetTasks struct{}

func (GetTasks) isOperatorCall() { panic(0) }

type GetVersion struct{}

func (GetVersion) isOperatorCall() { panic(0) }

type GetWaiting struct {
	Framework offer.FrameworkID
	Unit      *resource.Quantities
}

func (GetWaiting) isOperatorCall() { panic(0) }

type GetWeights struct{}

func (GetWeights) isOperatorCall() { panic(0) }

type HTTPCheck struct {
	Port     int
	Path     string
	Scheme   string
	Statuses []int
}

type HealthCheckInfo struct {
	CheckInfo
	Failures int
	Grace    time.Duration
}

func (HealthCheckInfo) WithDefaults() HealthCheckInfo { panic(0) }

type Heartbeat struct{}

func (Heartbeat) isMessage() { panic(0) }

func HoldsVolume(r resource.Resources, owner role.Name, id string) bool { panic(0) }

type Input interface{ isInput() }

type InverseOffer struct {
	ID        OfferID
	Framework offer.FrameworkID
	Agent     offer.AgentID
	Hostname  string
	IP        string
	Port      int
	TLS       bool
	Window    offer.Window
}

type InverseOffers struct{ Offers []InverseOffer }

func (InverseOffers) isMessage() { panic(0) }

type Kept interface{ isKept() }

type KeptAgent struct {
	Info AgentInfo
	Node Node
	Boot string
}

func (KeptAgent) isKept() { panic(0) }

type KeptDrain struct{ Drain Drain }

func (KeptDrain) isKept() { panic(0) }

type KeptExecutor struct {
	Info      ExecutorInfo
	Role      role.Name
	Container ContainerID
	Command   bool
	Used      bool
	Devices   []string
}

func (KeptExecutor) isKept() { panic(0) }

type KeptFramework struct{ Info FrameworkInfo }

func (KeptFramework) isKept() { panic(0) }

type KeptOperation struct{ Report OperationReport }

func (KeptOperation) isKept() { panic(0) }

type KeptTask struct {
	Framework offer.FrameworkID
	Role      role.Name
	Executor  ExecutorID
	Container ContainerID
	Info      TaskInfo
	Devices   []string
}

func (KeptTask) isKept() { panic(0) }

type KeptTotal struct {
	Saved resource.Resources
	Last  *KeptOperation
}

func (KeptTotal) isKept() { panic(0) }

type KeptUpdate struct {
	Framework offer.FrameworkID
	N         uint64
	Status    TaskStatus
	Acked     bool
}

func (KeptUpdate) isKept() { panic(0) }

type Kill struct {
	Task   TaskID
	Agent  offer.AgentID
	Policy KillPolicy
}

func (Kill) isMessage() { panic(0) }

type KillOnExecutor struct {
	Task   TaskID
	Policy KillPolicy
}

func (KillOnExecutor) isMessage() { panic(0) }

type KillPolicy struct{ Grace time.Duration }

type KillTask struct {
	Framework offer.FrameworkID
	Task      TaskID
	Policy    KillPolicy
}

func (KillTask) isMessage() { panic(0) }

func Launch(tasks ...TaskInfo) Operation { panic(0) }

type LaunchGroup struct {
	Executor ExecutorInfo
	Tasks    []TaskInfo
}

func (LaunchGroup) isAction() { panic(0) }

type LaunchOnExecutor struct {
	Tasks []TaskInfo
	Group bool
}

func (LaunchOnExecutor) isMessage() { panic(0) }

type LaunchTasks struct{ Tasks []TaskInfo }

func (LaunchTasks) isAction() { panic(0) }

type Leader struct{ Master Node }

func (Leader) isInput() { panic(0) }

type Link uint64

type LinkDown struct {
	Link  Link
	Peer  Node
	Cause string
}

func (LinkDown) isInput() { panic(0) }

type LinkUp struct {
	Link      Link
	Peer      Node
	Principal string
}

func (LinkUp) isInput() { panic(0) }

type Loaded struct {
	Revision uint64
	Entries  []Entry
	Err      error
}

func (Loaded) isInput() { panic(0) }

type MachineID struct {
	Hostname string
	IP       string
}

func (MachineID) String() string { panic(0) }

type MaintenanceWindow struct {
	Machines []MachineID
	Window   offer.Window
}

type MarkAgentGone struct{ Agent offer.AgentID }

func (MarkAgentGone) isOperatorCall() { panic(0) }

func Marshal(m Message, bounds ...CodecBounds) ([]byte, error) { panic(0) }

func MarshalInput(in Input, bounds ...CodecBounds) ([]byte, error) { panic(0) }

func MarshalKept(k Kept, bounds ...CodecBounds) ([]byte, error) { panic(0) }

type MasterID string

type MasterInfo struct {
	ID      MasterID
	Node    Node
	Version string
}

type Message interface{ isMessage() }

type NetworkInfo struct {
	Name string
	IPs  []string
}

func NewOpaque(text []byte) (Opaque, error) { panic(0) }

type Node string

type Offer struct {
	ID         OfferID
	Framework  offer.FrameworkID
	Role       role.Name
	Agent      offer.AgentID
	Hostname   string
	IP         string
	Port       int
	TLS        bool
	Domain     Domain
	Resources  resource.Resources
	Attributes resource.Attributes
	Executors  []ExecutorID
	Window     offer.Window
	KeepsRoom  bool
}

type OfferID string

type Offers struct{ Offers []Offer }

func (Offers) isMessage() { panic(0) }

type Opaque string

func (Opaque) Validate() error { panic(0) }

type Operate struct {
	Seq       uint64
	Principal string
	Call      OperatorCall
	Draft     bool
}

func (Operate) isInput() { panic(0) }

type Operation struct {
	ID OperationID
	Do Action
}

func (Operation) Tasks() []TaskInfo { panic(0) }

const OperationDropped OperationState = 5

const OperationError OperationState = 4

const OperationFailed OperationState = 3

const OperationFinished OperationState = 2

const OperationGoneByOperator OperationState = 7

type OperationID string

const OperationPending OperationState = 1

const OperationRecovering OperationState = 8

type OperationRef struct {
	Operation OperationID
	Agent     offer.AgentID
}

type OperationReport struct {
	UUID      UUID
	Framework offer.FrameworkID
	Op        reservation.Op
	Status    OperationStatus
}

type OperationState uint8

func (OperationState) String() string { panic(0) }

func (OperationState) Terminal() bool { panic(0) }

type OperationStatus struct {
	Operation OperationID
	State     OperationState
	Message   string
	Agent     offer.AgentID
	UUID      UUID
}

const OperationUnknown OperationState = 9

const OperationUnreachable OperationState = 6

const OperationUnsupported OperationState = 0

type OperationUpdate struct {
	UUID   UUID
	Error  string
	Status OperationStatus
}

func (OperationUpdate) isMessage() { panic(0) }

type OperatorCall interface{ isOperatorCall() }

type Ping struct{ Connected bool }

func (Ping) isMessage() { panic(0) }

type Pong struct{}

func (Pong) isMessage() { panic(0) }

type ReactivateAgent struct{ Agent offer.AgentID }

func (ReactivateAgent) isOperatorCall() { panic(0) }

type ReadFile struct {
	Read   uint64
	Path   string
	Offset int64
	Length int64
}

func (ReadFile) isMessage() { panic(0) }

type Reason string

func (Reason) Container() (s TaskState, ok bool) { panic(0) }

const ReasonAgentDisconnected Reason = "AGENT_DISCONNECTED"

const ReasonAgentDraining Reason = "AGENT_DRAINING"

const ReasonAgentRemoved Reason = "AGENT_REMOVED"

const ReasonAgentRemovedByOperator Reason = "AGENT_REMOVED_BY_OPERATOR"

const ReasonAgentReregistered Reason = "AGENT_REREGISTERED"

const ReasonAgentRestarted Reason = "AGENT_RESTARTED"

const ReasonContainerLaunchFailed Reason = "CONTAINER_LAUNCH_FAILED"

const ReasonContainerLimitation Reason = "CONTAINER_LIMITATION"

const ReasonContainerLimitationDisk Reason = "CONTAINER_LIMITATION_DISK"

const ReasonContainerLimitationMemory Reason = "CONTAINER_LIMITATION_MEMORY"

const ReasonContainerPreempted Reason = "CONTAINER_PREEMPTED"

const ReasonContainerUpdateFailed Reason = "CONTAINER_UPDATE_FAILED"

const ReasonExecutorRegistrationTimeout Reason = "EXECUTOR_REGISTRATION_TIMEOUT"

const ReasonExecutorReregistrationTimeout Reason = "EXECUTOR_REREGISTRATION_TIMEOUT"

const ReasonExecutorTerminated Reason = "EXECUTOR_TERMINATED"

const ReasonFrameworkRemoved Reason = "FRAMEWORK_REMOVED"

const ReasonGCError Reason = "GC_ERROR"

const ReasonInvalidOffers Reason = "INVALID_OFFERS"

const ReasonMasterDisconnected Reason = "MASTER_DISCONNECTED"

const ReasonMaxCompletionTimeReached Reason = "MAX_COMPLETION_TIME_REACHED"

const ReasonReconciliation Reason = "RECONCILIATION"

const ReasonResourcesUnknown Reason = "RESOURCES_UNKNOWN"

const ReasonTaskCheckStatusUpdated Reason = "TASK_CHECK_STATUS_UPDATED"

const ReasonTaskGroupInvalid Reason = "TASK_GROUP_INVALID"

const ReasonTaskGroupUnauthorized Reason = "TASK_GROUP_UNAUTHORIZED"

const ReasonTaskHealthCheckStatusUpdated Reason = "TASK_HEALTH_CHECK_STATUS_UPDATED"

const ReasonTaskInvalid Reason = "TASK_INVALID"

const ReasonTaskKilledDuringLaunch Reason = "TASK_KILLED_DURING_LAUNCH"

const ReasonTaskUnauthorized Reason = "TASK_UNAUTHORIZED"

type Reconcile struct{ Tasks []TaskRef }

func (Reconcile) isMessage() { panic(0) }

type ReconcileOperations struct{ Operations []OperationRef }

func (ReconcileOperations) isMessage() { panic(0) }

type Recorded struct {
	Seq uint64
	Err error
}

func (Recorded) isInput() { panic(0) }

type RegisterAgent struct {
	Info         AgentInfo
	Total        resource.Resources
	Capabilities AgentCapabilities
}

func (RegisterAgent) isMessage() { panic(0) }

type ReregisterAgent struct {
	Info         AgentInfo
	Total        resource.Resources
	Frameworks   []FrameworkInfo
	Executors    []ExecutorReport
	Tasks        []TaskReport
	Operations   []OperationReport
	Capabilities AgentCapabilities
	More         bool
}

func (ReregisterAgent) isMessage() { panic(0) }

func (ReregisterAgent) Parts() []ReregisterAgent { panic(0) }

type Rescind struct{ Offer OfferID }

func (Rescind) isMessage() { panic(0) }

type RescindInverse struct{ Offer OfferID }

func (RescindInverse) isMessage() { panic(0) }

func Reserve(r resource.Resources) Operation { panic(0) }

type Restored struct {
	Entries []Entry
	Err     error
}

func (Restored) isInput() { panic(0) }

type Revive struct{ Roles []role.Name }

func (Revive) isMessage() { panic(0) }

type RunTasks struct {
	Framework      FrameworkInfo
	Role           role.Name
	Executor       ExecutorInfo
	Tasks          []TaskInfo
	Group          bool
	LaunchExecutor bool
}

func (RunTasks) isMessage() { panic(0) }

type RunningTask struct {
	Framework    offer.FrameworkID
	Task         TaskID
	Executor     ExecutorID
	Capabilities Capabilities
}

type SetHint struct {
	Role role.Name
	Hint *offer.Hint
}

func (SetHint) isMessage() { panic(0) }

type SetRevocable struct{ Resources resource.Resources }

func (SetRevocable) isInput() { panic(0) }

type ShutdownAgent struct{ Message string }

func (ShutdownAgent) isMessage() { panic(0) }

type ShutdownExecutor struct{ Executor ExecutorRef }

func (ShutdownExecutor) isMessage() { panic(0) }

type ShutdownFramework struct{ Framework offer.FrameworkID }

func (ShutdownFramework) isMessage() { panic(0) }

type Source uint8

func (Source) String() string { panic(0) }

const SourceAgent Source = 1

const SourceExecutor Source = 2

const SourceMaster Source = 0

type StartFailed struct {
	Container ContainerID
	Err       string
}

func (StartFailed) isInput() { panic(0) }

type StartMaintenance struct{ Machines []MachineID }

func (StartMaintenance) isOperatorCall() { panic(0) }

type Started struct{ Container ContainerID }

func (Started) isInput() { panic(0) }

type StatusAck struct {
	Framework offer.FrameworkID
	Task      TaskID
	UUID      UUID
}

func (StatusAck) isMessage() { panic(0) }

type StatusBounds struct {
	Text       int
	Labels     int
	LabelBytes int
	Data       int
}

func (StatusBounds) Check(s TaskStatus) error { panic(0) }

func (StatusBounds) Cut(s TaskStatus) TaskStatus { panic(0) }

type StatusUpdate struct {
	Framework offer.FrameworkID
	Status    TaskStatus
	Latest    TaskState
}

func (StatusUpdate) isMessage() { panic(0) }

type StopAgent struct{}

func (StopAgent) isInput() { panic(0) }

type StopDriver struct{ Failover bool }

func (StopDriver) isInput() { panic(0) }

type StopExecutor struct {
	Framework offer.FrameworkID
	Executor  ExecutorID
}

func (StopExecutor) isMessage() { panic(0) }

type StopMaintenance struct{ Machines []MachineID }

func (StopMaintenance) isOperatorCall() { panic(0) }

type Subscribe struct {
	Framework  FrameworkInfo
	Suppressed []role.Name
}

func (Subscribe) isMessage() { panic(0) }

type SubscribeEvents struct{}

func (SubscribeEvents) isOperatorCall() { panic(0) }

type SubscribeExecutor struct {
	Framework offer.FrameworkID
	Executor  ExecutorID
	Container ContainerID
	Tasks     []TaskInfo
	Updates   []TaskStatus
}

func (SubscribeExecutor) isMessage() { panic(0) }

func (SubscribeExecutor) Parts() []Message { panic(0) }

type Subscribed struct {
	Framework         offer.FrameworkID
	HeartbeatInterval time.Duration
	Master            MasterInfo
}

func (Subscribed) isMessage() { panic(0) }

func Sum(a time.Duration, b time.Duration) time.Duration { panic(0) }

type Suppress struct{ Roles []role.Name }

func (Suppress) isMessage() { panic(0) }

type TCPCheck struct{ Port int }

const TaskDropped TaskState = 9

const TaskError TaskState = 7

const TaskFailed TaskState = 3

type TaskFilter struct {
	Framework offer.FrameworkID
	Agent     offer.AgentID
	Role      role.Name
	User      string
	Name      string
	Current   bool
}

const TaskFinished TaskState = 2

const TaskGone TaskState = 11

const TaskGoneByOperator TaskState = 12

type TaskHistory struct {
	Checkpoint bool
	Heard      bool
}

type TaskID string

type TaskInfo struct {
	ID            TaskID
	Name          string
	Agent         offer.AgentID
	Resources     resource.Resources
	Limits        resource.Limits
	Unlimited     []string
	Executor      *ExecutorInfo
	Command       *CommandInfo
	Kill          KillPolicy
	MaxCompletion time.Duration
	Check         *CheckInfo
	HealthCheck   *HealthCheckInfo
	Data          []byte
	Labels        []resource.Label
	Container     Opaque
	Discovery     Opaque
}

const TaskKilled TaskState = 4

const TaskKilling TaskState = 8

const TaskLost TaskState = 5

type TaskRef struct {
	Task  TaskID
	Agent offer.AgentID
}

type TaskReport struct {
	Framework offer.FrameworkID
	Role      role.Name
	Info      TaskInfo
	Executor  ExecutorID
	State     TaskState
	Forwarded TaskStatus
}

func (TaskReport) Brief() TaskReport { panic(0) }

const TaskRunning TaskState = 1

const TaskStaging TaskState = 6

const TaskStarting TaskState = 0

type TaskState uint8

func (TaskState) String() string { panic(0) }

func (TaskState) Terminal() bool { panic(0) }

func (TaskState) FromExecutor() bool { panic(0) }

func (TaskState) For(c Capabilities) TaskState { panic(0) }

type TaskStatus struct {
	Task            TaskID
	State           TaskState
	Source          Source
	Reason          Reason
	Message         string
	Data            []byte
	Agent           offer.AgentID
	Executor        ExecutorID
	Container       ContainerID
	UUID            UUID
	Time            offer.Time
	Healthy         *bool
	Check           *CheckStatus
	Labels          []resource.Label
	UnreachableTime offer.Time
	Networks        []NetworkInfo
	Limitation      resource.Quantities
}

func (TaskStatus) NeverStarted(h TaskHistory) bool { panic(0) }

const TaskUnknown TaskState = 13

const TaskUnreachable TaskState = 10

type Teardown struct{}

func (Teardown) isMessage() { panic(0) }

type TeardownFramework struct{ Framework offer.FrameworkID }

func (TeardownFramework) isOperatorCall() { panic(0) }

type Tick struct{ Paused time.Duration }

func (Tick) isInput() { panic(0) }

func Times(d time.Duration, n int) time.Duration { panic(0) }

type ToExecutor struct {
	Executor ExecutorRef
	Data     []byte
}

func (ToExecutor) isMessage() { panic(0) }

type URI struct {
	Value      string
	Executable bool
	Extract    bool
	Cache      bool
	OutputFile string
}

type UUID [16]byte

func (UUID) IsZero() bool { panic(0) }

func (UUID) String() string { panic(0) }

func Unmarshal(b []byte, bounds ...CodecBounds) (Message, error) { panic(0) }

func UnmarshalInput(b []byte, bounds ...CodecBounds) (Input, error) { panic(0) }

func UnmarshalKept(b []byte, bounds ...CodecBounds) (Kept, error) { panic(0) }

type UnregisterAgent struct{ Agent offer.AgentID }

func (UnregisterAgent) isMessage() { panic(0) }

func Unreserve(r resource.Resources) Operation { panic(0) }

const UnstartedLabel = "proffer/unstarted"

type UnsubscribeEvents struct{ Stream uint64 }

func (UnsubscribeEvents) isOperatorCall() { panic(0) }

type Unsupported struct{ Name string }

func (Unsupported) isAction() { panic(0) }

type Update struct{ Status TaskStatus }

func (Update) isMessage() { panic(0) }

type UpdateAcked struct {
	Task TaskID
	UUID UUID
}

func (UpdateAcked) isMessage() { panic(0) }

type UpdateAgent struct{ Total resource.Resources }

func (UpdateAgent) isMessage() { panic(0) }

type UpdateFramework struct {
	Framework  FrameworkInfo
	Suppressed []role.Name
}

func (UpdateFramework) isMessage() { panic(0) }

type UpdateMaintenance struct{ Windows []MaintenanceWindow }

func (UpdateMaintenance) isOperatorCall() { panic(0) }

type UpdateOperation struct{ Status OperationStatus }

func (UpdateOperation) isMessage() { panic(0) }

type UpdateQuota struct {
	Configs []quota.Config
	Force   bool
	Present *bool
}

func (UpdateQuota) isOperatorCall() { panic(0) }

type UpdateWeights struct{ Weights []role.Weight }

func (UpdateWeights) isOperatorCall() { panic(0) }

func ValidateID(what string, id string) error { panic(0) }

type VolumeDone struct {
	Seq uint64
	Err string
}

func (VolumeDone) isInput() { panic(0) }
