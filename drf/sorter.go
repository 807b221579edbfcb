package drf

import (
	"fmt"
	"math"
	"strings"

	"github.com/google/btree"
)

var _ Orderer = (*Sorter)(nil)

// A Sorter is an [Orderer] that orders a tree of clients by weighted dominant share ([New]) or by lottery ([NewRandom]). The zero value is
// not usable. Methods that take a [Client] and return an error return [ErrUnknown] if it was not added.
//
// A change of a client's holdings repositions one node for each component of its path. New totals change every share, so the next
// [Sorter.Ascend] recomputes the shares of all siblings that it reaches.
type Sorter struct {
	config
	owner   *owner
	nodes   []*node            // by id; the root is 0
	free    []int32            // ids to use again
	clients map[Client]int32   // the leaf of each client
	paths   map[string]int32   // every node but the root and the virtual leaves
	weights map[string]float64 // those other than 1

	// A clone has the same nodes, or the same four tables below them: copy before writing.
	sharedNodes, sharedTables bool

	levels     []level
	freeLevels []int32
	freeNodes  *btree.FreeListG[*node]

	pool    Pool
	custom  func(held, total Vec) float64 // of SetShare
	version uint64                        // the caller's version of the totals
	epoch   uint64                        // counts changes of the totals; 0 before the first
	clock   uint64                        // the last place among ties that was given out

	toggles uint64 // counts the changes of clients' activity, so that walk notices them

	reads  uint64 // orders read that used a weight for the first time, see look
	unread bool   // there are weights that no order has used

	lottery *lottery // of NewRandom
	scratch scratch
}

// New returns an empty Sorter that orders clients by weighted dominant share, lowest first. By default every resource counts, and ties go
// to the least recently served client. All shares are 0 until [Sorter.SetTotals] is called.
func New(opts ...Option) *Sorter {
	s := &Sorter{
		config:    newConfig(opts),
		owner:     new(owner),
		clients:   make(map[Client]int32),
		paths:     make(map[string]int32),
		weights:   make(map[string]float64),
		freeNodes: btree.NewFreeListG[*node](btree.DefaultFreeListSize),
	}
	s.nodes = []*node{{owner: s.owner, parent: none, virtual: none, level: s.newLevel()}}
	return s
}

// Add adds client c at path, such as "eng/ml", without holdings. [Sorter.Ascend] yields it only if it is active. The error wraps
// [ErrExists] if c was added already or the path has a client, [ErrPath] or [ErrTooMany].
func (s *Sorter) Add(c Client, path string, active bool) error {
	if _, ok := s.clients[c]; ok {
		return fmt.Errorf("add client %d at %q: client: %w", c, path, ErrExists)
	}
	if err := s.checkPath(path); err != nil {
		return fmt.Errorf("add client %d at %q: %w", c, path, err)
	}
	if id, ok := s.paths[path]; ok && s.leafOf(id) != none {
		return fmt.Errorf("add client %d at %q: path: %w", c, path, ErrExists)
	}
	if len(s.clients) >= s.bounds.Clients {
		return fmt.Errorf("add client %d at %q: %d clients: %w", c, path, len(s.clients), ErrTooMany)
	}
	s.own()
	id := s.grow(path)
	s.mut(id).client = c
	s.clients[c] = id
	if active {
		s.setActive(id, true)
	}
	return nil
}

// Remove removes a client, and forgets its holdings and its history for tie-breaking. The weight of its path remains.
func (s *Sorter) Remove(c Client) error {
	id, ok := s.clients[c]
	if !ok {
		return fmt.Errorf("remove client %d: %w", c, ErrUnknown)
	}
	s.own()
	s.setActive(id, false)
	n := s.nodes[id]
	held := n.held.View()
	s.charge(n.parent, &nothing, &held, false)
	delete(s.clients, c)
	s.prune(id)
	return nil
}

// SetActive sets whether [Sorter.Ascend] yields a client. The holdings of an inactive client still count in the shares of its ancestors.
func (s *Sorter) SetActive(c Client, on bool) error {
	id, ok := s.clients[c]
	if !ok {
		return fmt.Errorf("set client %d active: %w", c, ErrUnknown)
	}
	s.setActive(id, on)
	return nil
}

// SetWeight sets the weight of a path, which need not have a client yet. A weight of 1 restores the default. The error wraps [ErrWeight],
// [ErrPath] or [ErrTooMany].
//
// The weight applies to the path's whole subtree, relative to its siblings. If the path has both a client and descendants, that client
// competes with the path's children with weight 1.
func (s *Sorter) SetWeight(path string, w float64) error {
	if !(w > 0) || math.IsInf(w, 0) {
		return fmt.Errorf("weight %v of %q: %w", w, path, ErrWeight)
	}
	if err := s.checkPath(path); err != nil {
		return fmt.Errorf("weight of %q: %w", path, err)
	}
	if _, ok := s.weights[path]; !ok && w != 1 && len(s.weights) >= s.bounds.Weights {
		return fmt.Errorf("weight of %q: %d weights: %w", path, len(s.weights), ErrTooMany)
	}
	s.own()
	if w == 1 {
		delete(s.weights, path)
	} else {
		s.weights[path] = w
	}
	if id, ok := s.paths[path]; ok {
		s.setWeight(id, w)
	}
	return nil
}

// Grant adds d to a client's holdings, and records for tie-breaking that the client was served. It does not check d against the totals. It
// returns [ErrQuantity] if an amount is negative or a sum would overflow.
func (s *Sorter) Grant(c Client, d *Vec) error {
	id, ok := s.clients[c]
	if !ok {
		return fmt.Errorf("grant to client %d: %w", c, ErrUnknown)
	}
	if err := checkRoom(d, &s.nodes[0].held, &nothing); err != nil {
		return fmt.Errorf("grant to client %d: %w", c, err)
	}
	s.charge(id, d, &nothing, true)
	return nil
}

// Release subtracts d from a client's holdings. It does not affect tie-breaking. It returns [ErrNotHeld] if the client holds less than d,
// and [ErrQuantity] if an amount is negative.
func (s *Sorter) Release(c Client, d *Vec) error {
	id, ok := s.clients[c]
	if !ok {
		return fmt.Errorf("release from client %d: %w", c, ErrUnknown)
	}
	if err := checkHeld(d, &s.nodes[id].held); err != nil {
		return fmt.Errorf("release from client %d: %w", c, err)
	}
	s.charge(id, &nothing, d, false)
	return nil
}

// Restore gives a client that was just added its existing holdings, and the number of times that it was served before. Use it to build a
// Sorter from state that you have tracked elsewhere. Unless the tie-break is [Count], any number above 0 counts as served just now. The
// error wraps [ErrUnknown] or [ErrQuantity].
func (s *Sorter) Restore(c Client, held *Vec, services uint64) error {
	if err := s.Update(c, &nothing, held); err != nil {
		return err
	}
	if services == 0 {
		return nil
	}
	if s.tie == Count {
		s.serve(s.clients[c], services)
	} else {
		s.tick()
		s.serve(s.clients[c], s.clock)
	}
	return nil
}

// Update replaces the amount from by the amount to in a client's holdings. Unlike [Sorter.Grant], it does not affect tie-breaking. The
// error wraps [ErrNotHeld] if the client holds less than from, or [ErrQuantity].
func (s *Sorter) Update(c Client, from, to *Vec) error {
	id, ok := s.clients[c]
	if !ok {
		return fmt.Errorf("update client %d: %w", c, ErrUnknown)
	}
	err := checkHeld(from, &s.nodes[id].held)
	if err == nil {
		err = checkRoom(to, &s.nodes[0].held, from)
	}
	if err != nil {
		return fmt.Errorf("update client %d: %w", c, err)
	}
	if !from.Equal(to) {
		s.charge(id, to, from, false)
	}
	return nil
}

// SetTotals sets the resources of the whole cluster; shares are fractions of these totals. It does nothing if version is the same as in the
// previous call, so change the version whenever t changes. It returns [ErrQuantity] if an amount is negative.
//
// Equal fractions give equal shares for totals of up to 2^53 thousandths.
func (s *Sorter) SetTotals(t *Vec, version uint64) error {
	if version == s.version && s.epoch > 0 {
		return nil
	}
	for i := range t.Len() {
		if t.Get(i) < 0 {
			return fmt.Errorf("totals: name %d: %w", i, ErrQuantity)
		}
	}
	s.version = version
	if s.epoch == 0 || !s.pool.totals.Equal(t) {
		s.epoch++
		s.pool.set(t, &s.config)
	}
	return nil
}

// SetShare replaces the dominant share by your own measure; nil restores the default. The Sorter divides the measure by the weight, and
// serves the lowest result first.
//
// share receives the holdings of a client or subtree, and the cluster's totals. Both include the resources passed to [Exclude]. It must be
// a pure function of its arguments, and must not modify them or return NaN.
func (s *Sorter) SetShare(share func(held, total Vec) float64) {
	s.custom = share
	if s.epoch > 0 {
		s.epoch++ // all keys are out of date
	}
}

// SetPast makes historical usage count in the order. It calls past for each existing path, and from then on adds the result to that path's
// share before dividing by the weight. [Sorter.Share] does not include it. Paths that are added later start with 0.
//
// past must not return NaN. For a client that has descendants, past is also called with its path plus "/.", which stands for that client as
// it competes with its children.
func (s *Sorter) SetPast(past func(path string) float64) {
	for id := 1; id < len(s.nodes); id++ {
		n := s.nodes[id]
		if n == nil {
			continue
		}
		if share := past(n.path); share != n.past {
			s.mut(n.id).past = share
			s.rekeyLater(n.id)
		}
	}
}

// SetPastOf is like [Sorter.SetPast], but sets the historical share of only one path. It ignores a path that does not exist.
func (s *Sorter) SetPastOf(path string, share float64) {
	id, exists := s.paths[path]
	if above, isVirtual := strings.CutSuffix(path, "/"+virtualName); isVirtual && !exists {
		if id, exists = s.paths[above]; exists {
			id = s.nodes[id].virtual
		}
	}

	if exists && id != none && s.nodes[id].past != share {
		s.mut(id).past = share
		s.rekeyLater(id)
	}
}

// BeginAgent selects the random draw of a Sorter from [NewRandom]: [Sorter.Ascend] repeats the same order until run or agent changes. The
// allocator passes the number of its cycle and a hash of the agent. A Sorter from [New] ignores the call.
func (s *Sorter) BeginAgent(run, agent uint64) {
	if s.lottery != nil {
		s.lottery.run, s.lottery.agent = run, agent
	}
}

// Ascend calls yield for each active client, in the order in which they should be served, until yield returns false. It visits the tree
// depth first, so under [New] the clients of one subtree are adjacent. Ascend allocates nothing.
//
// yield may call [Sorter.Share] and [Sorter.SetActive]. A client that it deactivates is not yielded afterwards; one that it activates may
// or may not be. End the loop before any other call, such as [Sorter.Grant]: if the order changes meanwhile, clients can be skipped or
// repeated.
func (s *Sorter) Ascend(yield func(Client) bool) {
	if s.unread {
		s.reads++
		s.unread = false
	}
	if s.lottery != nil {
		s.draw(yield)
		return
	}
	s.settle(0)
	s.walk(0, yield)
}

// Share returns the dominant share of a client's own holdings, divided by its weight. It returns 0 for an unknown client.
func (s *Sorter) Share(c Client) float64 {
	id, ok := s.clients[c]
	if !ok {
		return 0
	}
	return s.share(s.nodes[id])
}

// Len is the number of clients.
func (s *Sorter) Len() int { return len(s.clients) }

// Held returns a copy of a client's holdings, and false if there is no such client.
func (s *Sorter) Held(c Client) (Vec, bool) {
	id, ok := s.clients[c]
	if !ok {
		return Vec{}, false
	}
	return s.nodes[id].held.Vec(), true
}

var nothing Vec

// checkRoom returns an error if the sum of all holdings would overflow with d added and back removed. No node holds more than the
// root, so this is enough for all nodes.
func checkRoom(d *Vec, sum *Slim, back *Vec) error {
	if i := sum.overflow(d, back); i >= 0 {
		return fmt.Errorf("name %d: %w", i, ErrQuantity)
	}
	return nil
}

func checkHeld(d *Vec, held *Slim) error {
	for i := range d.Len() {
		switch q := d.Get(i); {
		case q < 0:
			return fmt.Errorf("name %d: %w", i, ErrQuantity)
		case q > held.Get(i):
			return fmt.Errorf("name %d: %d of %d: %w", i, q, held.Get(i), ErrNotHeld)
		}
	}
	return nil
}
