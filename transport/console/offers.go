package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// hoardRow has the open offers of a framework in one role.
type hoardRow struct {
	Framework string             `json:"framework"`
	Name      string             `json:"name"`
	Role      string             `json:"role"`
	Offers    int                `json:"offers"`
	Oldest    int64              `json:"oldest"`
	Resources map[string]float64 `json:"resources"`
	Agents    []string           `json:"agents"`   // hosts, the first ones
	Deprived  []string           `json:"deprived"` // frameworks that would otherwise get some of it
}

// allocator returns a copy of the allocator. Call done when it is no longer needed. It returns an error if the viewer may not see
// everything.
func (f *feed) allocator(ctx context.Context) (a *offer.Allocator, done func(), err error) {
	f.mu.Lock()
	whole := f.whole
	f.mu.Unlock()
	if !whole {
		return nil, nil, errPartly
	}
	if done, err = f.turn.take(ctx); err != nil {
		return nil, nil, err
	}
	var copied *offer.Allocator // not a: after an error, the master may still set it
	if err := f.node.Do(ctx, func(m *master.Machine) { copied = m.Allocator() }); err != nil {
		done()
		return nil, nil, err
	}
	return copied, done, nil
}

// openOffers returns the frameworks with open offers, the one with the most first.
func (f *feed) openOffers(ctx context.Context, q query) (any, error) {
	a, done, err := f.allocator(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	hoards := a.Hoarding(offer.Time(time.Now().UnixNano()))
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.books == nil {
		return nil, nil
	}
	hosts := map[clientKey]map[string]bool{}
	for _, o := range f.books.offers {
		k := clientKey{o.Framework, o.Role}
		if hosts[k] == nil {
			hosts[k] = map[string]bool{}
		}
		hosts[k][f.books.place(o.Agent)] = true
	}
	name := func(id offer.FrameworkID) string { return cmp.Or(f.books.frameworks[id].Info.Name, string(id)) }
	return cut(hoards, q.limit, func(x, y offer.Hoard) int {
		return cmp.Or(-cmp.Compare(len(x.Offers), len(y.Offers)), cmp.Compare(x.Oldest, y.Oldest), cmp.Compare(x.Framework, y.Framework), cmp.Compare(x.Role, y.Role))
	}, func(h offer.Hoard) hoardRow {
		r := hoardRow{Framework: string(h.Framework), Name: name(h.Framework), Role: string(h.Role), Offers: len(h.Offers), Oldest: millis(h.Oldest),
			Resources: scalarsOf(h.Resources), Deprived: []string{}}
		r.Agents = slices.Sorted(maps.Keys(hosts[clientKey{h.Framework, h.Role}]))
		r.Agents = r.Agents[:min(len(r.Agents), maxClients)]
		for _, d := range h.From[:min(len(h.From), maxClients)] {
			r.Deprived = append(r.Deprived, name(d.Framework))
		}
		return r
	}), nil
}

// numbers returns the allocator's numbers of the open offers.
func (b *books) numbers() (ids []offer.OfferID) {
	for id := range b.offers {
		if n, ok := offerNumber(id); ok {
			ids = append(ids, n)
		}
	}
	slices.Sort(ids)
	return ids
}

// offerNumber reads the number at the end of an offer's id: <master>-O7.
func offerNumber(id msg.OfferID) (offer.OfferID, bool) {
	n, err := strconv.ParseUint(string(id)[strings.LastIndexByte(string(id), 'O')+1:], 10, 64)
	return offer.OfferID(n), err == nil
}
