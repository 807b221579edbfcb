package replicas_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/offertest"
)

// By the real clock, the backoff after a crash would not be over.
func TestTheDefaultClockIsThatOfTheCluster(t *testing.T) {
	c := offertest.New(t, site(v2, "a1")...)
	cfg := web(1)
	cfg.Save = func([]byte) error { return nil }
	service := must(replicas.New(cfg, nil))
	c.Scheduler(service.Framework(), service)

	for range 6 {
		c.Advance(5 * time.Minute)
		require.Len(t, c.Tasks(), 1)
		c.Tasks()[0].Fail("crash")
	}
}
