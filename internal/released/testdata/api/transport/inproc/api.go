package inproc

import context "context"
import offer "github.com/proffer-go/proffer/offer"
import agent "github.com/proffer-go/proffer/offer/agent"
import framework "github.com/proffer-go/proffer/offer/framework"
import master "github.com/proffer-go/proffer/offer/master"
import msg "github.com/proffer-go/proffer/offer/msg"
import registry "github.com/proffer-go/proffer/offer/registry"
import replay "github.com/proffer-go/proffer/offer/replay"
import transport "github.com/proffer-go/proffer/transport"
import host "github.com/proffer-go/proffer/transport/host"
import io "io"
import time "time"

const Begin offer.Time = 1000000000

const Blind Kind = "blind"

const Break Kind = "break"

const Clock Kind = "clock"

type Cluster struct{ _ [0]func() }

func (*Cluster) AddAgent(name msg.Node, info msg.AgentInfo, executors host.Executors, adjust ...func(*agent.Config)) *host.AgentNode {
	panic(0)
}

func (*Cluster) AddAgentOn(store agent.Store, name msg.Node, info msg.AgentInfo, executors host.Executors, adjust ...func(*agent.Config)) *host.AgentNode {
	panic(0)
}

func (*Cluster) RestartAgent(name msg.Node, adjust ...func(*agent.Config)) *host.AgentNode { panic(0) }

func (*Cluster) FailRecords(f func(agent msg.Node, save int) host.StoreFault) { panic(0) }

func (*Cluster) Checkpoint(name msg.Node) agent.Store { panic(0) }

func (*Cluster) SetClock(name msg.Node, d time.Duration) { panic(0) }

func (*Cluster) AddMaster(cfg master.Config) *host.MasterNode { panic(0) }

func (*Cluster) SetStore(s registry.Store) { panic(0) }

func (*Cluster) Store() registry.Store { panic(0) }

func (*Cluster) FailCommits(f func(commit int) host.StoreFault) { panic(0) }

func (*Cluster) AddScheduler(info msg.FrameworkInfo, s framework.Scheduler, adjust ...func(*framework.SchedulerConfig)) framework.Driver {
	panic(0)
}

func (*Cluster) AddSchedulerAs(name msg.Node, info msg.FrameworkInfo, s framework.Scheduler, adjust ...func(*framework.SchedulerConfig)) framework.Driver {
	panic(0)
}

func (*Cluster) HoldElections() *Election { panic(0) }

func (*Cluster) Settle() { panic(0) }

func (*Cluster) After(d time.Duration, f func()) { panic(0) }

func (*Cluster) Advance(d time.Duration) { panic(0) }

func (*Cluster) NextDeadline() (offer.Time, bool) { panic(0) }

func (*Cluster) Now() offer.Time { panic(0) }

func (*Cluster) Network() *Network { panic(0) }

func (*Cluster) Master() *master.Machine { panic(0) }

func (*Cluster) Agent(name msg.Node) *agent.Machine { panic(0) }

func (*Cluster) Nodes() []msg.Node { panic(0) }

func (*Cluster) Operate(call msg.OperatorCall) error { panic(0) }

func (*Cluster) Ask(call msg.OperatorCall) (master.Result, error) { panic(0) }

func (*Cluster) Submit(call msg.OperatorCall, answered func(error)) { panic(0) }

func (*Cluster) Kill(name msg.Node) { panic(0) }

func (*Cluster) StopAgent(name msg.Node) { panic(0) }

func (*Cluster) Record(open func(h *replay.Header) (io.WriteCloser, error)) { panic(0) }

func (*Cluster) Observe(f host.Observer) { panic(0) }

func (*Cluster) AfterStep(f func()) { panic(0) }

func (*Cluster) WhenEnded(f func(node msg.Node)) { panic(0) }

func (*Cluster) Fail(err error) { panic(0) }

func (*Cluster) Err() error { panic(0) }

func (*Cluster) Check() error { panic(0) }

func (*Cluster) CheckStepped() error { panic(0) }

func (*Cluster) Close() { panic(0) }

func (*Cluster) Play(s Schedule, restart func(f Fault), told func(f Fault, begins bool)) *Player {
	panic(0)
}

const CommitLate Kind = "commit-late"

const CommitLost Kind = "commit-lost"

const CommitRefused Kind = "commit-refused"

const CommitSlow Kind = "commit-slow"

const CommitUnsure Kind = "commit-unsure"

type Config struct {
	Seed       uint64
	Latency    time.Duration
	Jitter     time.Duration
	Queue      int
	Principals map[msg.Node]string
}

const Cut Kind = "cut"

const DefaultQueue = 10000

const Depose Kind = "depose"

const Destroy Kind = "destroy"

type Election struct{ _ [0]func() }

func (*Election) Contend(ctx context.Context, self msg.Node, c transport.Candidate) (withdraw func(), err error) {
	panic(0)
}

func (*Election) Detect(ctx context.Context, self msg.Node, found func(leader msg.Node)) (stop func(), err error) {
	panic(0)
}

func (*Election) Leader() msg.Node { panic(0) }

func (*Election) Depose() bool { panic(0) }

func (*Election) DeposeUnnoticed() bool { panic(0) }

func (*Election) Notice() { panic(0) }

func (*Election) Blind(self msg.Node) bool { panic(0) }

func (*Election) See(self msg.Node) bool { panic(0) }

var ErrCut error

var ErrFaulty error

var ErrGone error

var ErrHung error

var ErrNoAgent error

var ErrNoMaster error

var ErrNoPeer error

var ErrSchedule error

var ErrStands error

var ErrUnsettled error

const FailTask Kind = "fail-task"

type Fault struct {
	At     time.Duration
	Kind   Kind
	A      msg.Node
	B      msg.Node
	By     time.Duration
	Number int
	For    time.Duration
}

func (Fault) String() string { panic(0) }

const Isolate Kind = "isolate"

const Kill Kind = "kill"

const KillExecutor Kind = "kill-executor"

type Kind string

func Kinds() []Kind { panic(0) }

const Mute Kind = "mute"

const Narrow Kind = "narrow"

type Network struct{ _ [0]func() }

func (*Network) Cut(a msg.Node, b msg.Node) { panic(0) }

func (*Network) Heal(a msg.Node, b msg.Node) { panic(0) }

func (*Network) Break(a msg.Node, b msg.Node) { panic(0) }

func (*Network) Stall(a msg.Node, b msg.Node) { panic(0) }

func (*Network) Resume(a msg.Node, b msg.Node) { panic(0) }

func (*Network) Mute(a msg.Node, b msg.Node) { panic(0) }

func (*Network) Unmute(a msg.Node, b msg.Node) { panic(0) }

func (*Network) Slow(a msg.Node, b msg.Node, d time.Duration) { panic(0) }

func (*Network) Narrow(a msg.Node, b msg.Node, queue int) { panic(0) }

func (*Network) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	panic(0)
}

func (*Network) Close() error { panic(0) }

func (*Network) Poll(now offer.Time) bool { panic(0) }

func (*Network) NextDeadline() (offer.Time, bool) { panic(0) }

func (*Network) OnTheWay(a msg.Node, b msg.Node) (messages int) { panic(0) }

func (*Network) Linked(a msg.Node, b msg.Node) bool { panic(0) }

func New(cfg Config) *Network { panic(0) }

func NewCluster(seed uint64) *Cluster { panic(0) }

func NewClusterOn(cfg Config) *Cluster { panic(0) }

func NewElection() *Election { panic(0) }

func NewLive(cfg Config) *Network { panic(0) }

func ParseFault(line string) (f Fault, err error) { panic(0) }

func ParseSchedule(text string) (Schedule, error) { panic(0) }

const Pause Kind = "pause"

type Player struct{ _ [0]func() }

func (*Player) Injected() map[Kind]int { panic(0) }

func (*Player) Down(n msg.Node) bool { panic(0) }

func (*Player) Heal() { panic(0) }

func RandomSchedule(seed uint64, n int, t Targets) Schedule { panic(0) }

const Reboot Kind = "reboot"

const RecordLate Kind = "record-late"

const RecordLost Kind = "record-lost"

const RecordRefused Kind = "record-refused"

const RecordSlow Kind = "record-slow"

const RecordUnsure Kind = "record-unsure"

const Rescind Kind = "rescind"

type Schedule []Fault

func (Schedule) String() string { panic(0) }

const Slow Kind = "slow"

const Snip Kind = "snip"

const Stall Kind = "stall"

type Targets struct {
	Masters    []msg.Node
	Agents     []msg.Node
	Schedulers []msg.Node
	Kinds      []Kind
	Over       time.Duration
}

func WorkDir(dir string) func(*agent.Config) { panic(0) }
