package daemon

import context "context"
import tls "crypto/tls"
import offer "github.com/proffer-go/proffer/offer"
import process "github.com/proffer-go/proffer/offer/agent/process"
import master "github.com/proffer-go/proffer/offer/master"
import registry "github.com/proffer-go/proffer/offer/registry"
import transport "github.com/proffer-go/proffer/transport"
import host "github.com/proffer-go/proffer/transport/host"
import mesosv1 "github.com/proffer-go/proffer/transport/mesosv1"
import slog "log/slog"
import time "time"

type AgentConfig struct {
	Server
	Worker
	Masters           []string
	MasterTLS         *tls.Config
	Credential        mesosv1.Credential
	NoLimits          bool
	MaxProcesses      int64
	TasksScope        bool
	ExecutorArguments []string
}

type AgentStatus struct {
	ID  offer.AgentID
	URL string
}

type ConfigError struct {
	Field string
	Err   error
}

func (*ConfigError) Error() string { panic(0) }

func (*ConfigError) Unwrap() error { panic(0) }

type Daemon struct{ _ [0]func() }

func (*Daemon) SetAccess(credentials []mesosv1.Credential, authorize func(master.Request) error) error {
	panic(0)
}

func (*Daemon) SetSecret(secret string) { panic(0) }

func (*Daemon) Status() Status { panic(0) }

func (*Daemon) Wait() error { panic(0) }

func (*Daemon) Stop(ctx context.Context) error { panic(0) }

func (*Daemon) Leave(ctx context.Context) error { panic(0) }

type Detect struct {
	GPUs       bool
	Attributes bool
	Cgroup     bool
}

var ErrExposed error

const Joined State = "joined the master"

const Leading State = "leading"

type LocalConfig struct {
	Server
	Worker
	Allocator        offer.Config
	MaxSubscriptions int
	Agents           int
}

type MasterConfig struct {
	Server
	Allocator        offer.Config
	MaxSubscriptions int
	RegistryDir      string
	Registry         registry.Store
}

func RunExecutor(ctx context.Context) error { panic(0) }

const Searching State = "looks for the master"

type Server struct {
	Listen    string
	Advertise string
	Hostname  string
	Access    mesosv1.Access
	Authorize func(master.Request) error
	CertFile  string
	KeyFile   string
	Log       *slog.Logger
	Notify    func(Status)
}

func (Server) Check() error { panic(0) }

const Standby State = "standby"

func StartAgent(ctx context.Context, cfg AgentConfig) (*Daemon, error) { panic(0) }

func StartLocal(ctx context.Context, cfg LocalConfig) (*Daemon, error) { panic(0) }

func StartMaster(ctx context.Context, cfg MasterConfig) (*Daemon, error) { panic(0) }

type State string

type Status struct {
	State  State
	URL    string
	Agents []AgentStatus
}

type Worker struct {
	WorkDir       string
	Resources     string
	Attributes    string
	Detect        Detect
	SwitchUser    bool
	MaxOutput     int64
	KeepSandboxes time.Duration
	Apptainer     []string
	NewLauncher   func(links transport.Transport, options process.Options) (host.Launcher, error)
}
