package queuetest

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const (
	maxMachines = 10_000
	maxRunning  = 10_000 // jobs of one kind that the machines have room for
	whole       = 1000   // one cpu or device, in amounts
)

// setup has the arguments of a Check.
type setup struct {
	cfg        queue.Config
	kinds      []queue.Job
	replay     history
	invariants []func(offer.Time, *queue.Queue) error
	skipped    []string

	machines     []machine
	machinesCode []string    // the calls of Machines
	names        []string    // of the resources that are amounts
	total        amounts     // the unreserved resources of all machines
	reservers    []role.Name // the top-level roles with reservations in or below them
}

type machine struct {
	spec            offer.AgentSpec
	all, unreserved amounts
}

// amounts has thousandths of resources, in the order of setup.names.
type amounts []float64

func (a amounts) add(b amounts, times float64) {
	for r := range a {
		a[r] += times * b[r]
	}
}

// holds returns how often needs fits into a.
func (a amounts) holds(needs amounts) int {
	n := float64(math.MaxInt32)
	for r, need := range needs {
		if need > 0 {
			n = min(n, max(a[r], 0)/need)
		}
	}
	return int(n)
}

func newSetup(cfg queue.Config, options []Option) (*setup, error) {
	cfg.MaxJobs, cfg.MaxRoles = 0, 0
	s := &setup{cfg: cfg}
	for _, o := range options {
		if o.apply == nil {
			continue
		}
		if err := o.apply(s); err != nil {
			return nil, err
		}
	}
	s.total = make(amounts, len(s.names))
	for i := range s.machines {
		m := &s.machines[i]
		m.all, m.unreserved = s.amountsOf(m.spec.Total.ScalarQuantities()), s.amountsOf(m.spec.Total.Unreserved().ScalarQuantities())
		s.total.add(m.unreserved, 1)
	}
	if len(s.machines) == 0 {
		return nil, errors.New(`there are no machines; add an option such as Machines(4, "cpus:32;mem:262144")`)
	}
	if _, err := s.newQueue(cfg); err != nil {
		return nil, err
	}
	for i, kind := range s.kinds {
		kind.Role = cmp.Or(kind.Role, "any")
		if err := s.checkKind(kind); err != nil {
			return nil, fmt.Errorf("kind %d of Jobs: %w", i+1, err)
		}
	}
	for i, stream := range s.replay {
		if err := cmp.Or(stream.check(), s.checkKind(stream.Job)); err != nil {
			return nil, fmt.Errorf("stream %d of Replay: %w", i+1, err)
		}
	}
	return s, nil
}

func (s *setup) addMachines(n int, resources string, attributes []string) error {
	if n < 1 || n > maxMachines-len(s.machines) {
		return fmt.Errorf("the number must be at least 1, and all machines together at most %d", maxMachines)
	}
	total, err := resource.Parse(resources)
	if err != nil {
		return err
	}
	labels, err := resource.ParseAttributes(strings.Join(attributes, ";"))
	if err != nil {
		return err
	}
	if total.ScalarQuantities().IsEmpty() {
		return errors.New("a machine needs an amount of some resource, such as cpus:4")
	}
	for name := range total.ScalarQuantities().All() {
		if !slices.Contains(s.names, name) {
			s.names = append(s.names, name)
		}
	}
	for e := range total.Reserved().All() {
		s.reservers = append(s.reservers, e.Owner().Top())
	}
	for range n {
		id := offer.AgentID(fmt.Sprint("m", len(s.machines)+1))
		s.machines = append(s.machines, machine{spec: offer.AgentSpec{ID: id, Hostname: string(id), Total: total, Attributes: labels}})
	}
	code := fmt.Sprintf("queuetest.Machines(%d, %q", n, resources)
	for _, a := range attributes {
		code += fmt.Sprintf(", %q", a)
	}
	s.machinesCode = append(s.machinesCode, code+")")
	return nil
}

// newQueue returns a queue with all machines.
func (s *setup) newQueue(cfg queue.Config) (*queue.Queue, error) {
	q, err := queue.New(cfg)
	for i := 0; err == nil && i < len(s.machines); i++ {
		err = q.AddAgent(0, s.machines[i].spec)
		if err == nil && cfg.Pull {
			err = q.Ask(0, s.machines[i].spec.ID, 1<<30) // more than any history starts
		}
	}
	return q, err
}

// checkKind refuses a kind of job that is invalid or fits no machine, whatever the settings are.
func (s *setup) checkKind(kind queue.Job) error {
	if kind.Hold {
		return errors.New("a job with Hold never starts; clear that field")
	}
	q, err := s.newQueue(queue.Config{})
	kind.ID = cmp.Or(kind.ID, "job")
	if err == nil {
		err = q.Submit(0, kind)
	}
	if err != nil {
		return err
	}
	if why := q.Why(kind.ID); why.Never && len(s.reservers) == 0 {
		return fmt.Errorf("it %s", q.Explain(kind.ID))
	}
	switch n := s.shapeOf(kind).room; {
	case n == 0:
		return errors.New("it can never start: the machines have no room for it")
	case n > maxRunning:
		return fmt.Errorf("the machines have room for more than %d such jobs, which takes too long; use fewer or smaller machines",
			maxRunning)
	}
	return nil
}

func (s *setup) amountsOf(q resource.Quantities) amounts {
	a := make(amounts, len(s.names))
	for r, name := range s.names {
		a[r] = float64(q.Get(name))
	}
	return a
}

// shape has what the check knows of a kind of job without asking the queue.
type shape struct {
	member  amounts // what one member needs
	takes   amounts // the same, but a part of a gpu takes a whole one. So what fits by this measure surely fits
	needs   amounts // of all members
	members int
	apart   bool
	hosts   []int // the machines that it may use

	room, unreservedRoom int     // how many such jobs fit on the empty machines
	size                 float64 // the dominant share of one job
}

func (s *setup) shapeOf(j queue.Job) shape {
	p := shape{member: s.amountsOf(j.Needs.Quantities()), members: max(j.Count, 1), apart: j.Apart, needs: make(amounts, len(s.names))}
	p.takes = slices.Clone(p.member)
	if r := slices.Index(s.names, "gpus"); r >= 0 {
		p.member[r] += math.Round(j.GPUShare * whole)
		p.takes[r] = math.Ceil(p.member[r]/whole) * whole
	}
	p.needs.add(p.member, float64(p.members))
	match, _ := offer.NewMatch(j.Constraints) // the queue has accepted them
	for i, m := range s.machines {
		if (len(j.Hosts) == 0 || slices.Contains(j.Hosts, m.spec.ID)) && (len(j.Constraints) == 0 || match.Allows(m.spec)) {
			p.hosts = append(p.hosts, i)
		}
	}
	p.room = p.fits(p.member, func(i int) amounts { return s.machines[i].all })
	p.unreservedRoom = p.fits(p.takes, func(i int) amounts { return s.machines[i].unreserved })
	for r, need := range p.needs {
		if need > 0 {
			p.size = max(p.size, need/max(s.total[r], need))
		}
	}
	return p
}

// fits returns how many jobs fit if each member needs this much, and free returns the room on a machine. For members that must stay
// apart it may return too few, but 0 only if none fits.
func (p *shape) fits(member amounts, free func(machine int) amounts) int {
	members, used, least := 0, 0, math.MaxInt32
	for _, i := range p.hosts {
		if n := min(free(i).holds(member), math.MaxInt32-members); n > 0 {
			members, used, least = members+n, used+1, min(least, n)
		}
	}
	switch {
	case !p.apart || p.members == 1:
		return members / p.members
	case used < p.members:
		return 0
	}
	return int(int64(used) * int64(least) / int64(p.members))
}
