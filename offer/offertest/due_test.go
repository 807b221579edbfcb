package offertest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

const stillDue = "offers are still due: they take a few milliseconds, and Advance delivers them"

func TestACheckBeforeTheFirstOfferSaysThatItIsDue(t *testing.T) {
	for name, check := range map[string]func(*offertest.Cluster){
		"task":             func(c *offertest.Cluster) { c.CheckTask("task-1", msg.TaskRunning) },
		"finish":           func(c *offertest.Cluster) { c.Finish("task-1") },
		"operation":        func(c *offertest.Cluster) { c.CheckOperation("reserve", msg.OperationFinished) },
		"allocated":        func(c *offertest.Cluster) { c.CheckAllocated("web", "web", "cpus:1;mem:128") },
		"offers":           func(c *offertest.Cluster) { c.CheckOffers("web", 1) },
		"nothing":          func(c *offertest.Cluster) { c.CheckAllocated("web", "web", "") },
		"no offers":        func(c *offertest.Cluster) { c.CheckOffers("web", 0) },
		"only invariants":  func(c *offertest.Cluster) { c.Always(func() error { return nil }) },
		"an own assertion": func(c *offertest.Cluster) { require.Empty(t, c.Tasks()) },
	} {
		t.Run(name, func(t *testing.T) {
			r := &fakeTest{}
			c := offertest.New(r)
			c.Scheduler(web(), &runner{todo: []msg.TaskInfo{task("task-1")}})

			check(c)
			r.end()
			require.Len(t, r.said, 1)
			require.Contains(t, r.said[0], stillDue)
			require.Contains(t, r.logged[0], stillDue)
		})
	}
}

func TestNoOfferIsDueForAFrameworkThatCannotGetOne(t *testing.T) {
	r := &fakeTest{}
	c := offertest.New(r, offertest.WithAgents(1, "cpus(db):4;mem(db):1024"))
	c.Scheduler(web(), &runner{todo: []msg.TaskInfo{task("task-1")}})

	c.CheckOffers("web", 0)
	c.CheckAllocated("web", "web", "")
	r.end()
	require.Empty(t, r.said)
}

func TestATestThatRunsNoSchedulerNeedsNoOffer(t *testing.T) {
	r := &fakeTest{}
	offertest.New(r).Scheduler(web(), &runner{})

	r.end()
	require.Empty(t, r.said)
}

// startSleeper adds a scheduler that launches task-1 on its first offer, but only after that has expired.
func startSleeper(c *offertest.Cluster) {
	s := &sleeper{offers: make(chan []msg.Offer, 10), ended: make(chan struct{})}
	d := c.Scheduler(web(), s)

	go func() {
		offers := <-s.offers
		time.Sleep(2 * time.Minute)
		_ = framework.Answer(d, framework.Reply{Tasks: []msg.TaskInfo{task("task-1")}}, offers[0])
		_ = d.Suppress()
	}()
}

func TestAFailedCheckSaysThatAnOfferHasExpired(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		r := &fakeTest{}
		defer r.end()
		c := offertest.Live(r)
		startSleeper(c)

		c.Advance(3 * time.Minute)
		c.CheckTask("task-1", msg.TaskRunning)
		require.Contains(t, strings.Join(r.said, ""), "an offer has expired")
	})
}

func TestATestThatWaitsForAnExpiredOfferDoesNotHang(t *testing.T) {
	long.Only(t, "plays two days")
	const childMark = "PROFFER_TEST_HANGS"

	if os.Getenv(childMark) != "" {
		synctest.Test(t, func(t *testing.T) {
			startSleeper(offertest.Live(t))
			select {}
		})
	}

	child := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.timeout", "5m")
	child.Env = append(os.Environ(), childMark+"=1")
	out, err := child.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "panic: offertest: the test hangs")

	synctest.Test(t, func(t *testing.T) {
		c := offertest.Live(t)
		startSleeper(c)
		c.Advance(25 * time.Hour) // that is no hang
	})
}
