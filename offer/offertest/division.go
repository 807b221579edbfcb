package offertest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// CheckDivision runs the checks of [CheckFairness] and [CheckWeights] on any allocator, such as your own scheduler or a paper's model.
// It fails the test once for each violated property, with the smallest counterexample that it found.
//
// It is for a loop that starts tasks. If your function returns an amount for each queue instead, test it with
// [github.com/proffer-go/proffer/role/quota/quotatest.Check]. Such a function leaves room for whole tasks unused, so CheckDivision would
// wrongly report it for [ParetoEfficiency].
//
// divide gets the resources of an empty cluster, and the size of one task of each role. Each role has an unlimited backlog. divide starts
// tasks until it would start no more, and returns their number for each role. It is called many times, and may change its arguments.
// The resources are cpus, mem in MiB, and in some cases gpus. A role that is not in weights has the weight 1. Some weights are
// fractional, such as 0.5 and 1.5. If your scheduler takes only whole numbers, double all weights, including that default.
//
// The check ends at a panic, and at an impossible result: more tasks than fit, a negative number, or tasks of an unknown role.
//
// It skips the properties in except. DRF itself lacks [ResourceMonotonicity], so most callers pass [Skip](ResourceMonotonicity). To skip a
// group of cases, pass its name, such as Skip("gpus"):
//
//	gpus        the cluster has gpus, and some or all roles need them
//	weights     the roles have weights; this includes sub-roles
//	sub-roles   the roles form a tree, such as eng/web and eng/db; the tasks of eng itself count as one more sub-role of weight 1
//
// A pass is no proof. The cluster is one machine, and no task ends. So the check cannot see fragmentation across machines, or anything
// that takes time, such as small tasks that starve a large one.
func CheckDivision(t TB, divide func(total resource.Quantities, task map[role.Name]resource.Quantities, weights []role.Weight) map[role.Name]int,
	except ...Property) {
	t.Helper()
	c := divisionCheck{t: t, divide: divide, excepted: slices.Clone(except)}
	if err := c.run(); err != nil {
		t.Errorf("offertest: %v", err)
	}
}

// The groups of cases that a caller of CheckDivision can skip.
const (
	casesWithGPUs     Property = "gpus"
	casesWithWeights  Property = "weights"
	casesWithSubRoles Property = "sub-roles"
)

// divisionCheck is one call of CheckDivision.
type divisionCheck struct {
	t        TB
	divide   divider
	excepted []Property // by the user, or because they were reported
}

// run reports each violated property. It returns an error if the check cannot go on.
func (c *divisionCheck) run() error {
	c.t.Helper()
	if err := c.validate(); err != nil {
		return err
	}
	logSkipped(c.t, c.excepted)

	if err := c.checkFairness(randomMarkets(1), ""); err != nil {
		return err
	}
	if !c.skips(casesWithGPUs) {
		if err := c.checkFairness(marketsWithGPUs(1), howToSkip(casesWithGPUs)); err != nil {
			return err
		}
	}

	if c.skips(casesWithWeights) {
		return nil
	}
	return c.checkWeights()
}

func (c *divisionCheck) validate() error {
	if c.divide == nil {
		return errors.New("CheckDivision needs a function that divides a cluster, but got nil")
	}

	known := []Property{casesWithGPUs, casesWithWeights, casesWithSubRoles}
	for _, check := range fairnessChecks {
		known = append(known, check.property)
	}
	for _, p := range c.excepted {
		if !slices.Contains(known, p) {
			return fmt.Errorf("CheckDivision does not check %q; leave that argument out, or pass one of %q", p, known)
		}
	}
	return nil
}

func (c *divisionCheck) skips(p Property) bool { return slices.Contains(c.excepted, p) }

// howToSkip returns the end of a report about a group of cases.
func howToSkip(group Property) string {
	return fmt.Sprintf("\nTo leave out the cases with %s, add the argument offertest.Skip(%q).", group, group)
}

// checkFairness searches from these markets. advice ends each report.
func (c *divisionCheck) checkFairness(markets []market, advice string) error {
	c.t.Helper()
	s := newSearch(c.divide.playOrShrink)
	for _, check := range fairnessChecks {
		if c.skips(check.property) {
			continue
		}

		text := s.counterexample(markets, func(m market) loss { return check.check(s, m) })
		if s.err != nil {
			return fmt.Errorf("%w%s", s.err, advice)
		}
		if text != "" {
			c.t.Errorf("%s: %s%s", check.property, text, advice)
			c.excepted = append(c.excepted, check.property)
		}
	}
	return nil
}

// checkWeights reports the first case in which a role misses its part.
func (c *divisionCheck) checkWeights() error {
	c.t.Helper()
	for _, roles := range weightCases {
		group := casesWithWeights
		if roles.isTree() {
			group = casesWithSubRoles
		}
		if c.skips(group) {
			continue
		}

		text, err := roles.withoutFrameworks().smallCounterexample(c.divide.fill)
		if err != nil {
			return fmt.Errorf("%w%s", err, howToSkip(group))
		}
		if text != "" {
			c.t.Errorf("weights: %s%s", text, howToSkip(group))
			return nil
		}
	}
	return nil
}

// divider is the function that CheckDivision tests.
type divider func(total resource.Quantities, task map[role.Name]resource.Quantities, weights []role.Weight) map[role.Name]int

// The ways in which a divider can fail without being unfair.
var (
	errDividePanics  = errors.New("divide panics")
	errUnknownRole   = errors.New("divide returns tasks of an unknown role")
	errNegativeCount = errors.New("divide returns a negative number of tasks")
	errOvercommitted = errors.New("divide starts more tasks than fit")
)

// playOrShrink plays m. If that fails, it returns the error of the smallest case that it finds to fail in the same way.
func (divide divider) playOrShrink(m market) (taskCounts, error) {
	got, err := m.play(divide.fill)
	if err == nil {
		return got, nil
	}

	causes := []error{errDividePanics, errUnknownRole, errNegativeCount, errOvercommitted}
	cause := causes[slices.IndexFunc(causes, func(cause error) bool { return errors.Is(err, cause) })]
	m.shrink(func(smaller market) bool {
		_, again := smaller.play(divide.fill)
		if !errors.Is(again, cause) {
			return false
		}

		err = again
		return true
	})
	return taskCounts{}, err
}

// fill is a filler for users with different roles. Its error wraps the way in which divide has failed, and describes the case.
func (divide divider) fill(total size, weights []role.Weight, users []busyUser) (err error) {
	tasks := make(map[role.Name]resource.Quantities, len(users))
	for _, u := range users {
		tasks[u.role] = u.task.quantities()
	}

	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v%s", errDividePanics, p, panicPlace())
		}
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, tellArguments(total, weights, users))
		}
	}()

	started := divide(total.quantities(), tasks, slices.Clone(weights))
	if err := checkPossible(started, total, users); err != nil {
		return err
	}

	for _, u := range users {
		*u.started = started[u.role]
	}
	return nil
}

// checkPossible returns an error unless the users can run these numbers of tasks on the cluster.
func checkPossible(started map[role.Name]int, total size, users []busyUser) error {
	free := total
	for _, name := range slices.Sorted(maps.Keys(started)) {
		count := started[name]
		i := slices.IndexFunc(users, func(u busyUser) bool { return u.role == name })

		switch {
		case count == 0:
			continue
		case count < 0:
			return fmt.Errorf("%w: %v", errNegativeCount, started)
		case i < 0:
			return fmt.Errorf("%w: %v has %q, which is not a key of its argument task", errUnknownRole, started, name)
		}

		task := users[i].task
		if room := task.fitsInto(free); count > room {
			return fmt.Errorf("%w: %v leaves room for %s of role %s", errOvercommitted, started, countTasks(room), name)
		}
		free = free.minus(task.times(count))
	}
	return nil
}

// tellArguments describes a call of a divider.
func tellArguments(total size, weights []role.Weight, users []busyUser) string {
	var b strings.Builder
	fmt.Fprintf(&b, "on a cluster of %s", total)
	for _, u := range users {
		fmt.Fprintf(&b, "\n  role %s has tasks of %s", u.role, u.task)
	}
	for _, w := range weights {
		fmt.Fprintf(&b, "\n  role %s has weight %v", w.Role, w.Weight)
	}
	return b.String()
}
