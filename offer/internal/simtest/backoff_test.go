package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// Frameworks with hints get the agent now whole, now in parts. That must not look as if the agent had grown.
func TestBackoffOutlastsOffersOfChangingSizes(t *testing.T) {
	for frameworks := 2; frameworks <= 4; frameworks++ {
		w := newWorld(t, offer.Config{Rules: offer.DefaultRules(offer.V2)})
		w.agent("cpus:4;mem:16384")
		for i := range frameworks {
			w.add(&tenant{role: role.Name(fmt.Sprint("team", i)), task: cpusWithMem(1), left: 1000, hinted: true, refuse: offer.NoRefusal})
		}

		w.run(10 * time.Minute)

		offersEach := int(w.a.Stats().Offers) / frameworks
		require.Less(t, offersEach, 100, "%d frameworks", frameworks)
		require.GreaterOrEqual(t, offersEach, 10, "a backoff lasts at most a minute")
	}
}
