package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func TestWhichRolesTheSchedulerAdds(t *testing.T) {
	for name, row := range map[string]struct {
		listed []role.Name
		cfg    batch.Config
		runs   []string
	}{
		"all, if none is listed":     {runs: []string{"of sales", "without a role"}},
		"none beside a listed one":   {listed: []role.Name{"sales"}, runs: []string{"of sales"}}, // "*" would escape its limit
		"none, with stored launches": {cfg: batch.Config{StoredLaunches: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSite(t, offertest.WithAgents(1, two))
			jobs, err := batch.New(row.cfg)
			require.NoError(t, err)
			c.Scheduler(msg.FrameworkInfo{Name: "b", Roles: row.listed}, jobs)
			c.Advance(time.Hour)

			require.NoError(t, jobs.Submit(queue.Job{ID: "of sales", Role: "sales", Needs: resource.MustParse(one)}, command))
			require.NoError(t, jobs.Submit(queue.Job{ID: "without a role", Needs: resource.MustParse(one)}, command))
			c.Advance(time.Minute)

			require.ElementsMatch(t, row.runs, c.running())
			if len(row.runs) < 2 {
				require.Contains(t, jobs.Explain("without a role"), "Job.Role")
			}
		})
	}
}
