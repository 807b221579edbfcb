package queue_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role/quota"
)

// The second job of eng/db fills its guarantee from the reservation, so the plain machine need no longer be held back.
func TestAFilledGuaranteeFreesHeadroomInTheSamePoll(t *testing.T) {
	const guarantee = "cpus:6;mem:512"
	cfg := queue.Config{Quota: []quota.Config{quotaOf("eng", guarantee, ""), quotaOf("eng/db", guarantee, "")}}
	r := newRig(t, cfg, "cpus:3", "cpus(eng):6;mem(eng):2048")
	r.submit("db-1", "eng/db", "cpus:3;mem:512")
	r.poll()

	r.submit("other", "ops", "cpus:3")
	r.submit("db-2", "eng/db", "cpus:3;mem:512")
	require.ElementsMatch(t, []queue.JobID{"db-2", "other"}, r.poll())
}

func TestALimitAllowsMoreOnceAGuaranteeIsFilledFromAReservation(t *testing.T) {
	quotas := []quota.Config{quotaOf("eng", "cpus:6", "cpus:7"), quotaOf("eng/db", "cpus:6", "")}
	r := newRig(t, queue.Config{Quota: quotas, Reclaim: queue.ForGuarantees}, "cpus:8", "cpus(eng):6")
	r.submit("web", "eng/web", "cpus:2", protected)
	require.Empty(t, r.poll())

	r.submit("db", "eng/db", "cpus:3", protected)
	require.ElementsMatch(t, []queue.JobID{"db", "web"}, r.poll())
}

// From the fifth minute on, the large job would run into a window that never ends.
func TestNoLimitIsKeptForAStrandedJob(t *testing.T) {
	r := newRig(t, queue.Config{Quota: []quota.Config{quotaOf("lab", "", "cpus:3")}}, "cpus:8")
	require.NoError(t, r.SetWindow(0, "n1", offer.Window{Start: offer.Time(6 * time.Hour), Duration: offer.Endless}))
	r.submit("running", "lab", "cpus:1", takes(5*time.Hour))
	r.poll()

	r.submit("large", "lab", "cpus:3", takes(6*time.Hour-5*time.Minute))
	r.submit("small", "lab", "cpus:1")
	require.Empty(t, r.poll())

	r.now, _ = r.NextDeadline()
	require.Equal(t, offer.Time(5*time.Minute+1), r.now)
	require.Equal(t, []queue.JobID{"small"}, r.poll())
}
