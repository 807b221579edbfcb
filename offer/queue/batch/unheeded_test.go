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
		keyLimit     int
		warnsOf      string
	}{
		"defaults":     {},
		"wait":         {cfg: batch.Config{Queue: queue.Config{Behind: queue.Wait}}},
		"priority":     {cfg: reclaiming},
		"time limit":   {takes: time.Hour, limit: time.Hour},
		"spread":       {cfg: batch.Config{Queue: queue.Config{Fill: queue.Spread}}, warnsOf: "Queue.Fill"},
		"least waste":  {cfg: batch.Config{Queue: queue.Config{Fill: queue.LeastWaste}}, warnsOf: "Queue.Fill"},
		"pass":         {cfg: batch.Config{Queue: queue.Config{Behind: queue.Pass}}, warnsOf: "Queue.Behind"},
		"shares":       {cfg: batch.Config{Queue: queue.Config{Reclaim: queue.ForShares}}, warnsOf: "ForShares"},
		"guarantees":   {cfg: batch.Config{Queue: queue.Config{Reclaim: queue.ForGuarantees}}, warnsOf: "ForGuarantees"},
		"at most once": {cfg: batch.Config{Queue: reclaiming.Queue, AtMostOnce: true}, warnsOf: "AtMostOnce"},
		"min run":      {cfg: batch.Config{Queue: queue.Config{MinRun: time.Minute}}, warnsOf: "Queue.MinRun"},
		"key limit":    {keyLimit: 2, warnsOf: "Job.KeyLimit"},
		"estimate":     {takes: time.Hour, warnsOf: "Job.Takes"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSite(t, withV2, offertest.WithAgents(1, two))
			row.cfg.Now = c.Now
			jobs, err := batch.New(row.cfg)
			require.NoError(t, err)

			s := withLog{jobs, &strings.Builder{}}
			c.Scheduler(msg.FrameworkInfo{Name: "b", Roles: []role.Name{"b"}}, s)
			for _, id := range []queue.JobID{"first", "second"} {
				j := queue.Job{ID: id, Role: "b", Needs: resource.MustParse(one), Takes: row.takes, KeyLimit: row.keyLimit}
				require.NoError(t, s.Submit(j, msg.TaskInfo{MaxCompletion: row.limit, Command: &msg.CommandInfo{Value: "work"}}))
				c.Advance(61 * time.Second)
			}

			require.Len(t, c.running(), 2)
			require.Contains(t, s.text.String(), row.warnsOf)
			require.Equal(t, min(len(row.warnsOf), 1), strings.Count(s.text.String(), "\n"), s.text.String())
		})
	}
}
