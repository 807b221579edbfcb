package batch_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// withLog gives a scheduler a driver that has a log.
type withLog struct {
	*batch.Scheduler
	text *strings.Builder
}

type loggingDriver struct {
	framework.HostDriver
	text *strings.Builder
}

func (d loggingDriver) Logger() *slog.Logger { return slog.New(slog.NewTextHandler(d.text, nil)) }

func (s withLog) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	s.Scheduler.Registered(loggingDriver{d.(framework.HostDriver), s.text}, id, m)
}

func TestSettingsWithoutTheirEffectWarnOnce(t *testing.T) {
	for name, row := range map[string]struct {
		cfg          batch.Config
		takes, limit time.Duration
		warnsOf      string
	}{
		"defaults":    {},
		"wait":        {cfg: batch.Config{Queue: queue.Config{Behind: queue.Wait}}},
		"priority":    {cfg: reclaiming},
		"time limit":  {takes: time.Hour, limit: time.Hour},
		"spread":      {cfg: batch.Config{Queue: queue.Config{Fill: queue.Spread}}, warnsOf: "Queue.Fill"},
		"least waste": {cfg: batch.Config{Queue: queue.Config{Fill: queue.LeastWaste}}, warnsOf: "Queue.Fill"},
		"pass":        {cfg: batch.Config{Queue: queue.Config{Behind: queue.Pass}}, warnsOf: "Queue.Behind"},
		"estimate":    {takes: time.Hour, warnsOf: "Job.Takes"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSite(t, withV2, offertest.WithAgents(1, two))
			row.cfg.Now = c.Now
			jobs, err := batch.New(row.cfg)
			require.NoError(t, err)

			s := withLog{jobs, &strings.Builder{}}
			c.Scheduler(msg.FrameworkInfo{Name: "b", Roles: []role.Name{"b"}}, s)
			for _, id := range []queue.JobID{"first", "second"} {
				j := queue.Job{ID: id, Role: "b", Needs: resource.MustParse(one), Takes: row.takes}
				require.NoError(t, s.Submit(j, msg.TaskInfo{MaxCompletion: row.limit, Command: &msg.CommandInfo{Value: "work"}}))
				c.Advance(61 * time.Second)
			}

			require.Len(t, c.running(), 2)
			require.Contains(t, s.text.String(), row.warnsOf)
			require.Equal(t, min(len(row.warnsOf), 1), strings.Count(s.text.String(), "\n"), s.text.String())
		})
	}
}

func TestIgnoredSettingsAreRefused(t *testing.T) {
	for setting, cfg := range map[string]batch.Config{
		"Queue.Weights":  {Queue: queue.Config{Weights: []role.Weight{{Role: "ann", Weight: 2}}}},
		"Queue.Quota":    {Queue: queue.Config{Quota: []quota.Config{{Role: "ann"}}}},
		"Queue.HalfLife": {Queue: queue.Config{HalfLife: time.Hour}},
		"ForShares":      {Queue: queue.Config{Reclaim: queue.ForPriority | queue.ForShares}},
		"ForGuarantees":  {Queue: queue.Config{Reclaim: queue.ForGuarantees}},
		"AtMostOnce":     {Queue: reclaiming.Queue, AtMostOnce: true},
		"Queue.MinRun":   {Queue: queue.Config{MinRun: time.Minute}},
	} {
		_, err := batch.New(cfg)
		require.ErrorIs(t, err, batch.ErrConfig, setting)
		require.ErrorContains(t, err, setting)
	}
}

func TestAKeyLimitNeedsAKey(t *testing.T) {
	jobs, err := batch.New(batch.Config{})
	require.NoError(t, err)

	err = jobs.Submit(queue.Job{ID: "job", Role: "b", Needs: resource.MustParse(one), KeyLimit: 2}, msg.TaskInfo{})
	require.ErrorIs(t, err, queue.ErrJob)
	require.ErrorContains(t, err, "KeyLimit")
}
