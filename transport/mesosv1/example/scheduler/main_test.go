package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// Whatever fails, the scheduler learns the end of both tasks.
func TestSchedulerUnderFaults(t *testing.T) {
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		s := &scheduler{executor: msg.ExecutorInfo{ID: "hello"}}
		c.Scheduler(exampletest.Info, s)
		return func() error {
			if s.launched != 2 || len(s.pending) > 0 {
				return fmt.Errorf("it has launched %d tasks, and waits for %v", s.launched, s.pending)
			}
			return nil
		}
	}, offertest.WithTasks(offertest.RunFor(2*time.Minute)))
}
