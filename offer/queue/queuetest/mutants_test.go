package queuetest_test

import (
	"cmp"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/mutant"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/queuetest"
)

// settingsFor has the settings with which each property must find its planted bug. The bug has the name of the property.
var settingsFor = map[string]queue.Config{
	"starvation": {},
	"shares":     {Weights: twice},
	"guarantees": {Quota: research, Reclaim: queue.ForGuarantees},
	"limits":     {Quota: research},
	"stops":      {Reclaim: queue.ForShares},
	"lost work":  {Reclaim: queue.ForShares, MinRun: 30 * time.Minute},
	"idle":       {},
}

// Each property, on its own, finds a bug in the queue with 19 of 20 seeds.
func TestMutants(t *testing.T) {
	faults := mutant.Load(t, "..")
	require.Len(t, faults.Names, len(settingsFor))
	long.Only(t, "builds the queue with bugs")
	for _, name := range faults.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, err := faults.Command(t, name, []string{"test", "-c", "-vet=off", "."}, "-test.v", "-test.run=^TestPlantedBug$",
				"-property="+strings.ReplaceAll(name, "-", " "),
				fmt.Sprint("-seeds=", cmp.Or(*seeds, 2)), fmt.Sprint("-seed=", *firstSeed)).Output()
			require.NoError(t, err, "%s", out)
			require.Contains(t, string(out), "--- PASS: TestPlantedBug")
			t.Logf("%s", out)
		})
	}
}

var property = flag.String("property", "", "the property whose bug TestMutants has planted")

func TestPlantedBug(t *testing.T) {
	if *property == "" {
		t.Skip("TestMutants runs this test")
	}
	options := []queuetest.Option{gpuMachines}
	for other := range settingsFor {
		if other != *property {
			options = append(options, queuetest.Skip(other))
		}
	}
	found := 0
	for i := range *seeds {
		if report := check(t, *firstSeed+i, 100, settingsFor[*property], options...); strings.HasPrefix(report, "queuetest: "+*property) {
			found++
		}
	}
	t.Logf("found with %d of %d seeds", found, *seeds)
	require.GreaterOrEqual(t, found, *seeds-*seeds/20)
}
