package daemon

import (
	"context"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/resource"
)

// joinPause is how long no agent must have joined before the master takes its cluster as complete.
const joinPause = 3 * time.Second

// watchExcluded calls warnOfExcluded once, when the agents have joined. An earlier check would warn whenever a machine without GPUs is first.
func (c *nodes) watchExcluded(names []string) {
	if len(names) == 0 {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if c.awaitAgents(ctx) == nil {
			c.warnOfExcluded(ctx, names)
		}
	}()

	c.closeLast(func() error {
		cancel()
		<-done
		return nil
	})
}

// awaitAgents waits until the master has agents, awaits none of its registry, and has had the same resources for joinPause.
func (c *nodes) awaitAgents(ctx context.Context) error {
	var before resource.Quantities
	for {
		var isComplete bool
		err := c.master.Do(ctx, func(m *master.Machine) {
			totals := m.Totals()
			isComplete = !totals.IsEmpty() && totals.Equal(before) && len(m.RecoveredAgents()) == 0
			before = totals
		})
		if err != nil || isComplete {
			return err
		}

		if err := sleep(ctx, joinPause); err != nil {
			return err
		}
	}
}

// warnOfExcluded logs the names of Rules.Excluded that no agent has. They are usually misspelled, as gpu for gpus.
func (c *nodes) warnOfExcluded(ctx context.Context, names []string) {
	var totals resource.Quantities
	if c.master.Do(ctx, func(m *master.Machine) { totals = m.Totals() }) != nil {
		return
	}

	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if totals.Get(name) == 0 {
			c.Log.Warn("a name that is excluded from fair sharing is no scalar resource of any agent; check its spelling",
				"name", name, "resources", totals.String())
		}
	}
}
