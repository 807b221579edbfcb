package resource

import json "encoding/json"
import role "github.com/proffer-go/proffer/role"
import iter "iter"

type Attribute struct {
	Name   string
	Kind   Kind
	Scalar Scalar
	Ranges Ranges
	Text   string
	_      struct{}
}

func (Attribute) Raw() string { panic(0) }

func (Attribute) String() string { panic(0) }

func (Attribute) Equal(b Attribute) bool { panic(0) }

type Attributes struct{ _ [0]func() }

func (Attributes) All() iter.Seq[Attribute] { panic(0) }

func (Attributes) Len() int { panic(0) }

func (Attributes) First(name string) (Attribute, bool) { panic(0) }

func (Attributes) Lookup(name string, k Kind) (Attribute, bool) { panic(0) }

func (Attributes) Equal(b Attributes) bool { panic(0) }

func (Attributes) String() string { panic(0) }

func (Attributes) FlagText() (string, error) { panic(0) }

func (Attributes) MarshalText() ([]byte, error) { panic(0) }

func (*Attributes) UnmarshalText(text []byte) error { panic(0) }

func (Attributes) MarshalJSON() ([]byte, error) { panic(0) }

func (*Attributes) UnmarshalJSON(b []byte) error { panic(0) }

func Build(opts []Option, rs ...Resource) (Resources, error) { panic(0) }

func DecodeJSON(b []byte, opts ...Option) (Resources, error) { panic(0) }

type Disk struct {
	Persistence *Persistence
	Volume      *Volume
	Source      *DiskSource
}

func (*Disk) Clone() *Disk { panic(0) }

type DiskSource struct {
	Type     SourceType
	Root     string
	ID       string
	Profile  string
	Vendor   string
	Metadata []Label
}

func Downgrade(w Wire) (Wire, error) { panic(0) }

const Dynamic ReservationType = 2

const Endpoint Form = 2

var ErrDisk error

var ErrDuplicateItem error

var ErrDuplicateKey error

var ErrForm error

var ErrInverted error

var ErrInvisible error

var ErrKind error

var ErrMixedKinds error

var ErrName error

var ErrNegative error

var ErrNotAllocated error

var ErrNotContained error

var ErrNotFlagText error

var ErrNotNumber error

var ErrNotReserved error

var ErrOperator error

var ErrOverlap error

var ErrPredefined error

var ErrReservation error

var ErrShared error

var ErrSubnormal error

var ErrSyntax error

var ErrTooLarge error

var ErrTooMany error

var ErrTooSmall error

var ErrUnknownKey error

var ErrUse error

var ErrVolumeID error

func ForEndpoint(w Wire) Wire { panic(0) }

func ForeignNames() Option { panic(0) }

type Form uint8

type Item struct{ _ struct{} }

func (Item) Name() string { panic(0) }

func (Item) Kind() Kind { panic(0) }

func (Item) Quantity() Scalar { panic(0) }

func (Item) Count() int { panic(0) }

func (Item) Owner() role.Name { panic(0) }

func (Item) AllocationRole() role.Name { panic(0) }

func (Item) Reservations() []Reservation { panic(0) }

func (Item) VolumeID() string { panic(0) }

func (Item) IsReserved() bool { panic(0) }

func (Item) IsRevocable() bool { panic(0) }

func (Item) IsShared() bool { panic(0) }

func (Item) IsPersistentVolume() bool { panic(0) }

func (Item) IsDivisible() bool { panic(0) }

func (Item) Resource() Resource { panic(0) }

func (Item) Resources() Resources { panic(0) }

func (Item) Members() uint64 { panic(0) }

func (Item) First(n uint64) Resources { panic(0) }

type Kind uint8

func (Kind) String() string { panic(0) }

const KindRanges Kind = 1

const KindScalar Kind = 0

const KindSet Kind = 2

const KindText Kind = 3

type Label struct {
	Key   string
	Value *string
}

type Limits struct{ _ [0]func() }

func (Limits) Get(name string) (Scalar, bool) { panic(0) }

func (Limits) All() iter.Seq2[string, Scalar] { panic(0) }

func (Limits) Len() int { panic(0) }

func (Limits) IsEmpty() bool { panic(0) }

func (Limits) Sub(q Quantities) Limits { panic(0) }

func (Limits) ContainsQuantities(q Quantities) bool { panic(0) }

func (Limits) Contains(m Limits) bool { panic(0) }

func (Limits) Equal(m Limits) bool { panic(0) }

func (Limits) String() string { panic(0) }

func (Limits) MarshalJSON() ([]byte, error) { panic(0) }

func (*Limits) UnmarshalJSON(b []byte) error { panic(0) }

func (Limits) MarshalText() ([]byte, error) { panic(0) }

func (*Limits) UnmarshalText(text []byte) error { panic(0) }

const MaxItems = 65536

const MaxLabels = 1024

const MaxScalar Scalar = 4398046511103999

const MaxStack = 64

func MustParse(text string, opts ...Option) Resources { panic(0) }

func NearPredefined(name string) string { panic(0) }

func New(rs ...Resource) (Resources, error) { panic(0) }

func NewAttributes(as ...Attribute) (Attributes, error) { panic(0) }

func NewLimits(qs ...Quantity) (Limits, error) { panic(0) }

func NewQuantities(qs ...Quantity) (Quantities, error) { panic(0) }

func NewRanges(rs ...Range) (Ranges, error) { panic(0) }

func NewSet(items ...string) (Set, error) { panic(0) }

type OldReservation struct {
	Type      ReservationType
	Role      *string
	Principal *string
	Labels    []Label
}

type Option func(*options)

func Parse(text string, opts ...Option) (Resources, error) { panic(0) }

func ParseAttributes(text string) (Attributes, error) { panic(0) }

type ParseError struct {
	Item   int
	Offset int
	Err    error
}

func (*ParseError) Error() string { panic(0) }

func (*ParseError) Unwrap() error { panic(0) }

func ParseItems(text string, opts ...Option) ([]Resource, error) { panic(0) }

func ParseLimits(text string) (Limits, error) { panic(0) }

type ParseOption = Option

func ParseQuantities(text string) (Quantities, error) { panic(0) }

func ParseRanges(text string) (Ranges, error) { panic(0) }

func ParseScalar(text string) (Scalar, error) { panic(0) }

func ParseSet(text string) (Set, error) { panic(0) }

func ParseSource(flag string, read func(path string) ([]byte, error), opts ...Option) (Resources, error) {
	panic(0)
}

type Persistence struct {
	ID        string
	Principal *string
}

const PostRefinement Form = 0

const PreRefinement Form = 1

type Quantities struct{ _ [0]func() }

func (Quantities) Filter(keep func(name string, amount Scalar) bool) Quantities { panic(0) }

func (Quantities) Get(name string) Scalar { panic(0) }

func (Quantities) All() iter.Seq2[string, Scalar] { panic(0) }

func (Quantities) Len() int { panic(0) }

func (Quantities) IsEmpty() bool { panic(0) }

func (Quantities) Add(s Quantities) Quantities { panic(0) }

func (Quantities) Sub(s Quantities) Quantities { panic(0) }

func (Quantities) Contains(s Quantities) bool { panic(0) }

func (Quantities) Equal(s Quantities) bool { panic(0) }

func (Quantities) String() string { panic(0) }

func (Quantities) MarshalJSON() ([]byte, error) { panic(0) }

func (*Quantities) UnmarshalJSON(b []byte) error { panic(0) }

func (Quantities) MarshalText() ([]byte, error) { panic(0) }

func (*Quantities) UnmarshalText(text []byte) error { panic(0) }

type Quantity struct {
	Name   string
	Amount Scalar
}

type Range struct {
	Begin uint64
	End   uint64
}

type Ranges struct{ _ [0]func() }

func (Ranges) All() iter.Seq[Range] { panic(0) }

func (Ranges) Len() int { panic(0) }

func (Ranges) Size() uint64 { panic(0) }

func (Ranges) Last() uint64 { panic(0) }

func (Ranges) IsEmpty() bool { panic(0) }

func (Ranges) Add(s Ranges) Ranges { panic(0) }

func (Ranges) Sub(s Ranges) Ranges { panic(0) }

func (Ranges) Intersect(s Ranges) Ranges { panic(0) }

func (Ranges) Contains(s Ranges) bool { panic(0) }

func (Ranges) Equal(s Ranges) bool { panic(0) }

func (Ranges) String() string { panic(0) }

func (Ranges) MarshalText() ([]byte, error) { panic(0) }

func (*Ranges) UnmarshalText(text []byte) error { panic(0) }

const ReadOnly VolumeMode = 2

func ReadSource(flag string, read func(path string) ([]byte, error)) (string, error) { panic(0) }

const ReadWrite VolumeMode = 1

type Reservation struct {
	Type      ReservationType
	Role      role.Name
	Principal *string
	Labels    []Label
}

func (Reservation) Equal(w Reservation) bool { panic(0) }

func ReservationAncestor(a Resources, b Resources) ([]Reservation, error) { panic(0) }

type ReservationType uint8

func (ReservationType) String() string { panic(0) }

type Resource struct {
	Name           string
	Kind           Kind
	Scalar         Scalar
	Ranges         Ranges
	Set            Set
	Reservations   []Reservation
	AllocationRole role.Name
	Disk           *Disk
	Revocable      bool
	Shared         bool
	ProviderID     string
}

func (*Resource) UnmarshalJSON(b []byte) error { panic(0) }

func (Resource) MarshalJSON() ([]byte, error) { panic(0) }

func (Resource) AppendJSON(b []byte, f Form) ([]byte, error) { panic(0) }

func (Resource) Owner() role.Name { panic(0) }

func (Resource) IsReserved() bool { panic(0) }

func (Resource) IsDynamicallyReserved() bool { panic(0) }

func (Resource) IsPersistentVolume() bool { panic(0) }

func (Resource) IsDivisible() bool { panic(0) }

func (Resource) IsEmpty() bool { panic(0) }

func (Resource) Quantity() Scalar { panic(0) }

func (Resource) Equal(s Resource) bool { panic(0) }

func (Resource) Clone() Resource { panic(0) }

func (Resource) String() string { panic(0) }

func (Resource) WithReservations(stack ...Reservation) Resource { panic(0) }

func (Resource) Validate(opts ...Option) error { panic(0) }

type Resources struct{ _ [0]func() }

func (Resources) Add(s Resources) Resources { panic(0) }

func (Resources) Sub(s Resources) (Resources, error) { panic(0) }

func (Resources) SubSaturating(s Resources) Resources { panic(0) }

func (Resources) Contains(s Resources) bool { panic(0) }

func (Resources) ContainsResource(s Resource) bool { panic(0) }

func (Resources) Filter(keep func(Resource) bool) Resources { panic(0) }

func (Resources) Unreserved() Resources { panic(0) }

func (Resources) Reserved() Resources { panic(0) }

func (Resources) ReservedTo(n role.Name) Resources { panic(0) }

func (Resources) AllocatableTo(n role.Name) Resources { panic(0) }

func (Resources) ReservableTo(n role.Name) Resources { panic(0) }

func (Resources) ReservedToSubtree(n role.Name) Resources { panic(0) }

func (Resources) AllocatedToSubtree(n role.Name) Resources { panic(0) }

func (Resources) Revocable() Resources { panic(0) }

func (Resources) NonRevocable() Resources { panic(0) }

func (Resources) Shared() Resources { panic(0) }

func (Resources) NonShared() Resources { panic(0) }

func (Resources) PersistentVolumes() Resources { panic(0) }

func (Resources) Scalars() Resources { panic(0) }

func (Resources) Named(name string) Resources { panic(0) }

func (Resources) Reservations() map[role.Name]Resources { panic(0) }

func (Resources) Allocations() (map[role.Name]Resources, error) { panic(0) }

func (Resources) Names() []string { panic(0) }

func (Resources) Kinds() map[string]Kind { panic(0) }

func (Resources) Find(target Resources) (Resources, bool) { panic(0) }

func (Resources) FlagText() (string, error) { panic(0) }

func (Resources) MarshalText() ([]byte, error) { panic(0) }

func (*Resources) UnmarshalText(text []byte) error { panic(0) }

func (*Resources) UnmarshalJSON(b []byte) error { panic(0) }

func (Resources) MarshalJSON() ([]byte, error) { panic(0) }

func (Resources) AppendJSON(b []byte, f Form) ([]byte, error) { panic(0) }

func (Resources) String() string { panic(0) }

func (Resources) GoString() string { panic(0) }

func (Resources) IsEmpty() bool { panic(0) }

func (Resources) Len() int { panic(0) }

func (Resources) All() iter.Seq2[Resource, int] { panic(0) }

func (Resources) Equal(s Resources) bool { panic(0) }

func (Resources) ShrinkTo(q Quantities, order func(a Resource, b Resource) int) Resources { panic(0) }

func (Resources) ShrinkToLimits(l Limits, order func(a Resource, b Resource) int) Resources { panic(0) }

func (Resources) Scalar(name string) (Scalar, bool) { panic(0) }

func (Resources) Ranges(name string) (Ranges, bool) { panic(0) }

func (Resources) Set(name string) (Set, bool) { panic(0) }

func (Resources) Count(s Resource) int { panic(0) }

func (Resources) Quantities() Quantities { panic(0) }

func (Resources) ScalarQuantities() Quantities { panic(0) }

func (Resources) Quantity(name string) Scalar { panic(0) }

func (Resources) ContainsQuantities(q Quantities) bool { panic(0) }

func (Resources) Items() iter.Seq[Item] { panic(0) }

func (Resources) Item(i int) Item { panic(0) }

func (Resources) PushReservation(v Reservation) (Resources, error) { panic(0) }

func (Resources) PopReservation() (Resources, error) { panic(0) }

func (Resources) ToUnreserved() Resources { panic(0) }

func (Resources) Allocate(n role.Name) Resources { panic(0) }

func (Resources) Unallocate() Resources { panic(0) }

func (Resources) Strip() Resources { panic(0) }

type Scalar int64

func (Scalar) Float() float64 { panic(0) }

func (Scalar) String() string { panic(0) }

func (Scalar) MarshalText() ([]byte, error) { panic(0) }

func (*Scalar) UnmarshalText(text []byte) error { panic(0) }

func ScalarFromFloat(v float64) (Scalar, error) { panic(0) }

type Set struct{ _ [0]func() }

func (Set) All() iter.Seq[string] { panic(0) }

func (Set) Len() int { panic(0) }

func (Set) IsEmpty() bool { panic(0) }

func (Set) Has(item string) bool { panic(0) }

func (Set) Add(s Set) Set { panic(0) }

func (Set) Sub(s Set) Set { panic(0) }

func (Set) Intersect(s Set) Set { panic(0) }

func (Set) Contains(s Set) bool { panic(0) }

func (Set) Equal(s Set) bool { panic(0) }

func (Set) String() string { panic(0) }

func (Set) MarshalText() ([]byte, error) { panic(0) }

func (*Set) UnmarshalText(text []byte) error { panic(0) }

const SourceBlock SourceType = 3

const SourceMount SourceType = 2

const SourcePath SourceType = 1

const SourceRaw SourceType = 4

type SourceType uint8

func (SourceType) String() string { panic(0) }

const Static ReservationType = 1

func Stored() Option { panic(0) }

type Sum struct{ _ [0]func() }

func (*Sum) Reset() { panic(0) }

func (*Sum) Add(r Resources) { panic(0) }

func (*Sum) Sub(r Resources) error { panic(0) }

func (*Sum) SubSaturating(r Resources) { panic(0) }

func (*Sum) Contains(r Resources) bool { panic(0) }

func (*Sum) Resources() Resources { panic(0) }

func (*Sum) View() Resources { panic(0) }

func SumQuantities(qs ...Quantity) Quantities { panic(0) }

func UnmarshalStored(b []byte, v json.Unmarshaler) error { panic(0) }

func Upgrade(w Wire) Wire { panic(0) }

func ValidateUse(r Resources) error { panic(0) }

type Volume struct {
	ContainerPath string
	HostPath      string
	Mode          VolumeMode
}

type VolumeMode uint8

func (VolumeMode) String() string { panic(0) }

func Whole(n int64) Scalar { panic(0) }

type Wire struct {
	Resource    Resource
	Role        *string
	Reservation *OldReservation
}

func (*Wire) UnmarshalJSON(b []byte) error { panic(0) }

func (Wire) MarshalJSON() ([]byte, error) { panic(0) }

func (Wire) Check() error { panic(0) }

func (Wire) Owner() role.Name { panic(0) }

func WithDefaultRole(r role.Name) Option { panic(0) }

type options struct{ _ struct{} }
