package offertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Policies that starve nobody pass the contests of unequal tasks, whatever the machines and teams are.
func TestSizeContestsCanBePassed(t *testing.T) {
	kinds := []string{
		"cpus:1;mem:16", "cpus:8;mem:8192", "cpus:16;mem:8192", "cpus:96;mem:786432;gpus:8", "cpus:4;gpus:1", "cpus:2.5", "slots:2", "gpus:3",
		"cpus:24;mem:24576;disk:409600;ports:[21000-24000]", "cpus:4;mem:2048;cpus(dev):8;mem(dev):4096", "cpus:2;mem:64;tpus:1",
	}
	teams := []role.Name{"dev", "*", "eng", "eng/web", "eng/ml/train", "eng/ml/test"}
	random := long.Rand(t)

	for range long.OrMore(t, 100, long.Or(t, 8, 1)) {
		var options []PolicyOption
		for range 1 + random.IntN(4) {
			options = append(options, Machines(1+random.IntN(3), oneOf(random, kinds...)), Teams(oneOf(random, teams...)))
		}
		s, err := newSite(options)
		require.NoError(t, err)

		for _, cfg := range []offer.Config{{}, {Policy: offer.ByUnits()}, {Policy: offer.Pack()}, {NewOrderer: offer.Lottery}} {
			suite := configUnderTest(func() offer.Config { return cfg }, nil).suites()[0]
			for _, script := range s.sizeContests(s.model(), s.groups()[0]) {
				if f := suite.run(script, 0); f != nil {
					t.Errorf("with %T: %s", cfg.Policy, suite.describe(f))
				}
			}
		}
	}
}

func TestUnequalTasksFitEquallyOften(t *testing.T) {
	for _, x := range []struct{ machine, task, differs, small, large string }{
		{"cpus:8;mem:8192", "cpus:2;mem:2048", "mem", "cpus:1.8;mem:1024", "cpus:2;mem:2048"},
		{"cpus:8;mem:8192", "cpus:2;mem:2048", "cpus", "cpus:1;mem:1843.2", "cpus:2;mem:2048"},
		{"cpus:16;mem:8192", "cpus:2;mem:2048", "mem", "cpus:1.8;mem:512", "cpus:2;mem:1024"}, // memory must not be the bottleneck
		{"cpus:8;gpus:2", "cpus:4;gpus:1", "cpus", "cpus:2;gpus:1", "cpus:4;gpus:1"},
		{"cpus:8", "cpus:4", "cpus", "cpus:3", "cpus:4"},
		{"gpus:2", "gpus:1", "cpus", "gpus:1", "gpus:1"},
	} {
		machines := stage(2, x.machine)[1:]
		small, large := machines.unequalTasks(resource.MustParse(x.task).Quantities(), x.differs)

		require.Equal(t, x.small, amountsText(small), x)
		require.Equal(t, x.large, amountsText(large), x)
		require.Equal(t, machines.roomFor(large), machines.roomFor(small), x)
	}
}
