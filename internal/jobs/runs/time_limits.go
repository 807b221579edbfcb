package runs

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runner"
)

const timeLimitsPath = Path + "/time-limits"

// TimeLimits are a master's rules for the --time of new runs; 0: none. The master applies them to submitted runs, and proffer run to itself.
type TimeLimits struct {
	Default time.Duration `json:"default_ns,omitempty"`
	Max     time.Duration `json:"max_ns,omitempty"`
}

// Apply gives a run without a time limit the default, or else the maximum. It returns an error for a run above the maximum.
func (l TimeLimits) Apply(s *runner.Spec) error {
	if l.Max > 0 && s.Time > l.Max {
		return fmt.Errorf("--time %v is above the maximum of this cluster, %v; give a shorter --time", s.Time, l.Max)
	}
	s.Time = cmp.Or(s.Time, l.Default, l.Max)
	return nil
}

// TimeLimits asks the leader for its limits. answered is false if no master listens, or if the request is refused. A master without runs
// refuses it.
func (c *Client) TimeLimits(ctx context.Context) (limits TimeLimits, answered bool, err error) {
	limits, err = ask[TimeLimits](ctx, c, timeLimitsPath, nil)
	if final(err) || unreachable(err) {
		return limits, err == nil, nil
	}
	return limits, false, err
}
