package batch

import (
	"maps"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// coverage knows how many of the workers have each function.
//
// The master tells that. But offers of a new worker come sooner, so they can refute that all workers have a function.
// That holds until the master has said so, too.
type coverage struct {
	byAttribute map[string]extent
	unlisted    extent // of all other functions
	common      int    // entries with allWorkers
}

type extent int8

const (
	noWorker    extent = iota - 1
	someWorkers        // or it is not known
	refuted            // the master says allWorkers, but an offer has lacked the function
	allWorkers
)

func (c *coverage) of(f *function) extent {
	widest := noWorker
	for _, name := range f.attributes {
		e, isListed := c.byAttribute[name]
		if !isListed {
			e = c.unlisted
		}
		widest = max(widest, e)
	}
	return widest
}

// told takes what the master says, and reports whether that is news.
func (c *coverage) told(st msg.Standing) (changed bool) {
	if st.Workers == 0 { // the same workers will probably return
		return false
	}

	old := *c
	*c = coverage{byAttribute: make(map[string]extent, len(st.Functions))}

	switch {
	case !st.AnyFunction:
		c.unlisted = noWorker
	case len(st.Functions) > 0:
		c.unlisted = someWorkers
	case old.unlisted == refuted:
		c.unlisted = refuted
	default:
		c.unlisted = allWorkers
	}

	for i, name := range st.Functions {
		switch {
		case i >= len(st.Lacking): // an earlier release does not count
			c.byAttribute[name] = someWorkers
		case st.Lacking[i] >= st.Workers:
			c.byAttribute[name] = noWorker
		case st.Lacking[i] > 0:
			c.byAttribute[name] = someWorkers
		case old.byAttribute[name] == refuted:
			c.byAttribute[name] = refuted
		default:
			c.byAttribute[name] = allWorkers
			c.common++
		}
	}
	return c.unlisted != old.unlisted || !maps.Equal(c.byAttribute, old.byAttribute)
}

// offered takes the attributes of an offer, and reports whether they have refuted something.
func (c *coverage) offered(worker resource.Attributes) (changed bool) {
	if !hasAttribute(worker, taskmeta.FunctionsAttribute) {
		return false
	}
	if c.unlisted == allWorkers {
		c.unlisted = refuted
		return true
	}
	if c.commonIn(worker) >= c.common {
		return false
	}

	for name, e := range c.byAttribute { // any order
		if e == allWorkers && !hasAttribute(worker, name) {
			c.byAttribute[name] = refuted
			c.common--
		}
	}
	return true
}

func (c *coverage) commonIn(worker resource.Attributes) (count int) {
	for attribute := range worker.All() {
		if c.byAttribute[attribute.Name] == allWorkers {
			count++
		}
	}
	return count
}
