package runs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

func TestServiceRestartsBesideAnotherUsersBacklog(t *testing.T) {
	var web *offertest.Task
	play := func(task *offertest.Task) {
		if task.Info.Name == "web.1" {
			web = task
			task.Running()
		} else {
			offertest.RunFor(time.Hour)(task)
		}
	}

	rules := offertest.WithRules(offer.DefaultRules(offer.V2))
	w := newWorld(t, offertest.New(t, offertest.WithAgents(3, "cpus:4;mem:128"), rules, offertest.WithTasks(play), offertest.WithEvents(0)), 1)
	w.start()
	w.submit("ann", job("web", 1, 2), restart)
	w.Advance(5 * time.Second)
	w.submit("bob", job("batch", 100, 1))
	w.Advance(time.Minute)

	for crash := range 4 {
		web.Fail("crash")
		web = nil

		began := w.Elapsed()
		for web == nil && w.Elapsed()-began < 20*time.Second {
			w.Advance(100 * time.Millisecond)
		}
		require.NotNil(t, web, "it stays down after crash %d", crash+1)
		t.Log("it is back after", w.Elapsed()-began)
		w.Advance(time.Second)
	}
}
