package offertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file has the cases of CheckFairness: it draws them, plays them on an allocator, and makes them smaller.

// size is a number of cpus and of GB.
type size [2]int

func (z size) plus(y size) size { return size{z[0] + y[0], z[1] + y[1]} }
func (z size) times(n int) size { return size{z[0] * n, z[1] * n} }

// fitsInto returns how many tasks of size z fit into room.
func (z size) fitsInto(room size) int { return min(room[0]/z[0], room[1]/z[1]) }

// needs returns how many tasks of size z it takes to be as large as y in both resources.
func (z size) needs(y size) int { return max((y[0]+z[0]-1)/z[0], (y[1]+z[1]-1)/z[1]) }

func (z size) String() string {
	if z[0] == 1 {
		return fmt.Sprintf("1 cpu and %d GB", z[1])
	}
	return fmt.Sprintf("%d cpus and %d GB", z[0], z[1])
}

func (z size) resources() resource.Resources {
	return resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", z[0], 1024*z[1]))
}

var userNames = [...]string{"A", "B", "C"}

// market is one case: a cluster, and the task of each user.
type market struct {
	total size
	users int
	task  [len(userNames)]size
}

// taskCounts has the number of tasks that each user runs.
type taskCounts [len(userNames)]int

// oneOfEach returns the sum of one task of every user.
func (m market) oneOfEach() (sum size) {
	for _, t := range m.task[:m.users] {
		sum = sum.plus(t)
	}
	return sum
}

// allowance returns how many tasks user i may win or lose because tasks are whole.
func (m market) allowance(i int) int { return m.task[i].needs(m.oneOfEach()) }

// equalPart returns how many tasks of user i fit into an equal part of the cluster.
func (m market) equalPart(i int) int { return m.task[i].times(m.users).fitsInto(m.total) }

// surely is like equalPart, after one task of every user is set aside.
func (m market) surely(i int) int {
	return m.task[i].times(m.users).fitsInto(m.total.plus(m.oneOfEach().times(-1)))
}

// lies returns false sizes for the task of the first user: too much of either resource or of both, and as little as possible.
func (m market) lies() []size {
	t := m.task[0]
	return []size{{2 * t[0], t[1]}, {t[0], 2 * t[1]}, t.times(3), {1, 1}}
}

// without returns m without user i.
func (m market) without(i int) market {
	copy(m.task[i:], m.task[i+1:])
	m.users--
	m.task[m.users] = size{}
	return m
}

// tell describes m and what each user got, and ends with the complaint.
func (m market) tell(got taskCounts, complaint string, args ...any) string {
	var b strings.Builder
	fmt.Fprintf(&b, "on a cluster of %s\n", m.total)
	for i, t := range m.task[:m.users] {
		fmt.Fprintf(&b, "  user %s, with tasks of %s, runs %s (%s)\n", userNames[i], t, countTasks(got[i]), t.times(got[i]))
	}
	return b.String() + fmt.Sprintf(complaint, args...)
}

func countTasks(n int) string {
	if n == 1 {
		return "1 task"
	}
	return fmt.Sprint(n, " tasks")
}

// These limits keep CheckFairness below a second.
const (
	searchedMarkets = 60
	smallerMarkets  = 200 // tried for one property
)

// randomMarkets draws cases. Their clusters hold some dozens of tasks, so that an unfair share is more than the allowance.
func randomMarkets(seed uint64, count int) []market {
	random := rand.NewPCG(seed, 0)
	draw := func(least, most int) int { return least + int(random.Uint64()%uint64(most-least+1)) }
	list := make([]market, count)
	for i := range list {
		m := market{users: 2 + i%3/2, total: size{30 * draw(3, 8), 30 * draw(3, 8)}}
		for u := range m.users {
			m.task[u] = size{draw(1, 5), draw(1, 5)}
		}
		list[i] = m
	}
	return list
}

// smaller returns the cases that are one step smaller than m, with the largest steps first.
func (m market) smaller() (list []market) {
	for i := 0; i < m.users && m.users > 2; i++ {
		list = append(list, m.without(i))
	}
	for _, part := range []int{2, 5, 20} {
		cpus, mem := max(m.total[0]/part, 1), max(m.total[1]/part, 1)
		for _, less := range []size{{cpus, mem}, {cpus, 0}, {0, mem}} {
			x := m
			x.total = m.total.plus(less.times(-1))
			list = append(list, x)
		}
	}
	for r := range m.total {
		all := m
		for i := range m.users {
			x := m
			x.task[i][r]--
			all.task[i][r]--
			list = append(list, x)
		}
		list = append(list, all)
	}
	return slices.DeleteFunc(list, func(x market) bool {
		return slices.ContainsFunc(x.task[:x.users], func(t size) bool { return min(t[0], t[1]) < 1 }) || x.oneOfEach().fitsInto(x.total) < 1
	})
}

// search plays cases on allocators of one configuration.
type search struct {
	newConfig func() offer.Config
	known     map[market]taskCounts
	err       error // the first one
}

// smallest returns the text of check for the smallest failing case that it finds, and "" if all cases pass.
func (s *search) smallest(markets []market, check func(market) string) string {
	fails := func(m market) bool { return s.err == nil && check(m) != "" }
	at := slices.IndexFunc(markets, fails)
	if at < 0 {
		return ""
	}
	m := markets[at]
	for tried := 0; tried < smallerMarkets && at >= 0; tried += at + 1 {
		steps := m.smaller()
		if at = slices.IndexFunc(steps, fails); at >= 0 {
			m = steps[at]
		}
	}
	return check(m)
}

// tasks returns how many tasks each user of m starts.
func (s *search) tasks(m market) taskCounts {
	got, known := s.known[m]
	if !known && s.err == nil {
		got, s.err = m.play(s.newConfig())
		s.known[m] = got
	}
	return got
}

// play lets the users start one task on each offer, until no task fits or 20 runs in a row start none.
func (m market) play(cfg offer.Config) (got taskCounts, err error) {
	a, err := offer.New(cfg)
	if err != nil {
		return got, err
	}
	var tasks []resource.Resources
	for i, name := range userNames[:m.users] {
		tasks = append(tasks, m.task[i].resources())
		if err := a.AddFramework(0, offer.FrameworkSpec{ID: offer.FrameworkID(name), Roles: []role.Name{role.Name(name)}}); err != nil {
			return got, err
		}
	}
	if err := a.AddAgent(0, offer.AgentSpec{ID: "a1", Total: m.total.resources()}); err != nil {
		return got, err
	}
	var batch offer.Batch
	now, free := offer.Time(0), m.total
	hasRoom := func(t size) bool { return t.fitsInto(free) > 0 }
	for idle := 0; idle < 20 && slices.ContainsFunc(m.task[:m.users], hasRoom); idle++ {
		due, ok := a.NextDeadline()
		if !ok {
			break
		}
		now = max(now, due)
		batch.Reset()
		a.Poll(now, &batch)
		for _, o := range batch.Offers {
			i, reply := slices.Index(userNames[:], string(o.Framework)), offer.Reply{RefuseFor: 24 * time.Hour}
			if o.Resources.Contains(tasks[i]) {
				reply = offer.Reply{Used: tasks[i], RefuseFor: offer.NoRefusal}
				got[i], free, idle = got[i]+1, free.plus(m.task[i].times(-1)), 0
			}
			if _, err := a.Answer(now, reply, o.ID); err != nil {
				return got, err
			}
		}
	}
	return got, nil
}
