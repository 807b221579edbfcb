package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
)

// Short lists of agents, and the agents that cycles remember, change no offer. The clusters are large enough to use both. In half of them
// limits leave most agents free. The others are full, and large tasks keep agents idle.
func TestSkipsChangeNoOfferInLargeClusters(t *testing.T) {
	for seed := range uint64(long.OrMore(t, 300, long.Or(t, 10, 3))) {
		play := func(noSkips bool) *campus {
			cfg := offer.Config{Seed: seed, Rules: offer.DefaultRules(offer.V2)}
			c := newCampus(t, campusConfig{Config: cfg, silent: 10 * int(seed%3), varied: true, choosy: seed%5 == 4, noSkips: noSkips})

			hosts := 20
			if seed%2 == 0 {
				hosts = 70
				for _, team := range c.teams[:3] {
					team.limit = 16 + c.random.IntN(30)
					c.setTeam(team)
				}
			}
			for range hosts {
				c.addHost()
			}

			for range long.Or(t, 6, 3) {
				for range 4 {
					c.addUser()
				}
				for range 20 {
					c.run(250 * time.Millisecond)
					c.ok(c.a.Check()) // it compares what is remembered with the agents and shapes
				}
				c.change()
			}
			return c
		}

		plain := play(true)
		require.Equal(t, plain.offers, play(false).offers, plain)
	}
}

// Under the rules of Mesos, a look that was saved can also save a cycle, and so change the order of agents in all later ones.
func TestSkipsSaveNoCycle(t *testing.T) {
	defer func(was bool) { *noSkips = was }(*noSkips)

	for seed := long.Or(t, 8, 228); seed < long.Or(t, 300, 229); seed += 10 {
		*noSkips = true
		plain := playPinned(t, seed, "hints")

		*noSkips = false
		require.Equal(t, plain, playPinned(t, seed, "hints"))
	}
}
