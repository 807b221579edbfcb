package role

import iter "iter"

type Bounds struct {
	Roles  int
	Depth  int
	Length int
}

func (Bounds) Check(n Name) error { panic(0) }

func (Bounds) CheckList(names []Name) error { panic(0) }

const Default Name = "*"

const DefaultMaxDepth = 16

const DefaultMaxLength = 1024

const DefaultMaxRoles = 256

const DefaultWeight = 1.0

var ErrDuplicate error

var ErrInvalid error

var ErrInvisible error

var ErrTooDeep error

var ErrTooLong error

var ErrTooMany error

var ErrWeight error

func Known(groups ...[]Name) []Name { panic(0) }

type Name string

func (Name) Validate() error { panic(0) }

func (Name) IsDefault() bool { panic(0) }

func (Name) IsStrictSubroleOf(r Name) bool { panic(0) }

func (Name) IsWithin(r Name) bool { panic(0) }

func (Name) Parent() (Name, bool) { panic(0) }

func (Name) Ancestors() []Name { panic(0) }

func (Name) Top() Name { panic(0) }

func (Name) Depth() int { panic(0) }

func Parse(s string) (Name, error) { panic(0) }

func ParseList(s string) ([]Name, error) { panic(0) }

func ParseWeights(b []byte) ([]Weight, error) { panic(0) }

func ValidateList(names []Name) error { panic(0) }

type Weight struct {
	Role   Name    "json:\"role\""
	Weight float64 "json:\"weight\""
}

func (Weight) Validate() error { panic(0) }

type Weights struct{ _ [0]func() }

func (Weights) Of(n Name) float64 { panic(0) }

func (Weights) Len() int { panic(0) }

func (Weights) All() iter.Seq2[Name, float64] { panic(0) }

func (Weights) Roles() []Name { panic(0) }

func (Weights) Equal(v Weights) bool { panic(0) }

func (Weights) Update(list []Weight) (Weights, error) { panic(0) }

func (Weights) String() string { panic(0) }

func (Weights) MarshalJSON() ([]byte, error) { panic(0) }

func (*Weights) UnmarshalJSON(b []byte) error { panic(0) }
