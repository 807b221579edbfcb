package offer

import (
	"cmp"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Regular tasks prefer idle resources, and are never stopped. So a few small ones could settle beside the borrowers of every agent, and
// block a large task for hours. To prevent that, the lender saves the emptiest agents for the unused guarantees, as packing would.
// Regular work takes saved room last, even if it must stop borrowers elsewhere. Borrowers use it like any other room.

// savingInterval is the shortest time between two choices of the saved room, because each choice reads all agents.
const savingInterval = time.Second

// unusedGuarantee is what a role lacks of one resource, without what the roles below it lack.
type unusedGuarantee struct {
	role   role.Name
	name   int // of the resource
	amount int64
}

// savedRoom is what is saved of one agent. It is read-only after saveRoom.
type savedRoom struct {
	blocks    []savedBlock
	turn      int        // from 1; regular work takes the lowest first
	elsewhere amount.Vec // the most room of any agent that has an earlier turn, or nothing saved
}

// savedBlock is the part of a guarantee that is saved on one agent.
type savedBlock struct {
	guarantee unusedGuarantee
	amount    int64
	isLast    bool // of that guarantee
}

// vacancy is an agent while saveRoom chooses.
type vacancy struct {
	agent   *agent
	room    amount.Vec // the unreserved scalars that no regular task uses
	unsaved amount.Vec // of room
	cost    float64
}

// saveRoom is called before each cycle. It chooses the saved room anew if a client has asked for more.
func (l *lender) saveRoom() {
	if !l.savingDue || l.now() < l.nextSaving {
		return
	}
	l.savingDue = false
	l.nextSaving = l.now().Add(savingInterval)

	for g := range l.regular.agents().all() {
		g.saved = nil
	}
	guarantees := l.regular.unusedGuarantees()
	if len(guarantees) == 0 || !l.regular.packs() {
		return
	}

	vacancies := l.vacancies()
	for _, ofOneName := range guarantees {
		l.saveFor(ofOneName, vacancies)
	}
	setTurns(vacancies)
}

func (l *lender) vacancies() (list []*vacancy) {
	for g := range l.regular.agents().all() {
		if !g.offerable {
			continue
		}

		room := g.free.Unres.Clone()
		for _, o := range g.offers {
			room.Add(&o.b.Unres)
		}
		list = append(list, &vacancy{agent: g, room: room, unsaved: room.Clone(), cost: l.regular.cost(g)})
	}
	return list
}

// sortForSaving puts the agents first that are best to save for a resource.
func sortForSaving(list []*vacancy, name int) {
	slices.SortFunc(list, func(x, y *vacancy) int {
		return cmp.Or(
			oneIf(x.agent.scarce)-oneIf(y.agent.scarce), // most frameworks cannot use an agent with gpus
			cmp.Compare(y.room.Get(name), x.room.Get(name)),
			cmp.Compare(y.cost, x.cost),
			leastHarm(y.agent, x.agent),
			cmp.Compare(y.agent.index, x.agent.index),
		)
	})
}

// saveFor saves room for guarantees of one resource, for the largest first. Agents that are half full are not worth a stop.
func (l *lender) saveFor(guarantees []unusedGuarantee, all []*vacancy) {
	name := guarantees[0].name
	isHalfFull := func(v *vacancy) bool { return 2*v.room.Get(name) <= v.agent.total.Unres.Get(name) }
	open := slices.DeleteFunc(slices.Clone(all), isHalfFull)
	sortForSaving(open, name)

	slices.SortFunc(guarantees, func(x, y unusedGuarantee) int {
		return cmp.Or(cmp.Compare(y.amount, x.amount), cmp.Compare(x.role, y.role))
	})
	for _, guarantee := range guarantees {
		l.saveBlocks(guarantee, open)
		for len(open) > 0 && open[0].unsaved.Get(name) == 0 {
			open = open[1:]
		}
	}
}

// saveBlocks saves room for one guarantee on the first of these agents, in few blocks.
func (l *lender) saveBlocks(guarantee unusedGuarantee, open []*vacancy) {
	name, lacking := guarantee.name, guarantee.amount
	for _, v := range open {
		g := v.agent
		block := min(lacking, v.room.Get(name))
		if block > v.unsaved.Get(name) || !l.regular.allows(guarantee.role, g) {
			continue
		}

		if g.saved == nil {
			g.saved = &savedRoom{}
		}
		g.saved.blocks = append(g.saved.blocks, savedBlock{guarantee, block, block == lacking})
		v.unsaved.Set(name, v.unsaved.Get(name)-block)

		if lacking -= block; lacking == 0 {
			return
		}
	}
}

// setTurns decides in which order regular work takes the saved agents: the best ones last.
func setTurns(all []*vacancy) {
	var most amount.Vec
	include := func(v *vacancy) { most.Add(new(amount.Less(&v.room, &most))) }

	var saved []*vacancy
	for _, v := range all {
		if v.agent.saved == nil {
			include(v)
		} else {
			saved = append(saved, v)
		}
	}

	sortForSaving(saved, cpus)
	slices.Reverse(saved)
	for i, v := range saved {
		v.agent.saved.turn = i + 1
		v.agent.saved.elsewhere = most.Clone()
		include(v)
	}
}

// savedLast orders agents by their turn.
func savedLast(x, y *agent) int {
	if x.saved == nil || y.saved == nil {
		return oneIf(x.saved != nil) - oneIf(y.saved != nil)
	}
	return cmp.Compare(x.saved.turn, y.saved.turn)
}

// withoutSaved cuts the idle resources of g, so that the tasks of c leave its saved room free of regular work.
func (l *lender) withoutSaved(c *client, g *agent, idle resource.Resources) resource.Resources {
	sizes := l.regular.sizes()
	fitsElsewhere := func(s shape) bool { return s.Count > 0 && g.saved.elsewhere.Contains(new(sizes.Scalars(s.Unit))) }
	if g.saved == nil || !slices.ContainsFunc(c.shapes, fitsElsewhere) {
		return idle
	}

	unsaved := g.free.Unres.Clone()
	for _, block := range g.saved.blocks {
		if l.mayUse(c, block) {
			continue
		}

		name := block.guarantee.name
		left := unsaved.Get(name) - block.amount
		if left <= 0 { // a task that needs all of one resource probably needs the others, too
			return idle.Reserved()
		}
		unsaved.Set(name, left)
	}

	scalars := idle.Filter(amount.Rationed)
	return idle.SubSaturating(scalars).Add(sizes.Shrink(scalars, &unsaved))
}

// mayUse reports whether c need not avoid a block of its own guarantee. The last block shrinks by what c uses anyway. And if c asks for
// half of the unused guarantee with tasks of one size, that shows what it is for. Then no borrower is stopped to keep the rest whole.
func (l *lender) mayUse(c *client, block savedBlock) bool {
	guarantee := block.guarantee
	if !c.role.name.IsWithin(guarantee.role) {
		return false
	}

	s := &c.shapes[0]
	each := s.Unit.Get(l.regular.sizes().Name(guarantee.name))
	asksForHalf := len(c.shapes) == 1 && 2*float64(each)*float64(s.Count) >= float64(guarantee.amount)
	return block.isLast && each > 0 || asksForHalf
}
