package queuetest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/queuetest"
	"github.com/proffer-go/proffer/resource"
)

func TestMachinesMayIdleBehindASemaphore(t *testing.T) {
	ann := queuetest.Stream{Runs: time.Minute}
	ann.Job = queue.Job{Role: "ann", Needs: resource.MustParse("cpus:1"), Semaphore: "vendor", SemaphoreLimit: 2}
	bob := ann
	bob.Job.Role = "bob"

	require.Empty(t, check(t, 1, 1, queue.Config{}, queuetest.Machines(2, "cpus:16"), queuetest.Replay(ann, bob)))
}
