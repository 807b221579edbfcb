package transporttest_test

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/transporttest"
)

// recorder is a TB that records failures.
type recorder struct {
	mu      sync.Mutex
	errors  []string
	cleanup []func()
}

func (r *recorder) Helper()             {}
func (r *recorder) Logf(string, ...any) {}
func (r *recorder) Errorf(f string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.errors = append(r.errors, fmt.Sprintf(f, args...))
}
func (r *recorder) Fatalf(f string, args ...any) { r.Errorf(f, args...); runtime.Goexit() }
func (r *recorder) Failed() bool                 { r.mu.Lock(); defer r.mu.Unlock(); return len(r.errors) > 0 }
func (r *recorder) Cleanup(f func())             { r.cleanup = append(r.cleanup, f) }

// record runs a check and returns its failures.
func record(c transporttest.Check, h transporttest.Harness) []string {
	return complaints(func(r *recorder) { c.Run(r, h) })
}

// complaints runs a check on its own goroutine, because the check may end it. It returns the failures.
func complaints(check func(*recorder)) []string {
	r, done := &recorder{}, make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			for i := len(r.cleanup) - 1; i >= 0; i-- {
				r.cleanup[i]()
			}
		}()
		check(r)
	}()
	<-done
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.errors
}

// inVirtualTime runs a test of something broken, so that the speed of the machine neither hides the fault nor passes for it.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Hour) // for the goroutines that the fault leaves behind
		test(t)
	})
}

func checkNamed(t *testing.T, name string) transporttest.Check {
	for _, c := range transporttest.Checks() {
		if c.Name == name {
			return c
		}
	}
	t.Fatalf("no check is named %q", name)
	return transporttest.Check{}
}

// Every check finds a transport that only breaks its promise.
// docs/design.md §5
func TestEveryCheckFailsABrokenTransport(t *testing.T) {
	faults := map[string][]fault{
		"DialUp":             {"two ups", "no up"},
		"DialDown":           {"dial unanswered", "two downs"},
		"DownOnce":           {"two downs", "no down", "message after down"},
		"Order":              {"swapped"},
		"AtMostOnce":         {"doubled"},
		"LossOnlyWithLink":   {"gap"},
		"HangAfterSends":     {"hang loses"},
		"NoReentry":          {"re-entry"},
		"OneCallAtATime":     {"concurrent"},
		"SendFromInbox":      {"send in inbox refused"},
		"NeverBlocks":        {"blocks when full", "never full"},
		"SlowReaderAlone":    {"reader delays all"},
		"Identity":           {"wrong peer", "wrong principal"},
		"Nobody":             {"zero node opens", "zero node dialed"},
		"InUse":              {"two open"},
		"NoLink":             {"no error without link"},
		"OpenContext":        {"context ends port"},
		"CloseEndsLinks":     {"close keeps links"},
		"CloseSilence":       {"close does not wait"},
		"CloseErrors":        {"no error after close"},
		"CloseLeavesNothing": {"goroutine left"},
		"EveryMessage":       {"gob", "field dropped"},
		"LargestMessage":     {"one byte less"},
		"BadMessage":         {"error of encoding hidden"},
		"Cluster":            {"gob", "dials once", "agent unreachable"},
	}
	for _, c := range transporttest.Checks() {
		require.NotEmpty(t, faults[c.Name], "check %s has no transport that breaks it", c.Name)
		require.NotEmpty(t, c.Promise)
	}
	for name, fs := range faults {
		c := checkNamed(t, name)
		for _, f := range fs {
			t.Run(name+"/"+strings.ReplaceAll(string(f), " ", "-"), func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					h := transporttest.Harness{Patience: time.Second, Fill: 20_000, Open: func() transport.Transport { return newBroken(t, f) }}
					if name == "Cluster" {
						h.Patience = time.Minute
					}
					require.NotEmpty(t, record(c, h), "the check lets a transport pass that breaks: %s", c.Promise)
				})
			})
		}
	}
}

// If a transport delivers every message twice, the check reports this once.
// docs/design.md §5
func TestABrokenPromiseIsSaidOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		h := transporttest.Harness{Fill: 20_000, Open: func() transport.Transport { return newBroken(t, "all doubled") }}
		var said []string
		for _, c := range transporttest.Checks() {
			if c.Name != "Cluster" { // it needs all promises
				said = append(said, record(c, h)...)
			}
		}
		require.Equal(t, []string{"message 0 arrived twice (and 299 more like it)"}, said)

		h.Open = func() transport.Transport { return newBroken(t, "re-entry") }
		all := strings.Join(record(checkNamed(t, "Order"), h), "\n") // with this fault, calls may also overlap
		require.Equal(t, 1, strings.Count(all, "on the sender's stack"), all)
	})
}

// Without a fault, the wrapper keeps all promises. So the checks above find the fault and not the wrapper.
// docs/design.md §5
func TestNoCheckFailsASoundTransport(t *testing.T) {
	for _, c := range transporttest.Checks() {
		t.Run(c.Name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c.Run(t, transporttest.Harness{Patience: time.Second, Fill: 20_000, Open: func() transport.Transport { return newBroken(t, "none") }})
			})
		})
	}
}

// The nodes of the cluster retry at random times. That must not fail a sound transport, even if it is slower than the retries.
func TestClusterPassesWithAnyLatency(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 300, 10)) {
		synctest.Test(t, func(t *testing.T) {
			cfg := inproc.Config{Seed: seed, Jitter: time.Millisecond << (seed % 10)}
			checkNamed(t, "Cluster").Run(t, transporttest.Harness{Patience: time.Minute, Open: func() transport.Transport { return inproc.NewLive(cfg) }})
		})
	}
}
