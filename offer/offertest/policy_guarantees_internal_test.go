package offertest

import (
	"fmt"
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// Correct policies meet the guarantees of all scripts, whatever the machines, teams, pools and order of agents are.
func TestGuaranteeScriptsCanBeMet(t *testing.T) {
	kinds := []string{
		"cpus:1;mem:16", "cpus:8;mem:8192", "cpus:96;mem:786432;gpus:8", "cpus:4;gpus:1", "cpus:2.5", "cpus:0.5", "slots:2", "gpus:1", "gpus:3",
		"cpus:24;mem:24576;disk:409600;ports:[21000-24000]", "cpus:4;mem:2048;cpus(dev):8;mem(dev):4096", "cpus:2;mem:64;tpus:1",
	}
	teams := []role.Name{"dev", "*", "eng", "eng/web", "eng/ml/train", "eng/ml/test"}
	random := long.Rand(t)

	for range long.Or(t, 60, 3) {
		var options []PolicyOption
		for range 1 + random.IntN(3) {
			options = append(options, Machines(1+random.IntN(2), oneOf(random, kinds...)), Teams(oneOf(random, teams...)))
		}
		s, err := newSite(options)
		require.NoError(t, err)

		salt := random.Int()
		hash := func(values ...any) uint32 { return crc32.ChecksumIEEE(fmt.Append(nil, salt, values)) }
		ranking := offer.Ranking{
			Cost:     func(g offer.Agent) float64 { return float64(hash(g.ID())) },
			Priority: func(_ offer.FrameworkID, r role.Name) int { return int(hash(r) % 2) },
		}
		pools := ranking
		pools.Allow = func(r role.Name, g offer.Agent) bool { return hash(r, g.ID())%3 > 0 }

		for _, p := range []offer.Policy{nil, offer.ByUnits(), ranking, pools} {
			u := policyUnderTest(func() offer.Policy { return p }, nil)
			for _, suite := range u.suites() {
				for _, script := range s.guaranteeScripts(s.model()) {
					if f := suite.run(script, 0); f != nil {
						t.Fatalf("with %T: %s", p, suite.describe(f))
					}
				}
			}
		}
	}
}
