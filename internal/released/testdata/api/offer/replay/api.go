package replay

import context "context"
import drf "github.com/proffer-go/proffer/drf"
import offer "github.com/proffer-go/proffer/offer"
import agent "github.com/proffer-go/proffer/offer/agent"
import framework "github.com/proffer-go/proffer/offer/framework"
import master "github.com/proffer-go/proffer/offer/master"
import msg "github.com/proffer-go/proffer/offer/msg"
import resource "github.com/proffer-go/proffer/resource"
import io "io"

type Bounds struct {
	Record  int
	Members int
}

type Change struct {
	Key    string
	Before string
	After  string
	Was    bool
	Is     bool
}

func (Change) String() string { panic(0) }

func Diff(before []Line, after []Line) []Change { panic(0) }

type Difference struct {
	Step     uint64
	Input    msg.Input
	Recorded uint64
	Here     uint64
	Older    bool
}

func (*Difference) Error() string { panic(0) }

func (*Difference) Unwrap() error { panic(0) }

const End uint64 = 18446744073709551615

var ErrBound error

var ErrCorrupt error

var ErrDiffers error

var ErrNoStep error

var ErrPanic error

var ErrTape error

var ErrUnnamed error

var ErrUnrecordable error

var ErrVersion error

type Header struct {
	Node       msg.Node
	Master     *master.Config
	Agent      *agent.Config
	Scheduler  *framework.SchedulerConfig
	Executor   *framework.ExecutorConfig
	Policy     string
	Orderer    string
	Authorizer string
	Share      string
}

func (Header) Machine() string { panic(0) }

func Kind(in msg.Input) string { panic(0) }

type Known struct {
	Policies    map[string]offer.Policy
	Orderers    map[string]func(seed uint64, flat bool) drf.Orderer
	Authorizers map[string]func(master.Request) error
	Shares      map[string]func(held resource.Quantities, total resource.Quantities) float64
}

type Line struct {
	Key   string
	Value string
}

func (Line) String() string { panic(0) }

type Machine struct {
	Master    *master.Machine
	Agent     *agent.Machine
	Scheduler *framework.SchedulerSession
	Executor  *framework.ExecutorSession
	_         [0]func()
}

func (*Machine) Check() error { panic(0) }

func (*Machine) State() []Line { panic(0) }

func New(h Header, known Known) (*Machine, error) { panic(0) }

func NewPlayer(r *Reader, known Known) (*Player, error) { panic(0) }

func NewReader(in io.Reader, bounds ...Bounds) (*Reader, error) { panic(0) }

func NewWriter(out io.Writer, h Header, bounds ...Bounds) (*Writer, error) { panic(0) }

type Player struct{ _ struct{} }

func (*Player) Machine() *Machine { panic(0) }

func (*Player) Step() uint64 { panic(0) }

func (*Player) Next() (Step, error) { panic(0) }

func (*Player) To(ctx context.Context, n uint64, each func(Step) error) error { panic(0) }

type Reader struct{ _ [0]func() }

func (*Reader) Header() Header { panic(0) }

func (*Reader) Note() string { panic(0) }

func (*Reader) Offset() int64 { panic(0) }

func (*Reader) Next() (Step, error) { panic(0) }

type Step struct {
	N      uint64
	Now    offer.Time
	Input  msg.Input
	Known  bool
	Taken  bool
	Digest uint64
}

type Writer struct{ _ [0]func() }

func (*Writer) Step(now offer.Time, in msg.Input) { panic(0) }

func (*Writer) Outcome(err error, at offer.Time, any bool) { panic(0) }

func (*Writer) Effects(rd any) { panic(0) }

func (*Writer) Settled() { panic(0) }

func (*Writer) Flush() error { panic(0) }

func (*Writer) Close() error { panic(0) }

func (*Writer) Steps() uint64 { panic(0) }

func (*Writer) Err() error { panic(0) }
