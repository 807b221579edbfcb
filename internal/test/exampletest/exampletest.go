// Package exampletest runs offertest.CheckScheduler on the schedulers of Examples. Only tests import it.
package exampletest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

// Info describes a framework that outlasts every fault.
var Info = msg.FrameworkInfo{Name: "example", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour,
	Capabilities: msg.Capabilities{ReservationRefinement: true}}

// Check is like offertest.CheckScheduler, with fewer runs unless long tests are enabled. It discards what the scheduler prints, so the
// test must not be parallel.
func Check(t *testing.T, start func(*offertest.Cluster) func() error, opts ...offertest.Option) {
	t.Helper()
	nowhere, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer nowhere.Close()
	stdout := os.Stdout
	defer func() { os.Stdout = stdout }()
	os.Stdout = nowhere
	offertest.CheckScheduler(t, start, append(opts, offertest.WithRuns(long.OrMore(t, 400, long.Or(t, 30, 1))))...)
}

// Running returns the wish that n tasks run in the end.
func Running(c *offertest.Cluster, n int) func() error {
	return func() error {
		if got := len(c.Tasks()); got != n {
			return fmt.Errorf("%d tasks run, want %d", got, n)
		}
		return nil
	}
}
