package starve_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
)

const gangAgent = "cpus:4;mem:16384"

// The hint is true, but the framework avoids one of the two agents for a minute.
func TestRevivesDoNotKeepAGangSplit(t *testing.T) {
	const member = "cpus:3;mem:512"
	for _, seconds := range []time.Duration{1, 2, 3, 5, 10} {
		period := seconds * time.Second
		t.Run(fmt.Sprint(period), func(t *testing.T) {
			c := newCluster(t, offer.Config{Rules: v2}, gangAgent, gangAgent)
			f := c.add(habits{tasks: 2, task: member, unit: member, members: 2, gangs: true, lasts: time.Hour, hosts: []int{1}, keeps: time.Millisecond})
			c.after(time.Minute, func() { f.hosts = nil })

			for range 2 * time.Minute / period {
				c.run(period)
				c.ok(c.a.Revive(c.now, f.id, f.role))
			}
			require.Equal(t, 2, f.launched)
		})
	}
}

// The hint has too little memory, so only trial offers of the kept room can start these gangs.
func TestGangWithARoundedHintKeepsStarting(t *testing.T) {
	const small = "cpus:1;mem:512"
	c := newCluster(t, offer.Config{Rules: v2}, gangAgent, gangAgent)
	c.add(habits{tasks: endless, task: small, unit: small, lasts: time.Minute})
	f := c.add(habits{
		joins: time.Minute, tasks: endless, task: "cpus:1;mem:1024", unit: "cpus:1;mem:1000", members: 3, gangs: true,
		lasts: time.Minute, keeps: time.Millisecond,
	})

	c.run(time.Hour)
	require.GreaterOrEqual(t, f.launched, 80)
}
