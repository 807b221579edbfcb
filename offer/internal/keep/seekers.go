package keep

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file finds the shapes that seek room. In a full cluster they are few among the shapes with a target.

// seekers has places in Keeper.withTarget. A set may still have a shape that no longer belongs there.
type seekers struct {
	lacking amount.Set // they lack tasks
	urgent  amount.Set // those of them that may choose their agents early; see earlyRounds
}

func (s *shape) mayBeUrgent() bool {
	return s.lacking > 0 && (s.isGang() || s.need() == starving || s.tried != nil)
}

// enrol updates the seekers. Call it when s has got a new lack, or has tried an agent.
func (k *Keeper) enrol(s *shape) {
	hasTarget := int(s.place) < len(k.withTarget) && k.withTarget[s.place] == s
	if hasTarget {
		put(&k.seekers.lacking, s.place, s.lacking > 0)
		put(&k.seekers.urgent, s.place, s.mayBeUrgent())
	}
}

// enrolAll is called when withTarget has changed.
func (k *Keeper) enrolAll() {
	clear(k.seekers.lacking)
	clear(k.seekers.urgent)

	for place, s := range k.withTarget {
		s.place = int32(place)
		k.enrol(s)
	}
}

// checkSeekers compares the seekers with all shapes that have a target.
func (k *Keeper) checkSeekers() error {
	for i, s := range k.withTarget {
		place := int32(i)
		lackIsMissed := s.lacking > 0 && !k.seekers.lacking.Has(place)
		urgencyIsMissed := s.mayBeUrgent() && !k.seekers.urgent.Has(place)

		if s.place != place || lackIsMissed || urgencyIsMissed {
			return fmt.Errorf("a shape of %s of client %d is missing among those that seek room", s.Unit, s.client.index)
		}
	}
	return nil
}
