package quota

import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"
import iter "iter"

const CeilingBytes resource.Scalar = 1099511627776000

const CeilingOther resource.Scalar = 1000000000000000

type Config struct {
	Role       role.Name
	Guarantees resource.Quantities
	Limits     resource.Limits
}

func (Config) MarshalJSON() ([]byte, error) { panic(0) }

func (*Config) UnmarshalJSON(b []byte) error { panic(0) }

func (Config) IsDefault() bool { panic(0) }

func (Config) Equal(d Config) bool { panic(0) }

func (Config) String() string { panic(0) }

func (Config) Validate() error { panic(0) }

func Consumption(n role.Name, total resource.Resources, allocated resource.Resources) resource.Quantities {
	panic(0)
}

var ErrCeiling error

var ErrDuplicate error

var ErrInvisible error

var ErrLimitBelowGuarantee error

var ErrLimitBelowUse error

var ErrMalformed error

var ErrNotScalar error

var ErrOvercommit error

var ErrTree error

type Facts struct {
	Consumed func(role.Name) resource.Quantities
	Capacity resource.Quantities
	Force    bool
}

func Parse(name string, guarantees string, limits string) (Config, error) { panic(0) }

func ParseUpdate(b []byte) ([]Config, error) { panic(0) }

type Tree struct{ _ [0]func() }

func (Tree) MarshalJSON() ([]byte, error) { panic(0) }

func (*Tree) UnmarshalJSON(b []byte) error { panic(0) }

func (Tree) Len() int { panic(0) }

func (Tree) All() iter.Seq[Config] { panic(0) }

func (Tree) Roles() []role.Name { panic(0) }

func (Tree) Get(n role.Name) (Config, bool) { panic(0) }

func (Tree) EffectiveLimit(n role.Name) resource.Limits { panic(0) }

func (Tree) Equal(u Tree) bool { panic(0) }

func (Tree) String() string { panic(0) }

func (Tree) Update(list []Config, f Facts) (Tree, error) { panic(0) }
