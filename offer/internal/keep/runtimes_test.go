package keep_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
)

// A program may pass the starts of only some tasks. If the others had no run time, they would seem endless, and nobody would wait for them.
func TestReleasesWithoutAStartCountAsRunTimes(t *testing.T) {
	const cpus = 4
	small := parse("cpus:1;mem:128")
	ofBatch := offer.Allocation{Framework: "batch", Role: "batch", Agent: agentID(0)}

	s := newSite(t, v2())
	s.ok(s.AddAgent(0, offer.AgentSpec{ID: agentID(0), Total: parse("cpus:%d;mem:1024", cpus)}))
	s.addUser("batch", small, nil)

	started := offer.Time(time.Minute)
	now := started.Add(time.Minute)
	s.ok(s.Charge(started, ofBatch, small))
	s.ok(s.ReleaseTask(now, offer.Task{Allocation: ofBatch, Resources: small, Started: started}))

	for range cpus {
		s.ok(s.Charge(now, ofBatch, small))
	}
	s.addUser("large", parse("cpus:%d;mem:128", cpus), nil)

	for range 4 * cpus {
		now = now.Add(15 * time.Minute)
		s.ok(s.ReleaseTask(now, offer.Task{Allocation: ofBatch, Resources: small}))

		var out offer.Batch
		s.Poll(now.Add(time.Second), &out)
		for _, o := range out.Offers {
			if o.Framework == "large" {
				return
			}

			_, err := s.Answer(now.Add(time.Second), offer.Reply{Used: o.Resources.Unallocate()}, o.ID)
			s.ok(err)
		}
	}
	require.Fail(t, "the large job got no offer")
}
