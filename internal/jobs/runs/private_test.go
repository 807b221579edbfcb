package runs

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/offertest"
)

// Bob may see Ann's runs, but not her sandboxes. So no answer to him has text from her commands, in any state of a run.
func TestTextOfCommandsStaysPrivate(t *testing.T) {
	const secret = "s3cret"
	for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
		rng := rand.New(rand.NewPCG(seed, 0))
		w := newWorld(t, offertest.New(t, offertest.WithAgents(2, "cpus:2;mem:64;ports:[1-9]"), offertest.WithTasks(func(task *offertest.Task) {
			task.Running()
			task.After(time.Duration(1+rng.IntN(3))*time.Second, func() { task.Fail("cannot open " + secret) })
		})), seed)
		w.cfg.Authorize = func(r master.Request) error {
			if r.Action == master.AccessSandbox && r.Principal == "bob" {
				return errors.New("no rule allows it")
			}
			return nil
		}
		w.start()
		var ids []string
		for range 30 {
			switch step := rng.IntN(8); {
			case step < 4 || len(ids) == 0:
				s := job("a", 2, 1)
				s.Command, s.Dir, s.Env = []string{secret, secret}, "/"+secret, []runner.Pair{{Name: "TOKEN", Value: secret}}
				s.Many = []*runner.List{nil, s.Many, {First: 1, Count: 2, Items: []string{secret, secret}}}[rng.IntN(3)]
				ids = append(ids, w.submit("ann", s, Options{Restart: step == 0}))
			case step == 4:
				w.kill("ann", ids[rng.IntN(len(ids))])
			case step == 5:
				w.restart()
			}
			w.Advance(time.Duration(rng.IntN(3000)) * time.Millisecond)

			seenBy := func(principal string) string {
				rows, err := w.ask(func(s *Service) (any, error) { return s.list(principal, "", true, len(ids)), nil })
				require.NoError(t, err)
				require.Len(t, rows, len(ids))
				text := fmt.Sprint(rows)
				for _, id := range ids {
					text += string(encode(w.report(principal, id)))
				}
				return text
			}
			require.Contains(t, seenBy("ann"), secret, "seed %d", seed)
			require.NotContains(t, seenBy("bob"), secret, "seed %d", seed)
		}
	}
}
