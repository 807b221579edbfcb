package frontdoor_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
)

// buildAndPublish submits two jobs with one key to a pool whose workers have long been the same. Only the second fits a worker.
func (y *yard) buildAndPublish() {
	y.worker("small", "cpus:4")
	time.Sleep(5 * time.Minute)

	y.run(queue.Job{ID: "build", Role: "ann", Key: "release"}, "cpus:8", time.Minute)
	y.run(queue.Job{ID: "publish", Role: "ann", Key: "release"}, "cpus:1", 0)
}

func TestKeyKeepsItsOrderWhileAWorkerBoots(t *testing.T) {
	inYards(t, proffer.Config{}, func(y *yard) {
		y.buildAndPublish()
		time.Sleep(50 * time.Second)
		y.worker("large", "cpus:8")

		time.Sleep(30 * time.Second)
		require.Len(y, y.on("build"), 1)
		require.Empty(y, y.on("publish"))
	})
}

func TestKeyIsFreeIfNoWorkerBoots(t *testing.T) {
	inYards(t, proffer.Config{}, func(y *yard) {
		y.buildAndPublish()
		time.Sleep(70 * time.Second)
		require.Len(y, y.on("publish"), 1)
	})
}
