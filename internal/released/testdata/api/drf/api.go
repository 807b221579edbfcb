package drf

type Bounds struct {
	Clients int
	Weights int
	Depth   int
}

type Client uint32

const Count TieBreak = 1

var DefaultBounds Bounds

var ErrExists error

var ErrInconsistent error

var ErrNotHeld error

var ErrPath error

var ErrQuantity error

var ErrTooMany error

var ErrUnknown error

var ErrWeight error

func Exclude(names ...int) Option { panic(0) }

const LeastRecentlyServed TieBreak = 0

func New(opts ...Option) *Sorter { panic(0) }

func NewPool(t *Vec, opts ...Option) Pool { panic(0) }

func NewRandom(seed uint64, opts ...Option) *Sorter { panic(0) }

type Option func(*config)

type Orderer interface {
	Add(c Client, path string, active bool) error
	Ascend(yield func(Client) bool)
	BeginAgent(run uint64, agent uint64)
	Check() error
	Clone() Orderer
	Grant(c Client, d *Vec) error
	Release(c Client, d *Vec) error
	Remove(c Client) error
	SetActive(c Client, on bool) error
	SetTotals(t *Vec, version uint64) error
	SetWeight(path string, w float64) error
	Share(c Client) float64
	Update(c Client, from *Vec, to *Vec) error
}

type Pool struct{ _ [0]func() }

func (*Pool) SetTotals(t *Vec) { panic(0) }

func (*Pool) Share(held *Vec, weight float64) float64 { panic(0) }

func (*Pool) SlimShare(held *Slim, weight float64) float64 { panic(0) }

type Slim struct{ _ struct{} }

func (*Slim) Get(i int) int64 { panic(0) }

func (*Slim) Set(i int, q int64) { panic(0) }

func (*Slim) Add(d *Vec) { panic(0) }

func (*Slim) Sub(d *Vec) { panic(0) }

func (*Slim) AddSigned(d *Vec, sign int) { panic(0) }

func (*Slim) IsZero() bool { panic(0) }

func (*Slim) Equal(d *Vec) bool { panic(0) }

func (*Slim) View() Vec { panic(0) }

func (*Slim) Vec() Vec { panic(0) }

func (*Slim) Clone() Slim { panic(0) }

type Sorter struct {
	config
	_ [0]func()
}

func (*Sorter) Check() error { panic(0) }

func (*Sorter) Clone() Orderer { panic(0) }

func (*Sorter) Before(c Client, d Client) bool { panic(0) }

func (*Sorter) SetBlocked(c Client, on bool) error { panic(0) }

func (*Sorter) Add(c Client, path string, active bool) error { panic(0) }

func (*Sorter) Remove(c Client) error { panic(0) }

func (*Sorter) SetActive(c Client, on bool) error { panic(0) }

func (*Sorter) SetWeight(path string, w float64) error { panic(0) }

func (*Sorter) Grant(c Client, d *Vec) error { panic(0) }

func (*Sorter) Release(c Client, d *Vec) error { panic(0) }

func (*Sorter) Restore(c Client, held *Vec, services uint64) error { panic(0) }

func (*Sorter) Update(c Client, from *Vec, to *Vec) error { panic(0) }

func (*Sorter) SetTotals(t *Vec, version uint64) error { panic(0) }

func (*Sorter) SetShare(share func(held Vec, total Vec) float64) { panic(0) }

func (*Sorter) BeginAgent(run uint64, agent uint64) { panic(0) }

func (*Sorter) Ascend(yield func(Client) bool) { panic(0) }

func (*Sorter) Share(c Client) float64 { panic(0) }

func (*Sorter) Len() int { panic(0) }

func (*Sorter) Held(c Client) (Vec, bool) { panic(0) }

func (*Sorter) TotalHeld() Vec { panic(0) }

func (*Sorter) String() string { panic(0) }

func Strict() Option { panic(0) }

type TieBreak uint8

type Vec struct {
	N    [8]int64
	More []int64
}

func (*Vec) Get(i int) int64 { panic(0) }

func (*Vec) Set(i int, q int64) { panic(0) }

func (*Vec) Add(d *Vec) { panic(0) }

func (*Vec) Sub(d *Vec) { panic(0) }

func (*Vec) IsZero() bool { panic(0) }

func (*Vec) Equal(d *Vec) bool { panic(0) }

func (*Vec) Contains(d *Vec) bool { panic(0) }

func (*Vec) Len() int { panic(0) }

func (*Vec) Clone() Vec { panic(0) }

func (*Vec) Reset() { panic(0) }

func WithBounds(b Bounds) Option { panic(0) }

func WithFlat() Option { panic(0) }

func WithLateWeightLost() Option { panic(0) }

func WithRescaling() Option { panic(0) }

func WithStrictShare() Option { panic(0) }

func WithTieBreak(t TieBreak) Option { panic(0) }

type config struct{ _ [0]func() }
