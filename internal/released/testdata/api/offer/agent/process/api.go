package process

import context "context"
import agent "github.com/proffer-go/proffer/offer/agent"
import framework "github.com/proffer-go/proffer/offer/framework"
import msg "github.com/proffer-go/proffer/offer/msg"
import transport "github.com/proffer-go/proffer/transport"
import host "github.com/proffer-go/proffer/transport/host"

var ErrCommand error

type Executor struct{ *executor }

func (Executor) Registered(d framework.ExecutorDriver, i msg.ExecutorInfo, f msg.FrameworkInfo, a msg.AgentInfo) {
	panic(0)
}

func (Executor) End() { panic(0) }

func (Executor) Close() { panic(0) }

type Lasting struct {
	Dir       string
	Arguments []string
}

type LastingLauncher struct{ *Launcher }

func (LastingLauncher) Leave() { panic(0) }

func (LastingLauncher) Adopt(keep []msg.ContainerID, exited func(msg.ContainerID, host.Exit)) []msg.ContainerID {
	panic(0)
}

type Launcher struct{ _ [0]func() }

func (*Launcher) Start(s agent.Start, exited func(host.Exit)) error { panic(0) }

func (*Launcher) Stop(c msg.ContainerID) { panic(0) }

func (*Launcher) Close() error { panic(0) }

func (*Launcher) Resize(c msg.ContainerID, a agent.Allowance) { panic(0) }

func (*Launcher) Fetch(ctx context.Context, s agent.Start) error { panic(0) }

func (*Launcher) Shutdown(ctx context.Context) { panic(0) }

type LimitOptions struct {
	Scope     bool
	NoLimits  bool
	Processes int64
}

func (LimitOptions) Open(name string) (*Limits, error) { panic(0) }

type Limits struct{ _ [0]func() }

func (*Limits) LimitsProcesses() bool { panic(0) }

func (*Limits) Close() error { panic(0) }

func New(tr transport.Transport, o Options, opts ...host.Option) *Launcher { panic(0) }

func NewExecutor() (Executor, error) { panic(0) }

func NewLasting(tr transport.Transport, lasting Lasting, o Options, opts ...host.Option) (LastingLauncher, error) {
	panic(0)
}

func OpenLimits(name string) (*Limits, error) { panic(0) }

type Options struct {
	Env         []msg.EnvVar
	FixedEnv    []msg.EnvVar
	MaxFetch    int64
	SwitchUser  bool
	MaxOutput   int64
	Executors   host.Executors
	ExecutorEnv func(agent.Start) []msg.EnvVar
	Limits      *Limits
	Apptainer   []string
}

type executor struct {
	framework.NopExecutor
	_ [0]func()
}

func (*executor) Registered(d framework.ExecutorDriver, _ msg.ExecutorInfo, _ msg.FrameworkInfo, _ msg.AgentInfo) {
	panic(0)
}

func (*executor) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) { panic(0) }

func (*executor) LaunchGroup(_ framework.ExecutorDriver, tasks []msg.TaskInfo) { panic(0) }

func (*executor) KillTask(_ framework.ExecutorDriver, id msg.TaskID, p msg.KillPolicy) { panic(0) }

func (*executor) Shutdown(d framework.ExecutorDriver) { panic(0) }
