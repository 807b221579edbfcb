package runs

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
)

func TestOutputAndFailuresNeedTheRightToRead(t *testing.T) {
	w, _ := calmWorld(t, 1)
	id := w.submit("ann", job("long", 5000, 1))
	w.Advance(time.Second)

	w.service.cfg.Authorize = func(r master.Request) error {
		if r.Action == master.AccessSandbox && r.Principal != "ann" {
			return errors.New("no")
		}
		return nil
	}

	for principal, mayRead := range map[string]bool{"ann": true, "bob": false} {
		_, err := w.service.findOutput(principal, id, new(1), 0)
		require.Equal(t, mayRead, err == nil, "%s: %v", principal, err)

		_, err = w.service.failures(principal, id, 0)
		require.Equal(t, mayRead, err == nil, "%s: %v", principal, err)
	}
}
