package inproc_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/inproc"
)

// outages are ways to cut the contact between agent-1 and its master for a time. Repeated faults hit the link that exists at that
// time.
var outages = map[string]func(d time.Duration) inproc.Schedule{
	"cut":               func(d time.Duration) inproc.Schedule { return always(inproc.Cut, "agent-1", "master", 0, d) },
	"stall":             func(d time.Duration) inproc.Schedule { return always(inproc.Stall, "agent-1", "master", 0, d) },
	"agent not heard":   func(d time.Duration) inproc.Schedule { return always(inproc.Mute, "agent-1", "master", 0, d) },
	"master not heard":  func(d time.Duration) inproc.Schedule { return always(inproc.Mute, "master", "agent-1", 0, d) },
	"links break":       func(d time.Duration) inproc.Schedule { return repeated(inproc.Break, 700*time.Millisecond, d) },
	"messages get lost": func(d time.Duration) inproc.Schedule { return repeated(inproc.Snip, 500*time.Millisecond, d) },
	"cut, then one way": func(d time.Duration) inproc.Schedule {
		return append(always(inproc.Cut, "agent-1", "master", 0, d/2), always(inproc.Mute, "agent-1", "master", d/2, d-d/2)...)
	},
	"cut, and the agent restarts": func(d time.Duration) inproc.Schedule {
		return append(always(inproc.Cut, "agent-1", "master", 0, d), inproc.Fault{At: d / 3, Kind: inproc.Kill, A: "agent-1", For: time.Second})
	},
	"one way, then cut": func(d time.Duration) inproc.Schedule {
		return append(always(inproc.Mute, "master", "agent-1", 0, d/2), always(inproc.Cut, "agent-1", "master", d/2, d-d/2)...)
	},
}

func always(k inproc.Kind, a, b msg.Node, at, d time.Duration) inproc.Schedule {
	return inproc.Schedule{{At: at, Kind: k, A: a, B: b, For: d}}
}

func repeated(k inproc.Kind, every, d time.Duration) (s inproc.Schedule) {
	for at := time.Duration(0); at < d; at += every {
		s = append(s, inproc.Fault{At: at, Kind: k, A: "agent-1", B: "master", Number: 1, For: min(every, d-at)})
	}
	return s
}

// docs/failures.md §1 row "agent out of reach": tasks of frameworks that checkpoint survive every kind of outage that ends 10 s
// before the master's timeout, for every length of that timeout.
func TestContactThatComesBackLosesNoTask(t *testing.T) {
	for name, outage := range outages {
		for _, pings := range []master.Config{{}, {PingTimeout: 3 * time.Second, MaxPings: 5}, {PingTimeout: 20 * time.Second, MaxPings: 1}, {PingTimeout: 2 * time.Minute, MaxPings: 3}} {
			t.Run(fmt.Sprintf("%s/%v x %d", name, pings.PingTimeout, pings.MaxPings), func(t *testing.T) {
				t.Parallel()
				for seed := range long.Seeds(t, long.Or(t, 5, 1)) {
					survives(t, seed+1, pings, outage)
				}
			})
		}
	}
}

func survives(t *testing.T, seed uint64, cfg master.Config, outage func(time.Duration) inproc.Schedule) {
	c := inproc.NewClusterOn(inproc.Config{Seed: seed, Latency: 50 * time.Millisecond, Jitter: 50 * time.Millisecond})
	defer c.Close()
	c.AddMaster(cfg)
	c.AddAgent("agent-1", machine(), workers)
	s := &recorder{}
	f := info("r")
	f.Checkpoint = true
	s.launch(task("t", "worker"))
	c.AddScheduler(f, s)
	c.Advance(10*time.Second + time.Duration(seed%6)*3*time.Second)
	require.Equal(t, "registered; t TASK_RUNNING ", s.heard())
	limit := 75 * time.Second
	if cfg.MaxPings > 0 {
		limit = cfg.PingTimeout * time.Duration(cfg.MaxPings)
	}
	c.Play(outage(limit-10*time.Second), func(f inproc.Fault) { c.RestartAgent(f.A) }, nil)
	c.Advance(2 * limit)
	require.NoError(t, c.Check())
	is, there := state(c, "t")
	require.True(t, there)
	require.Equal(t, msg.TaskRunning, is, "seed %d", seed)
	require.NotContains(t, s.heard(), "agent lost", "seed %d", seed)
}
