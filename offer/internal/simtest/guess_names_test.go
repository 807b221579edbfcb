package simtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

// The default minimum of an offer has mem. A guessed task with mem would fit no agent of a cluster that has none.
func TestFrameworkWithoutAHintStartsWhateverAgentsLack(t *testing.T) {
	for _, total := range []string{"cpus:8", "cpus:8;disk:1000", "cpus:8;mem:8192"} {
		for seed := range long.Seeds(t, 3) {
			l := rankedLab(t, offer.Config{Seed: seed}, 0)
			for range 3 {
				l.agent(total)
			}

			runTime := l.between(30*time.Second, 90*time.Second)
			l.join("", "backlog", &kind{task: resource.MustParse("cpus:1"), left: 100_000, lasts: runTime})
			l.run(2 * time.Minute)

			larger := &kind{task: resource.MustParse("cpus:2"), left: 1, lasts: runTime}
			l.joinSilently("", "newcomer", larger)
			l.run(4 * time.Minute)

			require.Len(t, larger.starts, 1, "agents with %s, seed %d", total, seed)
		}
	}
}
