package queue_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file has the books that a user could keep. They use plain loops, and know nothing of the queue's insides.

// amounts are thousandths of the resources of kinds.
type amounts [4]int

const gpu = 2

var kinds = [4]string{"cpus", "mem", "gpus", "slots"}

func (a amounts) text(reservedFor role.Name) (s string) {
	for r, n := range a {
		switch {
		case n > 0 && reservedFor != "":
			s += fmt.Sprintf("%s(%s):%s;", kinds[r], reservedFor, resource.Scalar(n))
		case n > 0:
			s += fmt.Sprintf("%s:%s;", kinds[r], resource.Scalar(n))
		}
	}
	return s
}

func (a amounts) quantities() (sum resource.Quantities) {
	for r, n := range a {
		sum = sum.Add(resource.SumQuantities(resource.Quantity{Name: kinds[r], Amount: resource.Scalar(n)}))
	}
	return sum
}

func (a amounts) plus(b amounts, times int) amounts {
	for r := range a {
		a[r] += times * b[r]
	}
	return a
}

type machine struct {
	id       offer.AgentID
	total    amounts // unreserved
	reserved amounts // for owner
	owner    role.Name
	pool     string
	drained  bool
	window   offer.Window
	asks     int
	workers  int // with books.fewWorkers
	lastUsed offer.Time
}

func (m *machine) spec() offer.AgentSpec {
	attributes, _ := resource.ParseAttributes("pool:" + m.pool)
	return offer.AgentSpec{ID: m.id, Total: m.resources(), Attributes: attributes, Inactive: m.drained, Window: m.window}
}

func (m *machine) suits(k *task) bool {
	return (k.pool == "" || k.pool == m.pool) && (len(k.Hosts) == 0 || slices.Contains(k.Hosts, m.id))
}

func (m *machine) resources() resource.Resources {
	return resource.MustParse(m.total.text("") + m.reserved.text(m.owner))
}

type task struct {
	queue.Job
	needs     amounts
	pool      string
	prefer    []offer.AgentID
	number    int
	submitted offer.Time
	front     bool
	attempt   int

	on       []*machine // nil: it waits
	devices  [][]int
	reserved []amounts // what each member has of the reservations
	since    offer.Time
	started  int // rises with each start
	stopFor  queue.JobID
}

func (k *task) all() amounts { return amounts{}.plus(k.needs, k.Count) }

// priority returns the priority of a job that runs or may start. It inherits from the jobs of its role that wait for its key.
func (b *books) priority(k *task) int {
	line, most := b.where(func(l *task) bool { return k.Key != "" && l.Key == k.Key && l.on == nil && !l.Hold }), k.Priority
	for len(line) > 1 && b.isNever(line[0]) {
		line = line[1:]
	}
	for _, l := range line {
		if l.Role == k.Role {
			most = max(most, l.Priority)
		}
	}
	return most
}

// before reports whether k has its turn before l, which has the same role.
func (b *books) before(k, l *task) bool {
	if mine, other := b.priority(k), b.priority(l); mine != other {
		return mine > other
	}
	return k.front && !l.front || k.front == l.front && k.number < l.number
}

type books struct {
	cfg        queue.Config
	now        offer.Time
	machines   []*machine
	tasks      []*task
	guarantees map[role.Name]amounts
	limits     map[role.Name]amounts // 0: none
	// The books do not know how reservations fill guarantees. If a history has both, they do not judge guarantees.
	mixed bool
	// Under Pull, each machine has a fixed number of workers. Each asks again some time after its job has ended.
	fewWorkers bool
	weights    map[role.Name]float64
}

func (b *books) where(pass func(*task) bool) []*task {
	return slices.DeleteFunc(slices.Clone(b.tasks), func(k *task) bool { return !pass(k) })
}

func (b *books) running() []*task  { return b.where(func(k *task) bool { return k.on != nil }) }
func (b *books) waiting() []*task  { return b.where(func(k *task) bool { return k.on == nil }) }
func (b *books) stopping() []*task { return b.where(func(k *task) bool { return k.stopFor != "" }) }

func (b *books) task(id queue.JobID) *task {
	if i := slices.IndexFunc(b.tasks, func(k *task) bool { return k.ID == id }); i >= 0 {
		return b.tasks[i]
	}
	return nil
}

func (b *books) machine(id offer.AgentID) *machine {
	if i := slices.IndexFunc(b.machines, func(m *machine) bool { return m.id == id }); i >= 0 {
		return b.machines[i]
	}
	return nil
}

func except[T any](list []*T, gone ...*T) []*T {
	return slices.DeleteFunc(slices.Clone(list), func(k *T) bool { return slices.Contains(gone, k) })
}

// held returns what the jobs of a role and its sub-roles hold.
func held(running []*task, name role.Name) (sum amounts) {
	for _, k := range running {
		if k.Role.IsWithin(name) {
			sum = sum.plus(k.needs, k.Count)
		}
	}
	return sum
}

// free returns the free unreserved and reserved resources of m, and the used part of each device.
func (m *machine) free(running []*task) (open, reserved amounts, devices map[int]int) {
	open, reserved, devices = m.total, m.reserved, map[int]int{}
	for _, k := range running {
		for i, on := range k.on {
			if on != m {
				continue
			}
			open, reserved = open.plus(k.needs, -1).plus(k.reserved[i], 1), reserved.plus(k.reserved[i], -1)
			if k.devices != nil {
				for _, d := range k.devices[i] {
					devices[d] += min(k.needs[gpu], 1000)
				}
			}
		}
	}
	return open, reserved, devices
}

func (m *machine) gpus() int { return (m.total[gpu] + m.reserved[gpu]) / 1000 }

// roomIn returns how many members of k fit into resource r of m.
func (m *machine) roomIn(r int, k *task, running []*task) int {
	open, reserved, devices := m.free(running)
	if k.Role.IsWithin(m.owner) {
		open = open.plus(reserved, 1)
	}
	n, need := max(open[r], 0)/k.needs[r], k.needs[r]
	if r != gpu {
		return n
	}
	parts := 0
	for d := range m.gpus() {
		parts += (1000 - devices[d]) / min(need, 1000)
	}
	return min(n, parts/max(need/1000, 1))
}

// room returns how many members of k fit on m, without regard to maintenance.
func (m *machine) room(k *task, running []*task) int {
	if m.drained || !m.suits(k) {
		return 0
	}
	n := k.Count
	if k.Apart {
		n = 1
	}
	for r, need := range k.needs {
		if need > 0 {
			n = min(n, m.roomIn(r, k, running))
		}
	}
	return n
}

// isDown reports whether k would run on m during its maintenance.
func (m *machine) isDown(k *task, now offer.Time) bool {
	w := m.window
	over := w.Duration != offer.Endless && now >= w.Start.Add(w.Duration)
	return !w.IsZero() && !over && (now >= w.Start || k.Takes > 0 && now.Add(k.Takes) > w.Start)
}

func (b *books) hasAgents(k *task, running []*task, usable func(*machine) bool) bool {
	n := 0
	for _, m := range b.machines {
		if usable(m) {
			n += m.room(k, running)
		}
	}
	return n >= k.Count
}

func path(name role.Name) []role.Name { return append([]role.Name{name}, name.Ancestors()...) }

func (b *books) exceedsLimit(k *task, running []*task, name role.Name, r int) bool {
	limit := b.limits[name][r]
	return k.Role.IsWithin(name) && limit > 0 && k.needs[r] > 0 && held(running, name)[r]+k.all()[r] > limit
}

// charged returns what the jobs below a role hold, and what is missing to meet the guarantees below it. "" is the root.
func (b *books) charged(running []*task, name role.Name, r int) (sum int) {
	for _, k := range running {
		if k.Role == name {
			sum += k.all()[r]
		}
	}
	for _, kid := range someRoles {
		if parent, _ := kid.Parent(); parent == name {
			sum += max(b.guarantees[kid][r], b.charged(running, kid, r))
		}
	}
	return sum
}

// harmsGuarantees reports whether k would take resource r that the guarantee of another role needs.
func (b *books) harmsGuarantees(k *task, running []*task, r int) bool {
	if b.cfg.Reclaim&queue.ForGuarantees != 0 {
		if !k.Protected {
			return false
		}
		running = slices.DeleteFunc(slices.Clone(running), func(k *task) bool { return !k.Protected })
	}
	with := append(slices.Clone(running), k)
	missing := func(list []*task) int {
		n := b.charged(list, "", r)
		for _, k := range list {
			n -= k.all()[r]
		}
		return n
	}
	free := 0
	for _, m := range b.machines {
		if open, _, _ := m.free(running); !m.drained {
			free += max(open[r], 0)
		}
	}
	if b.charged(with, "", r) > b.charged(running, "", r) && missing(with) > 0 && free-k.all()[r] < missing(with) {
		return true
	}
	return slices.ContainsFunc(path(k.Role), func(name role.Name) bool {
		after := b.charged(with, name, r)
		return b.limits[name][r] > 0 && after > b.charged(running, name, r) && after > b.limits[name][r]
	})
}

func (b *books) quotaAllows(k *task, running []*task) bool {
	for r, need := range k.needs {
		over := func(name role.Name) bool { return b.exceedsLimit(k, running, name, r) }
		if need > 0 && (slices.ContainsFunc(path(k.Role), over) || !b.mixed && b.harmsGuarantees(k, running, r)) {
			return false
		}
	}
	return true
}

// fits reports whether k could start now beside these jobs.
func (b *books) fits(k *task, running []*task) bool {
	return b.hasAgents(k, running, func(m *machine) bool { return !m.isDown(k, b.now) }) && b.quotaAllows(k, running)
}

// isNever reports whether k could not start even if no job ran, and no machine were drained or in maintenance.
func (b *books) isNever(k *task) bool { return b.inService().isStranded(k) }

// inService returns books whose machines are neither drained nor in maintenance.
func (b *books) inService() *books {
	all := *b
	all.machines = nil
	for _, m := range b.machines {
		o := *m
		o.drained, o.window = false, offer.Window{}
		all.machines = append(all.machines, &o)
	}
	return &all
}

// isStranded reports whether k could not start even if no job ran.
func (b *books) isStranded(k *task) bool {
	usable := func(m *machine) bool { return m.window.Duration != offer.Endless || !m.isDown(k, b.now) }
	return !b.hasAgents(k, nil, usable) || !b.quotaAllows(k, nil)
}

// share returns the weighted dominant share of a role.
func (b *books) share(holds amounts, name role.Name) (share float64) {
	var total amounts
	for _, m := range b.machines {
		total = total.plus(m.total, 1).plus(m.reserved, 1)
	}
	for r := range total {
		if total[r] > 0 && (b.cfg.Share == nil || r == 0) {
			share = max(share, float64(holds[r])/float64(total[r]))
		}
	}
	if w := b.weights[name]; w > 0 {
		return share / w
	}
	return share
}

// cpuShare is a Config.Share that counts only cpus.
func cpuShare(held, total resource.Quantities) float64 {
	if total.Get("cpus") == 0 {
		return 0
	}
	return float64(held.Get("cpus")) / float64(total.Get("cpus"))
}

func minutes(n int) time.Duration { return time.Duration(n) * time.Minute }

// canStart is like fits, but under Pull it also needs agents that ask.
func (b *books) canStart(k *task, running []*task) bool {
	n := 0
	for _, m := range b.machines {
		if !m.isDown(k, b.now) {
			n += min(m.room(k, running), m.asks)
		}
	}
	return b.fits(k, running) && (!b.cfg.Pull || n >= k.Count)
}

// idleWorkers returns the workers of m that these jobs leave.
func (m *machine) idleWorkers(running []*task) int {
	n := m.workers
	for _, k := range running {
		n -= len(k.on) - len(except(k.on, m))
	}
	return n
}

// fitsWithWorkers is like fits, but with fewWorkers it also needs workers that these jobs leave.
func (b *books) fitsWithWorkers(k *task, running []*task) bool {
	n := 0
	for _, m := range b.machines {
		if !m.isDown(k, b.now) {
			n += min(m.room(k, running), m.idleWorkers(running))
		}
	}
	return b.fits(k, running) && (!b.fewWorkers || n >= k.Count)
}

// keyBlockers returns the running jobs that fill the key of k, or else the waiting ones that have it before k.
func (b *books) keyBlockers(k *task) []*task {
	if k.Key == "" {
		return nil
	}
	if running := b.where(func(l *task) bool { return l.Key == k.Key && l.on != nil }); len(running) >= max(k.KeyLimit, 1) {
		return running
	}
	return b.where(func(l *task) bool {
		return l.Key == k.Key && l.on == nil && l.number < k.number && !l.Hold && !b.isSkipped(l)
	})
}

// isSkipped reports whether k can never start. If it has started before, only a limit counts.
func (b *books) isSkipped(k *task) bool {
	for r := range kinds {
		tooSmall := func(name role.Name) bool { return b.limits[name][r] > 0 && k.Count*k.needs[r] > b.limits[name][r] }
		if slices.ContainsFunc(path(k.Role), tooSmall) {
			return true
		}
	}
	return k.attempt == 0 && b.isNever(k)
}

func (b *books) isInLobby(k *task) bool { return k.Hold || len(b.keyBlockers(k)) > 0 }
