// Package drf orders clients by weighted dominant resource fairness (DRF). It takes their weights, their holdings and the cluster's
// totals, and says who is served next. Equal calls give equal orders on every platform.
//
// A client is a path in a tree: a role ("eng/ml") in the sorter of roles, a framework's id in the sorter of one role. Its share is the
// largest fraction of any one resource that its subtree holds, divided by its weight ([docs/roles.md §2]).
//
// Begin with [New], which returns a [Sorter]. Call [Sorter.SetTotals], and [Sorter.Add] for each client. [Sorter.Ascend] then says who is
// next, and [Sorter.Grant] and [Sorter.Release] change what a client holds. [NewRandom] is a weighted lottery over the same tree.
//
// The package knows no names of resources: the caller maps each name to an index of a [Vec]. Most programs use it through package
// [github.com/proffer-go/proffer/offer].
//
// Nothing in this package is safe for concurrent use, and nothing keeps or changes a *Vec that it is passed.
//
// [docs/roles.md §2]: https://github.com/proffer-go/proffer/blob/main/docs/roles.md#2-shares-and-weights
package drf

import "errors"

// A Client is the caller's handle of a client: small, dense, and free to be used again after Remove.
type Client uint32

// An Orderer keeps clients in order: the first one is served next.
//
// It is used by one goroutine at a time. Inside [Orderer.Ascend] only [Orderer.Share] may be called. A call that returns an error has
// changed nothing.
type Orderer interface {
	// Add puts a client into the tree, listed if active.
	Add(c Client, path string, active bool) error
	// Remove removes a client, all it holds, and its place among clients of equal share.
	Remove(c Client) error
	// SetActive lists a client or hides it. The holdings of a hidden client still count for its ancestors.
	SetActive(c Client, on bool) error
	// SetWeight sets the weight of a path, which need not exist yet. The default is 1, and 1 forgets the path.
	SetWeight(path string, w float64) error

	// Grant charges d to a client: it now holds d more, and has been served once more.
	// A shared resource is charged once per client and agent: the caller counts the copies.
	Grant(c Client, d *Vec) error
	// Release takes d back. The place among clients of equal share stays.
	Release(c Client, d *Vec) error
	// Update subtracts from and adds to in the client's holdings. It does not count as being served.
	Update(c Client, from, to *Vec) error

	// SetTotals sets the resources of the whole cluster. A new vector must have a new version: a known version is ignored, so it is
	// cheap to call this before every use.
	SetTotals(t *Vec, version uint64) error
	// BeginAgent sets the run and agent of the next random draw. Orders without random draws ignore it.
	BeginAgent(run, agent uint64)

	// Ascend calls yield for every listed client, in order, until yield returns false.
	Ascend(yield func(Client) bool)
	// Share is the client's own weighted dominant share, 0 for a client that is not there.
	Share(c Client) float64

	// Clone returns an independent Orderer of equal state.
	Clone() Orderer
	// Check recomputes sums and keys from the leaves and returns an error that names the first mismatch.
	Check() error
}

// Errors, each wrapped with the client and path it is about.
var (
	ErrPath         = errors.New("drf: bad path: components must not be empty or a dot")
	ErrExists       = errors.New("drf: client or path is already there: remove it first")
	ErrUnknown      = errors.New("drf: no such client: add it first")
	ErrWeight       = errors.New("drf: a weight must be a finite number above 0")
	ErrQuantity     = errors.New("drf: a quantity must not be negative nor make a sum exceed the largest int64")
	ErrNotHeld      = errors.New("drf: more released than the client holds")
	ErrTooMany      = errors.New("drf: bound reached: raise it, or remove unused clients or weights")
	ErrInconsistent = errors.New("drf: internal state is inconsistent")
)
