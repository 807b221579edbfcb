package master_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

func TestAnAgentThatExceedsABoundIsToldWhy(t *testing.T) {
	const huge = "disk:4398046511103"

	for cause, c := range map[string]struct {
		bounds master.Bounds
		total  string
	}{
		"total of a name would exceed.*state less": {total: huge},
		"raise Bounds.Agents":                      {master.Bounds{Agents: 2}, "cpus:1"},
		"too large":                                {master.Bounds{Resources: 2}, "cpus:1;mem:1;gpus:1"},
	} {
		r := newRig(t, func(cfg *master.Config) { cfg.Bounds = c.bounds })
		r.agent("first", huge)
		r.agent("second", huge)

		fresh := registration("third", c.total)
		returning := msg.ReregisterAgent{Info: fresh.Info, Total: fresh.Total}
		returning.Info.ID = "former"

		r.up("third")
		for _, call := range []msg.Message{fresh, returning} {
			require.Error(t, r.try("third", call))
			require.Regexp(t, cause, last[msg.Error](r, "third").Message)
		}
		require.Empty(t, r.closed, "it may try again")
	}
}
