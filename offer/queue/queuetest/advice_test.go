package queuetest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/queuetest"
	"github.com/proffer-go/proffer/resource"
)

// largestOf returns a dominant share that counts only these resources.
func largestOf(names ...string) func(held, total resource.Quantities) float64 {
	return func(held, total resource.Quantities) (share float64) {
		for _, name := range names {
			share = max(share, held.Get(name).Float()/total.Get(name).Float())
		}
		return share
	}
}

func TestAShareOfOneResourceIsFound(t *testing.T) {
	clusters := []queuetest.Option{gpuMachines, queuetest.Machines(1, "cpus:4;mem:8192"), queuetest.Machines(3, "cpus:24;mem:98304;gpus:4")}
	for _, machines := range long.OrFirst(t, 1, clusters) {
		for counts, lacks := range map[string]string{"mem": "cpus", "cpus": "mem"} {
			cfg := queue.Config{Weights: twice, Share: largestOf(counts), Reclaim: queue.ForShares}
			report := check(t, 1, 1, cfg, machines)
			require.Regexp(t, `(?s)cause is Config.Share.*does not grow with `+lacks+`\. Count every`, report)
			t.Log(report)
			cfg.Share = largestOf(counts, lacks)
			require.Empty(t, check(t, 1, 1, cfg, machines), "as the report advises")
		}
	}
}

func TestAdviceForAShareByPrice(t *testing.T) {
	reportFor := func(cpu float64) string {
		price := func(q resource.Quantities) float64 { return cpu*q.Get("cpus").Float() + 2.5*q.Get("gpus").Float() }
		cfg := queue.Config{Weights: twice, Share: func(held, total resource.Quantities) float64 { return price(held) / price(total) }}
		return check(t, 1, 1, cfg, fourMachines, queuetest.Replay(endless("research", "cpus:2"), endless("other", "cpus:2;gpus:1")))
	}
	report := reportFor(0.04)
	require.Contains(t, report, "It favours research: a job of research takes 0.0156 of the cluster and counts as 0.00094, but a job of other")
	require.Contains(t, report, "count more for the resources that research needs")
	require.NotContains(t, report, "does not grow")
	require.Empty(t, reportFor(0.5), "as the report advises")
}

func TestATeamThatGuaranteesShutOutIsFound(t *testing.T) {
	for _, c := range long.OrFirst(t, 1, []struct {
		cfg     queue.Config
		jobs    queuetest.Option
		shutOut bool
	}{
		{cfg: queue.Config{Weights: twice, Quota: quotas("a", "cpus:128", "")}, shutOut: true},
		{cfg: queue.Config{Weights: twice, Quota: quotas("a", "mem:524288", "", "b", "mem:524288", "")}, shutOut: true},
		{cfg: queue.Config{Quota: quotas("a", "cpus:128", "", "research", "", "gpus:8"), Pull: true}, shutOut: true},
		{cfg: queue.Config{Weights: twice, Quota: quotas("a", "gpus:32", "")}, jobs: queuetest.Jobs(kind("", "gpus:1")), shutOut: true},
		{cfg: queue.Config{Weights: twice, Quota: quotas("a", "cpus:16", "")}},
		{cfg: queue.Config{Weights: twice, Quota: quotas("a", "cpus:128", ""), Reclaim: queue.ForGuarantees}},
		{cfg: queue.Config{Weights: twice, Quota: quotas("research", "", "cpus:0")}},
		{cfg: queue.Config{Quota: quotas("eng", "cpus:128", "", "eng/ml", "cpus:128", "")}},
	}) {
		report := check(t, 1, 3, c.cfg, gpuMachines, c.jobs)
		if c.shutOut {
			require.Regexp(t, `(?s)^queuetest: starvation: research .*cause is the guarantee of \S+ for a:.*no room for a job of research`, report)
		} else {
			require.Empty(t, report, "%+v", c.cfg)
		}
	}
}
