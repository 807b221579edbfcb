package simulate

import context "context"
import msg "github.com/proffer-go/proffer/offer/msg"
import replay "github.com/proffer-go/proffer/offer/replay"
import role "github.com/proffer-go/proffer/role"
import inproc "github.com/proffer-go/proffer/transport/inproc"
import io "io"
import time "time"

const Accepts Leave = "accepts"

type Agent struct {
	Node      msg.Node
	Resources string
}

type Config struct {
	Seed       uint64
	Agents     int
	Frameworks int
	Masters    int
	Duration   time.Duration
	Quiet      time.Duration
	Work       int
	Faults     int
	Kinds      []inproc.Kind
	Pauses     int
}

const Deactivate Task = "deactivate"

const Drain Task = "drain"

const DrainGone Task = "drain-gone"

type Framework struct {
	Name           string
	Roles          []role.Name
	Checkpoint     bool
	PartitionAware bool
	Failover       time.Duration
	Explicit       bool
	Alone          bool
	Modest         bool
	Impatient      bool
	Feedback       bool
	Forgetful      bool
	Shares         bool
	Leaves         Leave
}

func (Framework) String() string { panic(0) }

const Gone Task = "gone"

func Invariants() []string { panic(0) }

const KillTasks Task = "kill"

const Launch Task = "launch"

type Leave string

const Maintain Task = "maintain"

const Message Task = "message"

func NewPlan(cfg Config) Plan { panic(0) }

type Options struct {
	CheckEvery int
	Trace      func(line string)
	Record     func(h *replay.Header) (io.WriteCloser, error)
	_          [0]func()
}

const OwnReserve Task = "own-reserve"

const OwnVolume Task = "own-volume"

type Plan struct {
	Seed       uint64
	Masters    int
	Agents     []Agent
	Frameworks []Framework
	Work       []Work
	Faults     inproc.Schedule
	Duration   time.Duration
	Quiet      time.Duration
}

func (Plan) String() string { panic(0) }

func (Plan) Run(ctx context.Context, o Options) Report { panic(0) }

func (Plan) Shrink(ctx context.Context, o Options, v *Violation) (Plan, Report) { panic(0) }

const Quota Task = "quota"

const Reconcile Task = "reconcile"

const ReconcileOp Task = "reconcile-op"

const Refuses Leave = "refuses"

type Report struct {
	Seed       uint64
	Steps      int
	Simulated  time.Duration
	Faults     map[inproc.Kind]int
	Launched   int
	Finished   int
	Operations Tally
	Orders     Tally
	Checks     int
	Violation  *Violation
}

const Reserve Task = "reserve"

func Run(ctx context.Context, cfg Config) Report { panic(0) }

const Silent Leave = "silent"

const StopAgent Task = "stop"

const StopRunning Task = "shutdown"

const Suppress Task = "suppress"

type Tally struct {
	Begun int
	Ended int
}

func (*Tally) Add(o Tally) { panic(0) }

type Task string

const Teardown Task = "teardown"

const Update Task = "update"

const Use Task = "use"

type Violation struct {
	Invariant string
	At        time.Duration
	Step      int
	Text      string
}

func (*Violation) Error() string { panic(0) }

const Volume Task = "volume"

const Weight Task = "weight"

type Work struct {
	At     time.Duration
	Do     Task
	Who    string
	Number int
	Size   string
	For    time.Duration
}

func (Work) String() string { panic(0) }
