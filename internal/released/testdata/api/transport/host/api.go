package host

import context "context"
import fmt "fmt"
import offer "github.com/proffer-go/proffer/offer"
import agent "github.com/proffer-go/proffer/offer/agent"
import framework "github.com/proffer-go/proffer/offer/framework"
import master "github.com/proffer-go/proffer/offer/master"
import msg "github.com/proffer-go/proffer/offer/msg"
import registry "github.com/proffer-go/proffer/offer/registry"
import replay "github.com/proffer-go/proffer/offer/replay"
import resource "github.com/proffer-go/proffer/resource"
import transport "github.com/proffer-go/proffer/transport"
import io "io"
import time "time"

type Adopter = AdoptingLauncher

type AdoptingLauncher interface {
	Adopt(keep []msg.ContainerID, exited func(msg.ContainerID, Exit)) (running []msg.ContainerID)
	Launcher
}

func AfterStep(f func()) Option { panic(0) }

type AgentEvent struct{ Event agent.Event }

func (AgentEvent) isEvent() { panic(0) }

func (AgentEvent) String() string { panic(0) }

type AgentNode struct {
	*node
	_ [0]func()
}

func (*AgentNode) Run(ctx context.Context) error { panic(0) }

func (*AgentNode) Stop() { panic(0) }

func (*AgentNode) CloseAfter(endTasks func()) { panic(0) }

func (*AgentNode) SetRevocable(r resource.Resources) error { panic(0) }

func (*AgentNode) Machine() *agent.Machine { panic(0) }

func (*AgentNode) Do(ctx context.Context, f func(*agent.Machine)) error { panic(0) }

func As(self msg.Node) Option { panic(0) }

func ByHand(spawn func(*ExecutorNode), draw func() [16]byte) Option { panic(0) }

type Callback struct{ Call framework.Callback }

func (Callback) isEvent() { panic(0) }

func (Callback) String() string { panic(0) }

const DefaultInbound = 10000

const DefaultMaster msg.Node = "master"

const DefaultStreamQueue = 1000

type Delivered struct {
	From msg.Node
	Link msg.Link
	Body msg.Message
}

func (Delivered) isEvent() { panic(0) }

func (Delivered) String() string { panic(0) }

type Directories struct{}

func (Directories) Do(v agent.Volume) error { panic(0) }

func (Directories) Sandbox(dir string) error { panic(0) }

func Entropy(e [16]byte) Option { panic(0) }

var ErrAborted error

var ErrEnded error

var ErrNoExecutor error

var ErrSlowReader error

var ErrStreamClosed error

var ErrStreamReplaced error

var ErrStuck error

var ErrVolume error

type Event interface {
	isEvent()
	fmt.Stringer
}

type EventStream struct {
	master.EventsResult
	_ [0]func()
}

func (*EventStream) Next(ctx context.Context) (StreamItem, error) { panic(0) }

func (*EventStream) Poll() (StreamItem, bool, error) { panic(0) }

func (*EventStream) Close() { panic(0) }

type ExecutorCallback struct{ Call framework.ExecutorCallback }

func (ExecutorCallback) isEvent() { panic(0) }

func (ExecutorCallback) String() string { panic(0) }

type ExecutorNode struct {
	*node
	_ [0]func()
}

func (*ExecutorNode) Run(ctx context.Context) error { panic(0) }

func (*ExecutorNode) Driver() framework.ExecutorDriver { panic(0) }

func (*ExecutorNode) Session() *framework.ExecutorSession { panic(0) }

type Executors map[string]func(StartInfo) framework.Executor

type Exit struct {
	Status     int
	Reason     msg.Reason
	Message    string
	Limitation *resource.Quantities
}

type Fetcher interface {
	Fetch(ctx context.Context, s agent.Start) error
	Launcher
}

type FunctionLauncher struct{ _ [0]func() }

func (*FunctionLauncher) Start(s agent.Start, exited func(Exit)) error { panic(0) }

func (*FunctionLauncher) Adopt(keep []msg.ContainerID, exited func(msg.ContainerID, Exit)) (running []msg.ContainerID) {
	panic(0)
}

func (*FunctionLauncher) Stop(c msg.ContainerID) { panic(0) }

func (*FunctionLauncher) Close() error { panic(0) }

func Inbound(messages int) Option { panic(0) }

type Launcher interface {
	Close() error
	Start(s agent.Start, exited func(Exit)) error
	Stop(c msg.ContainerID)
}

func Leader(master msg.Node) Option { panic(0) }

type LinkDown struct {
	Peer  msg.Node
	Link  msg.Link
	Cause string
}

func (LinkDown) isEvent() { panic(0) }

func (LinkDown) String() string { panic(0) }

type LinkUp struct {
	Peer      msg.Node
	Link      msg.Link
	Principal string
}

func (LinkUp) isEvent() { panic(0) }

func (LinkUp) String() string { panic(0) }

type Local = FunctionLauncher

type Lost struct {
	To   msg.Node
	Link msg.Link
	Body msg.Message
	Err  error
}

func (Lost) isEvent() { panic(0) }

func (Lost) String() string { panic(0) }

type MasterEvent struct{ Event master.Event }

func (MasterEvent) isEvent() { panic(0) }

func (MasterEvent) String() string { panic(0) }

type MasterNode struct {
	*node
	_ [0]func()
}

func (*MasterNode) Hand(e msg.Envelope, answered func(error)) { panic(0) }

func (*MasterNode) Leading() bool { panic(0) }

func (*MasterNode) Run(ctx context.Context) error { panic(0) }

func (*MasterNode) Machine() *master.Machine { panic(0) }

func (*MasterNode) Do(ctx context.Context, f func(*master.Machine)) error { panic(0) }

func (*MasterNode) Operate(ctx context.Context, principal string, call msg.OperatorCall) error {
	panic(0)
}

func (*MasterNode) Ask(ctx context.Context, principal string, call msg.OperatorCall) (master.Result, error) {
	panic(0)
}

func (*MasterNode) Submit(principal string, call msg.OperatorCall, answered func(error)) { panic(0) }

func (*MasterNode) SubmitAsk(principal string, call msg.OperatorCall, answered func(master.Answer)) {
	panic(0)
}

func (*MasterNode) Subscribe(ctx context.Context, principal string, queue int) (*EventStream, error) {
	panic(0)
}

func (*MasterNode) Follow(ctx context.Context, principal string, queue int, first func(master.EventsResult) error, next func(master.Event) error) error {
	panic(0)
}

func (*MasterNode) SubmitSubscribe(principal string, queue int, opened func(*EventStream, error)) {
	panic(0)
}

func NewFunctionLauncher(tr transport.Transport, ex Executors, opts ...Option) *FunctionLauncher {
	panic(0)
}

func NewLocal(tr transport.Transport, ex Executors, opts ...Option) *Local { panic(0) }

type NoVolumes struct{}

func (NoVolumes) Do(agent.Volume) error { panic(0) }

func (NoVolumes) Sandbox(string) error { panic(0) }

type Observation struct {
	Time offer.Time
	Node msg.Node
	What Event
}

func (Observation) String() string { panic(0) }

func Observe(f Observer) Option { panic(0) }

func ObserveWhile(listens func() bool, f Observer) Option { panic(0) }

type Observer func(Observation)

func OpenAgent(ctx context.Context, tr transport.Transport, cfg agent.Config, executors Executors, opts ...Option) (*AgentNode, error) {
	panic(0)
}

func OpenExecutor(ctx context.Context, tr transport.Transport, cfg framework.ExecutorConfig, e framework.Executor, opts ...Option) (*ExecutorNode, error) {
	panic(0)
}

func OpenMaster(ctx context.Context, tr transport.Transport, cfg master.Config, opts ...Option) (*MasterNode, error) {
	panic(0)
}

func OpenScheduler(ctx context.Context, tr transport.Transport, cfg framework.SchedulerConfig, s framework.Scheduler, opts ...Option) (*SchedulerNode, error) {
	panic(0)
}

type Option func(*options)

func Recording(open func(h *replay.Header) (io.WriteCloser, error)) Option { panic(0) }

type Refused struct {
	Input msg.Input
	Err   error
}

func (Refused) isEvent() { panic(0) }

func (Refused) String() string { panic(0) }

type Resizer interface {
	Resize(c msg.ContainerID, a agent.Allowance)
	Launcher
}

func RunAgent(ctx context.Context, tr transport.Transport, cfg agent.Config, executors Executors, opts ...Option) error {
	panic(0)
}

func RunExecutor(ctx context.Context, tr transport.Transport, cfg framework.ExecutorConfig, e framework.Executor, opts ...Option) error {
	panic(0)
}

func RunMaster(ctx context.Context, tr transport.Transport, cfg master.Config, opts ...Option) error {
	panic(0)
}

func RunScheduler(ctx context.Context, tr transport.Transport, info msg.FrameworkInfo, s framework.Scheduler, opts ...Option) error {
	panic(0)
}

type SchedulerNode struct {
	*node
	_ [0]func()
}

func (*SchedulerNode) Run(ctx context.Context) error { panic(0) }

func (*SchedulerNode) Driver() framework.Driver { panic(0) }

func (*SchedulerNode) Session() *framework.SchedulerSession { panic(0) }

func (*SchedulerNode) Do(ctx context.Context, f func(*framework.SchedulerSession)) error { panic(0) }

type Sent struct {
	To   msg.Node
	Link msg.Link
	Body msg.Message
}

func (Sent) isEvent() { panic(0) }

func (Sent) String() string { panic(0) }

type StartInfo struct {
	Container msg.ContainerID
	Framework msg.FrameworkInfo
	Executor  msg.ExecutorInfo
	Agent     msg.Node
	Directory string
}

type StoreFault struct {
	Lost  bool
	Err   error
	Delay time.Duration
	Late  bool
}

type StreamItem struct {
	Number uint64
	Event  master.Event
}

func TapesIn(dir string) func(h *replay.Header) (io.WriteCloser, error) { panic(0) }

type Told = StreamItem

type Unrecorded struct{ Err error }

func (Unrecorded) isEvent() { panic(0) }

func (Unrecorded) String() string { panic(0) }

type Volumes interface {
	Do(v agent.Volume) error
	Sandbox(dir string) error
}

type What = Event

func WithCheckpoint(s agent.Store) Option { panic(0) }

func WithContender(c transport.Contender) Option { panic(0) }

func WithDetector(d transport.Detector) Option { panic(0) }

func WithLauncher(l Launcher) Option { panic(0) }

func WithRecordFaults(f func(save int) StoreFault) Option { panic(0) }

func WithSandboxAge(d time.Duration) Option { panic(0) }

func WithStore(s registry.Store) Option { panic(0) }

func WithStoreFaults(f func(commit int) StoreFault) Option { panic(0) }

func WithVolumes(v Volumes) Option { panic(0) }

func Woken(f func(self msg.Node)) Option { panic(0) }

type node struct{ _ [0]func() }

func (*node) Ended() (bool, error) { panic(0) }

func (*node) Close() error { panic(0) }

func (*node) Node() msg.Node { panic(0) }

func (*node) Poll(now offer.Time) bool { panic(0) }

func (*node) NextDeadline() (offer.Time, bool) { panic(0) }

func (*node) SetLeader(master msg.Node) { panic(0) }

func (*node) Recorded() error { panic(0) }

type options struct{ _ [0]func() }
