package master_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

// docs/frameworks.md §1: a master that is behind must not do the work of one subscription several times.
func TestARepeatedSubscriptionIsAnsweredOnce(t *testing.T) {
	type attempt struct {
		session msg.UUID
		number  uint64
	}

	for name, c := range map[string]struct {
		first, second attempt
		answers       int
	}{
		"a repetition":            {attempt{msg.UUID{1}, 3}, attempt{msg.UUID{1}, 3}, 1},
		"a later attempt":         {attempt{msg.UUID{1}, 3}, attempt{msg.UUID{1}, 4}, 2},
		"another session":         {attempt{msg.UUID{1}, 3}, attempt{msg.UUID{2}, 3}, 2},
		"a client without either": {attempt{}, attempt{}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.up("s")
			for _, a := range []attempt{c.first, c.second} {
				r.say("s", msg.Subscribe{Framework: info("web"), Session: a.session, Attempt: a.number})
			}

			require.Len(t, all[msg.Subscribed](r, "s"), c.answers)
			require.Len(t, r.m.Frameworks(), 1)
		})
	}
}
