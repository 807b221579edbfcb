package offertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file has the cases of CheckFairness: it draws them, and changes them step by step.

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
	total  size
	users  int
	task   [len(userNames)]size
	absent string // a user who has left; the others keep their names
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

// lies returns false sizes for the task of the first user: too much of either resource or of both, much too little, and a
// shape that is less lopsided.
func (m market) lies() []size {
	t := m.task[0]
	return []size{{2 * t[0], t[1]}, {t[0], 2 * t[1]}, t.times(3), {(t[0] + 4) / 5, (t[1] + 4) / 5}, {max(t[0], t[1]/2), max(t[1], t[0]/2)}}
}

// without returns m without user i.
func (m market) without(i int) market {
	copy(m.task[i:], m.task[i+1:])
	m.users--
	m.task[m.users] = size{}
	return m
}

// tell describes m and what each user got, and ends with the complaint.
func (m market) tell(got taskCounts, complaint string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "on a cluster of %s\n", m.total)
	for i, t := range m.task[:m.users] {
		fmt.Fprintf(&b, "  user %s, with tasks of %s, runs %s (%s)\n", userNames[i], t, countTasks(got[i]), t.times(got[i]))
	}
	return b.String() + complaint
}

func countTasks(n int) string {
	if n == 1 {
		return "1 task"
	}
	return fmt.Sprint(n, " tasks")
}

const (
	plainMarkets    = 60
	lopsidedMarkets = 72
	largeMarkets    = 8
	largeNeed       = 16 // of a lopsided task
)

// randomMarkets draws the cases with which the search begins. Most clusters hold some dozens of tasks. The plain cases have small
// tasks, which give simple counterexamples. In the lopsided ones, each task needs much of one resource, and often little of the other.
// The large ones show a small bias. Their first user needs both resources equally, so it has nothing to spare in any fair division.
func randomMarkets(seed uint64) (list []market) {
	random := rand.NewPCG(seed, 0)
	draw := func(least, most int) int { return least + int(random.Uint64()%uint64(most-least+1)) }
	for i := range plainMarkets {
		m := market{users: 2 + i%3/2, total: size{30 * draw(3, 8), 30 * draw(3, 8)}}
		for u := range m.users {
			m.task[u] = size{draw(1, 5), draw(1, 5)}
		}
		list = append(list, m)
	}
	for i := range lopsidedMarkets {
		m := market{users: 3 - i%3/2, total: size{100 * draw(7, 9), 100 * draw(7, 9)}}
		for u := range m.users {
			m.task[u] = size{largeNeed, largeNeed}
			m.task[u][draw(0, 1)] = []int{1, 1, 2, 3, 5, 8}[draw(0, 5)]
		}
		list = append(list, m)
	}
	for i := range largeMarkets {
		m := market{users: 2, task: [3]size{{draw(2, 3), draw(2, 3)}, {draw(1, 2), draw(1, 2)}}}
		m.task[1][i%2] += draw(2, 4)
		m.total = m.task[0].times(draw(500, 700))
		list = append(list, m)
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

// reshaped returns the cases in which one need of one task is twice or half as large.
func (m market) reshaped() (list []market) {
	for i := range m.users {
		for r := range m.total {
			for _, need := range []int{2 * m.task[i][r], m.task[i][r] / 2} {
				if 1 <= need && need <= 2*largeNeed {
					x := m
					x.task[i][r] = need
					list = append(list, x)
				}
			}
		}
	}
	return list
}

// play returns how many tasks each user of m starts on an allocator.
func (m market) play(cfg offer.Config) (got taskCounts, err error) {
	var users []busyUser
	for i, name := range userNames[:m.users] {
		if name != m.absent {
			users = append(users, busyUser{offer.FrameworkID(name), role.Name(name), m.task[i], &got[i]})
		}
	}
	err = fill(cfg, m.total, nil, users)
	return got, err
}
