package queue_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file compares what roles hold over time with a model of weighted shares. The model uses no code of the queue.

// lab is a cluster whose users always have jobs of one kind waiting.
type lab struct {
	hosts     []labHost
	users     []labUser
	weights   map[role.Name]float64
	estimates bool
	reclaim   queue.Reclaim
}

type labHost struct {
	cpus, gpus int
	rack       string
	service    bool // a service has one more cpu
}

type labUser struct {
	role              role.Name
	cpus, gpus, nodes int
	rack              string
	minutes, comes    int
}

func drawLab(seed uint64) lab {
	r := rand.New(rand.NewPCG(seed, 59))
	of := func(list ...int) int { return list[r.IntN(len(list))] }
	l := lab{weights: map[role.Name]float64{}, estimates: seed%3 == 1}
	if seed%6 == 2 {
		l.reclaim = queue.ForShares
	}
	gpus := of(0, 0, 4)
	for i := range 8 + r.IntN(10) {
		h := labHost{cpus: of(4, 8, 8), rack: "ab"[i%2:][:1], service: r.IntN(8) == 0}
		if i < 2 {
			h.gpus = gpus
		}
		l.hosts = append(l.hosts, h)
	}
	names := []role.Name{"a/x", "a/y", "a/z", "b/x", "b/y", "c", "d"}
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	for i, name := range names[:2+r.IntN(4)] {
		u := labUser{role: name, cpus: of(1, 2, 4), nodes: 1, minutes: of(20, 40, 60), comes: of(1, 30, 100)}
		switch kind := r.IntN(6); {
		case i == 0:
			u.cpus, u.comes = 1, 1
		case i == 1:
			u.cpus = of(4, 4, 8)
		case kind == 0:
			u.rack = "a"
		case kind == 1:
			u.nodes = of(2, 3)
		case kind == 2 && gpus > 0:
			u.gpus = 1
		}
		l.users, l.weights[name] = append(l.users, u), float64(of(1, 1, 4))
	}
	l.weights["a"] = float64(of(1, 1, 3))
	return l
}

// share returns the dominant share of so many jobs of each user, counting the users within a role.
func (l *lab) share(jobs []float64, within role.Name) float64 {
	var cpus, gpus, allCPUs, allGPUs float64
	for _, h := range l.hosts {
		allCPUs, allGPUs = allCPUs+float64(h.cpus), allGPUs+float64(h.gpus)
		if h.service {
			allCPUs++
		}
	}
	for i, u := range l.users {
		if u.role.IsWithin(within) {
			cpus, gpus = cpus+jobs[i]*float64(u.cpus*u.nodes), gpus+jobs[i]*float64(u.gpus*u.nodes)
		}
	}
	return max(cpus/allCPUs, gpus/max(allGPUs, 1))
}

// fill gives the empty hosts away job by job, and returns the jobs of each user. Ties and the choice of hosts are luck.
func (l *lab) fill(r *rand.Rand) []float64 {
	hosts, jobs, open := slices.Clone(l.hosts), make([]float64, len(l.users)), r.Perm(len(l.users))
	r.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	weighted := func(name role.Name) float64 { return l.share(jobs, name) / cmp.Or(l.weights[name], 1) }
	for len(open) > 0 {
		poorest := slices.MinFunc(open, func(i, j int) int {
			a, b := branches(l.users[i].role, l.users[j].role)
			return cmp.Compare(weighted(a), weighted(b))
		})
		u := l.users[poorest]
		var on []*labHost
		for i := range hosts {
			if h := &hosts[i]; len(on) < u.nodes && h.cpus >= u.cpus && h.gpus >= u.gpus && cmp.Or(u.rack, h.rack) == h.rack {
				on = append(on, h)
			}
		}
		if len(on) < u.nodes {
			open = slices.DeleteFunc(open, func(i int) bool { return i == poorest })
			continue
		}
		for _, h := range on {
			h.cpus, h.gpus = h.cpus-u.cpus, h.gpus-u.gpus
		}
		jobs[poorest]++
	}
	return jobs
}

// due returns the fewest jobs that each user gets in the model.
func (l *lab) due() []float64 {
	least := slices.Repeat([]float64{math.Inf(1)}, len(l.users))
	for try := range uint64(10) {
		for i, jobs := range l.fill(rand.New(rand.NewPCG(try, 0))) {
			least[i] = min(least[i], jobs)
		}
	}
	return least
}

func (l *lab) newFloor(t *testing.T) *floor {
	cfg := queue.Config{Reclaim: l.reclaim}
	for name, weight := range l.weights { // any order: the names differ
		cfg.Weights = append(cfg.Weights, role.Weight{Role: name, Weight: weight})
	}
	f := newFloor(t, cfg)
	for i, h := range l.hosts {
		spec := offer.AgentSpec{ID: agentID(i), Total: scalars(h.cpus, 0, h.gpus)}
		spec.Attributes, _ = resource.ParseAttributes("rack:" + h.rack)
		if h.service {
			spec.Total = scalars(h.cpus+1, 0, h.gpus)
			f.add(1, "web", 1, 0, protected, func(j *queue.Job) { j.Hosts = []offer.AgentID{spec.ID} })
		}
		f.must(f.AddAgent(0, spec))
	}
	f.settle()
	return f
}

// play returns the mean jobs of each user, after the first jobs have ended several times over.
func (l *lab) play(t *testing.T, seed uint64) []float64 {
	const from, until = 500, 900 // minutes
	f, r, held := l.newFloor(t), rand.New(rand.NewPCG(seed, 1)), make([]float64, len(l.users))
	for minute := range until {
		for i, u := range l.users {
			for minute >= u.comes && f.waiting[u.role]*u.cpus < 8*len(l.hosts) {
				f.add(1, u.role, u.cpus, minutes(u.minutes/2+r.IntN(u.minutes)), count(u.nodes), apart, func(j *queue.Job) {
					j.Needs = scalars(u.cpus, 0, u.gpus)
					if u.rack != "" {
						rack := offer.Constraint{Name: "rack", Is: offer.Equals, Value: u.rack}
						j.Constraints = []offer.ConstraintGroup{{Attributes: []offer.Constraint{rack}}}
					}
					if l.estimates {
						j.Takes = minutes(u.minutes * 3 / 2)
					}
				})
			}
			if minute >= from {
				held[i] += float64(f.cpus(u.role)) / float64(u.cpus*u.nodes*(until-from))
			}
		}
		f.pass(time.Minute)
	}
	require.NoError(t, f.Check())
	return held
}

// Each user usually lacks at most a tenth of what the model says, plus the largest job, as docs/queue/README.md promises.
// Little room stays idle for that.
func TestPropertyMixedRolesGetWhatTheyAreDue(t *testing.T) {
	// 22 of 2,700 labs miss a bound, mostly with large jobs beside many small ones, as Backfill says. That is 2.4 misses in a run, and
	// more than 10 in one run of 20,000.
	misses := long.Tolerate(t, 0, 10)
	eachSeed(t, 300, 4, func(seed uint64) {
		l := drawLab(seed)
		held, due := l.play(t, seed), l.due()
		largest, used, usable := 0, 0.0, 0.0
		for _, u := range l.users {
			largest = max(largest, u.cpus*u.nodes)
		}
		for i, u := range l.users {
			size := float64(u.cpus * u.nodes)
			used, usable = used+held[i]*size, usable+due[i]*size
			story := fmt.Sprintf("seed %d: %s holds %.1f of %v jobs\nall hold %.1f of %v\n%+v", seed, u.role, held[i], due[i], held, due, l)
			assert.GreaterOrEqual(misses, held[i]*size, 0.9*due[i]*size-float64(largest), story)

			// A job that is larger than its role's share can wait for longer than a lab runs, as Backfill says.
			if mayBeOversized := due[i] == 1; mayBeOversized {
				assert.Positive(misses, held[i], story)
			} else {
				require.False(t, held[i] == 0 && due[i] > 0, story)
			}
		}
		assert.Greater(misses, used, 0.85*usable, "seed %d: %+v", seed, l)
	})
}

// Three teams run jobs for a whole machine, and each has a fair share of 13.9 of 500 cpus. Beside many small jobs they get less.
// docs/queue/README.md recommends a guarantee.
func TestAGuaranteeHelpsJobsForAWholeMachine(t *testing.T) {
	long.Only(t, "plays 125 machines")
	teams := []role.Name{"lab/ann", "lab/bob", "lab/cy"}

	leastCPUs := func(quotas ...quota.Config) float64 {
		const step, steps = 3 * time.Second, 4000 // with longer steps, so many jobs end together that whole machines come free
		f := newFloor(t, queue.Config{Quota: quotas}, slices.Repeat([]string{"cpus:4"}, 125)...)
		random := rand.New(rand.NewPCG(1, 60))
		refill := func(name role.Name, cpus int, mean time.Duration) {
			for f.waiting[name]*cpus < 70 {
				f.add(1, name, cpus, mean/2+time.Duration(random.Int64N(int64(mean))))
			}
		}

		held := make([]float64, len(teams))
		for range steps {
			for i := range 8 {
				refill(role.Name(fmt.Sprint("small", i)), 1, 20*time.Minute)
			}
			f.pass(step)

			refill("lab/di", 2, 3*time.Minute)
			for i, name := range teams {
				refill(name, 4, 10*time.Minute)
				held[i] += float64(f.cpus(name)) / steps
			}
		}
		return slices.Min(held)
	}

	quotas := []quota.Config{quotaOf("lab", "cpus:36", "")}
	for _, name := range teams {
		quotas = append(quotas, quotaOf(string(name), "cpus:12", ""))
	}

	without, with := leastCPUs(), leastCPUs(quotas...)
	t.Logf("%.1f cpus without a guarantee, and %.1f with it", without, with)
	require.Greater(t, with, 11.5)
}
