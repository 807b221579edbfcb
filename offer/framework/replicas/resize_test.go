package replicas_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// requireSize requires that each task has these needs, and that nothing else is reserved on its machine.
func requireSize(t *testing.T, p *program, needs string) {
	t.Helper()
	want := resource.MustParse(needs + ";disk:1000;ports:[1-1]").Quantities()

	require.Len(t, p.tasks(), p.cfg.Count)
	for _, task := range p.tasks() {
		require.Equal(t, want.String(), task.Info.Resources.Quantities().String())
		require.Equal(t, want.String(), reservedOn(p.c, string(task.Agent)).Quantities().String())
	}
}

func TestResizeOnAFullCluster(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		c := offertest.New(t, site(rules, "a1 b1 c1")...)
		p := start(c, database(3))
		p.awaitReady(t, time.Minute)
		addBacklog(c, rules)
		c.Advance(time.Minute)
		requireTasksBetween(p, 2, 3)
		before := p.Status().Replicas

		for _, needs := range []string{"cpus:2;mem:3000", "cpus:3;mem:512"} {
			p.resize(needs, needs)
			guarantee(c, "cpus:9;mem:9000") // the sizes exceed its fair share
			p.awaitReady(t, 15*time.Minute)
			requireSize(t, p, needs)
		}

		for i, old := range before {
			old.Version = p.cfg.Version
			requireSameData(t, old, p.replica(i))
		}

		c.Advance(12 * time.Minute)
		p.offered = nil
		c.Advance(5 * time.Minute)
		require.Empty(t, p.offered, "it still watches its reservations")
	})
}

func TestUndisturbedResizeEndsWithItsRollout(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1")...)
	p := start(c, database(2))
	p.awaitReady(t, time.Minute)

	c.Always(func() error {
		if why := p.replica(0).Why; strings.Contains(why, "Abandon") {
			return errors.New(why)
		}
		return nil
	})

	for _, needs := range []string{"cpus:2;mem:3000", "cpus:3;mem:512", "cpus:1;mem:64"} {
		p.resize(needs, needs)
		p.awaitReady(t, time.Minute)
		requireSize(t, p, needs)

		p.offered = nil
		c.Advance(2 * time.Minute)
		require.Empty(t, p.offered)
	}

	p.scale(0)
	require.NoError(t, p.Abandon(p.replica(1).Volume))
	p.await(t, 10*time.Second, func() bool { return p.Status().Abandoned == nil })
}

func TestTaskRunsUntilItsAgentHasStoredTheGrowth(t *testing.T) {
	c := offertest.New(t, site(v2, "a1")...)
	p := start(c, database(1))
	p.awaitReady(t, time.Minute)

	resume := c.Stall("a1", "master")
	p.resize("v2", "cpus:2;mem:2000")
	c.Advance(5 * time.Second)
	p.restart()
	c.Advance(5 * time.Second)
	require.Equal(t, replicas.Running, p.replica(0).State)

	resume()
	p.awaitReady(t, 10*time.Second)
	requireSize(t, p, "cpus:2;mem:2000")
}

func TestImpossibleSizeStopsNothing(t *testing.T) {
	for _, needs := range []string{"cpus:2;mem:64000", "cpus:5;mem:1024"} {
		c := offertest.New(t, site(v2, "a1 b1")...)
		p := start(c, database(2))
		p.awaitReady(t, time.Minute)
		addBacklog(c, v2)
		tasks := p.tasks()

		p.resize("huge", needs)
		c.Advance(10 * time.Minute)
		require.Equal(t, tasks, p.tasks())
		require.Contains(t, p.replica(0).Why, p.cfg.Needs.String())
		require.Len(t, c.Tasks(), 2+4, "the backlog loses resources")

		c.Fail(p.replica(1).Task, "restarts with its old size")
		c.Advance(10 * time.Second)
		requireSize(t, p, "cpus:2;mem:1024")

		p.restart()
		c.Advance(10 * time.Second)
		c.Fail(p.replica(1).Task, "its old version is unknown now")
		c.Advance(time.Minute)
		require.Len(t, p.tasks(), 1)
		require.Contains(t, p.replica(1).Why, p.cfg.Needs.String())

		p.resize("v1", "cpus:2;mem:1024")
		p.awaitReady(t, 10*time.Second)
		require.Equal(t, tasks[0], p.tasks()[0])
	}
}

// grownForABadVersion returns a service whose replica 1 has reserved more, and still runs its old task.
func grownForABadVersion(t *testing.T) *program {
	p := start(offertest.New(t, site(v2, "a1 b1")...), database(2))
	p.awaitReady(t, time.Minute)

	p.resize("crash", "cpus:2;mem:2000")
	p.c.Advance(time.Minute)
	require.Equal(t, resource.Whole(2000), reservedOn(p.c, p.replica(1).Host).Quantity("mem"))
	return p
}

func TestRollbackReleasesTheGrowth(t *testing.T) {
	p := grownForABadVersion(t)
	untouched := p.replica(1).Task

	p.restart()
	p.resize("v1", "cpus:2;mem:1024")
	p.awaitReady(t, time.Minute)
	requireSize(t, p, "cpus:2;mem:1024")
	require.Equal(t, untouched, p.replica(1).Task)
}

func TestAbandonReleasesTheGrowth(t *testing.T) {
	p := grownForABadVersion(t)
	addBacklog(p.c, v2)

	p.scale(0)
	for _, r := range p.Status().Replicas {
		require.NoError(t, p.Abandon(r.Volume))
	}
	p.restart()

	p.c.Advance(10 * time.Second)
	require.True(t, reservedOn(p.c, "a1").Add(reservedOn(p.c, "b1")).IsEmpty())
	p.await(t, 10*time.Minute, func() bool { return p.Status().Abandoned == nil })
}

func TestRollbackOfASmallerSizeNeedsNoFreeResources(t *testing.T) {
	c := offertest.New(t, site(v2, "a1")...)
	p := start(c, database(1))
	p.awaitReady(t, time.Minute)
	addBacklog(c, v2)

	p.resize("crash", "cpus:1;mem:64")
	c.Advance(time.Minute)
	p.resize("v1", "cpus:2;mem:1024")
	p.awaitReady(t, 5*time.Second)
}

// checked returns a database whose tasks have a readiness check.
func checked(count int) replicas.Config {
	cfg := database(count)
	plain := cfg.Task
	cfg.Task = func(r replicas.Replica) msg.TaskInfo {
		task := plain(r)
		check := msg.CheckInfo{TCP: &msg.TCPCheck{Port: r.Ports[0]}, Delay: time.Second, Interval: time.Second}
		task.HealthCheck = &msg.HealthCheckInfo{CheckInfo: check, Failures: msg.NeverKill}
		return task
	}
	return cfg
}

func TestRepairWaitsForGrowth(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1")...)
	p := start(c, checked(2))
	p.awaitReady(t, time.Minute)

	tasks := p.tasks()
	for _, task := range tasks {
		task.SetHealthy(false)
	}
	c.Advance(time.Minute)

	p.resize("huge", "cpus:2;mem:64000")
	c.Advance(5 * time.Minute)
	require.Equal(t, tasks, p.tasks())
	require.Regexp(t, "mem:64000.*unhealthy", p.replica(1).Why)

	p.resize("v3", "cpus:2;mem:2000")
	p.awaitReady(t, 5*time.Second)
}

// A replica that is scaled down takes a version without growing. If that size never fits, the next version must not wait behind it.
func TestReplicaLeavesAVersionThatItCannotStart(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1 c1 d1")...)
	p := start(c, database(2))
	p.awaitReady(t, time.Minute)
	addBacklog(c, v2)

	p.scale(1)
	p.resize("huge", "cpus:64;mem:1024")
	c.Advance(time.Minute)
	p.scale(2)
	c.Advance(time.Minute)

	p.resize("larger", "cpus:3;mem:1024")
	p.await(t, 15*time.Minute, func() bool { return p.running("larger") == 2 })
}
