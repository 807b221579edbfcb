package comeback

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/offertest"
)

// crashedDatabase has no hints. Its one task with a volume has ended ten seconds ago, beside a backlog of one-minute jobs.
func crashedDatabase(t *testing.T, seed uint64) (c *cluster, db, batch *tenant) {
	c = newCluster(t, 4, "cpus:8", offertest.WithSeed(seed))
	db = c.add(&tenant{name: "db", needs: cpus(2), wants: 1, noHints: true, volumes: []framework.Volume{{ID: "data", MiB: 100}}})
	c.runFor("batch", time.Minute)
	batch = c.backlog(cpus(1))
	c.Advance(6 * time.Minute)

	db.wants = 0
	db.crash()
	c.Advance(10 * time.Second)
	return c, db, batch
}

func TestAFrameworkWithoutHintsReturnsToItsVolume(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 8, 1)) {
		revives := seed%2 == 0
		t.Run(fmt.Sprintf("seed %d, revives %t", seed, revives), func(t *testing.T) {
			c, db, _ := crashedDatabase(t, seed)
			db.wants = 1
			if revives {
				db.want(1)
			}
			c.within(3*time.Minute, "it is back", db.isUp)
		})
	}
}

func TestARetiredDatabaseIdlesLittle(t *testing.T) {
	long.Only(t, "plays a long backlog")
	c, db, batch := crashedDatabase(t, 1)

	const samples = 60
	used := 0
	for range samples {
		db.want(0)
		c.Advance(10 * time.Second)
		used += len(batch.running)
	}
	require.Greater(t, float64(used)/samples, 30., "of 32 CPUs")
}

func TestAFrameworkMovesOnIfItsVolumeIsLost(t *testing.T) {
	c, db, _ := crashedDatabase(t, 1)
	for _, agent := range c.Snapshot().Agents {
		if agent.ID == db.home {
			c.StopAgent(agent.Name)
		}
	}

	db.home, db.volumes = "", nil
	db.want(1)
	c.within(10*time.Minute, "its next task runs", db.isUp)
}
