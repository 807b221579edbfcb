// Package drf decides who is served next when several teams compete for several kinds of resources. Begin with [NewShares]: [Shares]
// records what each role holds, and [Shares.Compare] puts the roles in their fair order. [docs/own-scheduler.md] has a whole scheduler that
// adds quota and machines. With one resource and no hierarchy, a map of each team's usage is simpler.
//
// The order is that of weighted, hierarchical Dominant Resource Fairness (DRF). A role's dominant share is the largest fraction that it
// holds of any one resource: with 3 of 9 CPUs and 12 of 18 GB, that is 2/3. The role with the lowest dominant share, divided by its weight,
// is served first ([docs/roles.md §2]).
//
// Names such as "eng/ml" form a tree. Shares and weights are compared between siblings, and the share of "eng" includes the holdings of all
// its descendants.
//
// Results are deterministic, and equal on every platform. Nothing is safe for concurrent use unless its comment says so.
//
// # Sorter
//
// [Sorter] is the engine of Shares, and of the allocator in package [github.com/proffer-go/proffer/offer]. Use it directly for other
// tie-breaks or share functions, or for so many competitors that you cannot compare them all for each decision. It uses numbers instead of
// names: you give each competitor a [Client] number and a path in the tree, and each resource an index in a [Vec].
//
// Make one with [New], pass the cluster's resources to [Sorter.SetTotals], and call [Sorter.Add] for each client. [Sorter.Ascend] then
// yields the clients in order, and [Sorter.Grant] and [Sorter.Release] record what each one holds. [NewRandom] returns a weighted lottery
// instead. No function retains or modifies a *Vec argument.
//
// [docs/own-scheduler.md]: https://github.com/proffer-go/proffer/blob/main/docs/own-scheduler.md
// [docs/roles.md §2]: https://github.com/proffer-go/proffer/blob/main/docs/roles.md#2-shares-and-weights
package drf

import "errors"

// A Client is the number of one competitor for resources, such as a team or a framework, in a [Sorter] or another [Orderer]. You choose the
// number when you call [Sorter.Add], usually the competitor's index in your own slice, and [Sorter.Ascend] yields it back. The number has
// no effect on the order, and is free again after [Sorter.Remove]. Keep the numbers small, because an Orderer may use them as indices.
//
// [Shares] takes role names instead, and needs no Client.
type Client uint32

// An Orderer tracks what each [Client] holds, and lists the clients in the order in which they should be served. [Sorter] implements it
// with DRF or a lottery.
//
// You need this interface only to give the allocator another order, through NewOrderer in [github.com/proffer-go/proffer/offer.Config]. The
// allocator then makes one Orderer for the roles, and one for the frameworks within each role. It reports every change to them, and calls
// Ascend to learn who is offered an agent first. To rank roles in your own scheduler, use [Shares].
//
// A path, such as "eng/ml", is a client's place in a tree, and its holdings are the resources that it was granted and has not released. A
// client is active while it wants more.
//
// An implementation need not be safe for concurrent use, and may assume that the callback of Ascend calls no method but Share. A call that
// returns an error must change nothing.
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

// The errors of this package. Returned errors wrap them and add the role, client or path, so test for them with [errors.Is].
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
