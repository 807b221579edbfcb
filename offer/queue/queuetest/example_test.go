package queuetest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/queuetest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

// printing stands for a test, and prints the cause from the report of a failure.
type printing struct{ testing.TB }

func (printing) Helper() {}

func (printing) Errorf(format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		if strings.HasPrefix(line, "The probable cause") {
			fmt.Print(line)
		}
	}
}

// Team a takes all gpus before it has its guarantee of cpus, so team b starves. Without Replay, Check searches for such a history. In your
// own test, t is the *testing.T.
func ExampleCheck() {
	t := printing{}
	guarantee, _ := quota.Parse("a", "cpus:40", "")
	queuetest.Check(t, queue.Config{Quota: []quota.Config{guarantee}}, queuetest.Machines(4, "cpus:32;gpus:8"), queuetest.Replay(
		queuetest.Stream{Job: queue.Job{Role: "a", Needs: resource.MustParse("cpus:1;gpus:1")}, Runs: time.Hour},
		queuetest.Stream{Job: queue.Job{Role: "b", Needs: resource.MustParse("cpus:4;gpus:1")}, Runs: time.Hour},
	))
	// Output: The probable cause is the guarantee of cpus:40 for a: without it, this history passes.
}
