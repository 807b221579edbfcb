package frontdoor_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

func TestJobRunsOnItsOwnVersion(t *testing.T) {
	const whereAmI proffer.Func[int, string] = "whereAmI"
	executor := whereAmI.Executor(func(ctx context.Context, _ int) (string, error) { return proffer.CallOf(ctx).Worker, nil })
	versions := []string{"12.1", "12.10", "2024.0105", "2024.0106"}

	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		for _, version := range versions {
			_, err := c.AddAgent(proffer.Agent{Name: version, Resources: "cpus:1", Attributes: "cuda:" + version}, executor)
			require.NoError(t, err)
		}

		for _, version := range versions {
			job := queue.Job{Constraints: offer.Where(map[string]string{"cuda": version})}
			worker, err := whereAmI.Do(t.Context(), c.Jobs(), job, 0)
			require.NoError(t, err)
			require.Equal(t, version, worker)
		}
	})
}
