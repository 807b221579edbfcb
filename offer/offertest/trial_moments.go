package offertest

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/inproc"
)

// moment is a time in a run at which an important message was on its way. A random fault seldom hits these few
// milliseconds. So a second run repeats the first one, and adds a fault there.
type moment struct {
	at                time.Duration // since the faults began
	scheduler, master msg.Node
	restarts          bool // the scheduler may crash
}

// The kinds of moments.
const (
	launchSent = iota
	killSent
	lossReported // an update that the master sends only once
	momentKinds
)

// noteMoment records a moment. shift says when its message is on the way.
func (k *conduct) noteMoment(kind int, shift time.Duration) {
	r := k.r
	if leader := r.c.Leader(); r.player != nil && !r.resting && leader != "" {
		at := max(k.now().Sub(r.began)+shift, 0).Truncate(time.Millisecond)
		r.moments[kind] = keep(r.moments[kind], moment{at, k.home, leader, k.next != nil})
	}
}

// aim chooses a moment of a run, and a fault for it. It can be used for several runs.
type aim struct {
	kind   int
	choice uint64 // selects the moment, and the kind of the fault
}

// drawAim returns false if the run had no moment.
func (o outcome) drawAim() (aim, bool) {
	var kinds []int
	for kind, list := range o.moments {
		if len(list) > 0 {
			kinds = append(kinds, kind)
		}
	}
	if len(kinds) == 0 {
		return aim{}, false
	}
	rng := rand.New(rand.NewPCG(o.cfg.seed, 4))
	return aim{kinds[rng.IntN(len(kinds))], rng.Uint64()}, true
}

// aimed returns the faults of a run, and one more that hits one of its moments. It returns nil if there is no such moment.
func (o outcome) aimed(a aim) inproc.Schedule {
	list := o.moments[a.kind]
	if len(list) == 0 {
		return nil
	}
	rng := rand.New(rand.NewPCG(a.choice, 5))
	m := list[rng.Uint64()%uint64(len(list))]
	f := inproc.Fault{At: m.at, Kind: inproc.Break, A: m.scheduler, B: m.master}
	switch n, down := rng.IntN(4), time.Duration(rng.IntN(60))*time.Second; {
	case n == 0:
		f = inproc.Fault{At: m.at, Kind: inproc.Kill, A: m.master, For: down}
	case n == 1 && m.restarts:
		f = inproc.Fault{At: m.at, Kind: inproc.Kill, A: m.scheduler, For: down}
	}
	faults := append(slices.Clone(o.faults), f)
	slices.SortStableFunc(faults, func(a, b inproc.Fault) int { return cmp.Compare(a.At, b.At) })
	return faults
}
