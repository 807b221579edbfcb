package offertest

import (
	"math/rand/v2"
	"time"

	"github.com/proffer-go/proffer/transport/inproc"
)

// WithMaintenance makes [CheckScheduler] add up to three of these faults to those of each seed. Use it for any scheduler that has
// volumes or reservations, or that should leave a machine before its maintenance.
//
//   - An agent shuts down gracefully and starts again: "1m stop-agent agent-1 for 30s". It keeps its host name, reservations and
//     volumes, but gets a new id.
//   - An operator announces a maintenance window 2 to 10 minutes ahead: "1m maintenance agent-1 by 5m for 10m". Schedulers get inverse
//     offers. When the window begins, the agent is shut down, whatever they have answered. Afterwards it returns with a new id.
//   - An agent is crashed, powered off or partitioned for 16 to 45 minutes, which is longer than executors wait for it.
//
// These faults are shrunk like all others, and [WithFaults] replays them with or without this option.
//
// Staying on a machine during its maintenance is not a [Mistake], because a task with a volume has to. If your tasks should leave in time,
// check that with [Cluster.Always].
func WithMaintenance() Option { return func(c *config) { c.maintenance = true } }

// drawMaintenance draws the faults of WithMaintenance. It has its own random stream, so the seed's other faults stay as they are.
func drawMaintenance(seed uint64, t inproc.Targets) (faults inproc.Schedule) {
	rng := rand.New(rand.NewPCG(seed, 6))
	for i := range 1 + rng.Uint64N(3) {
		turn := (seed + i) % 3 // so that any three seeds in a row have every kind
		t.Kinds = [][]inproc.Kind{{inproc.StopAgent}, {inproc.Maintenance}, {inproc.Reboot}}[turn]

		for _, f := range inproc.RandomSchedule(rng.Uint64(), 1, t) {
			if f.Kind == inproc.Reboot {
				f.Kind = []inproc.Kind{inproc.Reboot, inproc.Kill, inproc.Cut}[rng.IntN(3)]
				f.For = time.Duration(16+rng.IntN(30)) * time.Minute
			}
			if f.Kind == inproc.Cut {
				f.B = t.Masters[0]
			}
			faults = append(faults, f)
		}
	}
	return faults
}
