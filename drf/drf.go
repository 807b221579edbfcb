// Package drf decides who is served next when several clients compete for several kinds of resources. It implements weighted, hierarchical
// Dominant Resource Fairness (DRF). Most programs use it only through package [github.com/proffer-go/proffer/offer].
//
// A client is anything that competes for resources, such as a team or a framework. Its dominant share is the largest fraction that it holds
// of any one resource: with 3 of 9 CPUs and 12 of 18 GB, that is 2/3. The client with the lowest dominant share, divided by its weight, is
// served first ([docs/roles.md §2]).
//
// Each client has a path, such as "eng/ml", and the paths form a tree. Shares and weights are compared between siblings, and the share of a
// path includes the holdings of all its descendants.
//
// Begin with [New], which returns a [Sorter]. Pass the cluster's resources to [Sorter.SetTotals], and call [Sorter.Add] for each client.
// [Sorter.Ascend] then yields the clients in order, and [Sorter.Grant] and [Sorter.Release] record what each one holds. [NewRandom] returns
// a weighted lottery instead.
//
// Amounts are passed as a [Vec]. The package does not know resource names, so the caller gives each name an index in the vector.
//
// Results are deterministic, and equal on every platform. Nothing is safe for concurrent use unless its comment says so. No function
// retains or modifies a *Vec argument.
//
// [docs/roles.md §2]: https://github.com/proffer-go/proffer/blob/main/docs/roles.md#2-shares-and-weights
package drf

import "errors"

// A Client identifies one competitor in an [Orderer]. The caller chooses the numbers, keeps them small and dense, and may reuse a number
// after Remove.
type Client uint32

// An Orderer decides the order in which clients are served. [Sorter] implements it; implement it yourself only to replace DRF.
//
// An Orderer need not be safe for concurrent use. The callback of [Orderer.Ascend] may call no method but [Orderer.Share]. A call that
// returns an error has changed nothing.
type Orderer interface {
	// Add adds client c at path, without holdings. Ascend yields it only if it is active.
	Add(c Client, path string, active bool) error
	// Remove removes a client, and forgets its holdings and its history for tie-breaking.
	Remove(c Client) error
	// SetActive sets whether Ascend yields a client. The holdings of an inactive client still count in the shares of its ancestors.
	SetActive(c Client, on bool) error
	// SetWeight sets the weight of a path, which need not have a client yet. A weight of 1 restores the default.
	SetWeight(path string, w float64) error

	// Grant adds d to a client's holdings, and records for tie-breaking that the client was served. A shared volume should count once per
	// client and agent, so the caller must leave out further copies.
	Grant(c Client, d *Vec) error
	// Release subtracts d from a client's holdings. It does not affect tie-breaking.
	Release(c Client, d *Vec) error
	// Update replaces the amount from by the amount to in a client's holdings. It does not affect tie-breaking.
	Update(c Client, from, to *Vec) error

	// SetTotals sets the resources of the whole cluster; shares are fractions of these totals. It does nothing if version is the same as in
	// the previous call, so change the version whenever t changes.
	SetTotals(t *Vec, version uint64) error
	// BeginAgent identifies the allocation cycle (run) and the agent that the next Ascend is for. A random order derives its draw from both
	// numbers; other orders ignore them.
	BeginAgent(run, agent uint64)

	// Ascend calls yield for each active client, in the order in which they should be served, until yield returns false.
	Ascend(yield func(Client) bool)
	// Share returns the dominant share of a client's own holdings, divided by its weight. It returns 0 for an unknown client.
	Share(c Client) float64

	// Clone returns an independent copy.
	Clone() Orderer
	// Check verifies the internal state, and returns an error that names the first inconsistency.
	Check() error
}

// The errors of this package. Returned errors wrap them and add the client or path, so test for them with [errors.Is].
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
