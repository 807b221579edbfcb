package framework_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/resource/resourcetest"
)

// launchRecorder is a driver that keeps the resources of the last launched task.
type launchRecorder struct {
	framework.Driver
	launched resource.Resources
}

func (d *launchRecorder) Accept(_ []msg.OfferID, operations []msg.Operation, _ msg.Filters) error {
	d.launched = operations[0].Tasks()[0].Resources
	return nil
}

// plannedPart returns the part of an offer that a plan gives to a task.
func plannedPart(t *rapid.T, offered, needs resource.Resources) (part resource.Resources, fits bool) {
	d := &launchRecorder{}
	p := framework.Plan(d, msg.Offer{ID: "o", Agent: "a", Role: "r", Resources: offered})
	if !p.Launch(msg.TaskInfo{ID: "t", Resources: needs, Command: &msg.CommandInfo{Value: "work"}}) {
		return part, false
	}

	require.NoError(t, p.Answer())
	return d.launched, true
}

// A plan takes a shortcut if the offer leaves no choice. Two pieces with one name turn the shortcut off.
func TestUnrelatedResourcesChangeNoPlan(t *testing.T) {
	fromProvider, err := resource.New(resource.Resource{Name: "disk", Kind: resource.KindScalar, Scalar: resource.Whole(5), ProviderID: "p"})
	require.NoError(t, err)
	twoProviders := resource.MustParse("cpus:4;disk:5;ports:[1-9]").Add(fromProvider)

	revocable, err := resource.New(resource.Resource{Name: "unrelated", Kind: resource.KindScalar, Scalar: resource.Whole(1), Revocable: true})
	require.NoError(t, err)
	unrelated := resource.MustParse("unrelated:1").Add(revocable)

	rapid.Check(t, func(t *rapid.T) {
		anything := resourcetest.Resources().Draw(t, "offer").Unallocate()
		for _, offered := range []resource.Resources{anything, anything.Unreserved(), twoProviders} {
			part := resourcetest.Part(offered).Draw(t, "needs")

			_, fits := plannedPart(t, offered, part)
			require.Equal(t, !part.IsEmpty(), fits)

			for _, needs := range []resource.Resources{part, part.ToUnreserved()} {
				want, wantOK := plannedPart(t, offered.Add(unrelated), needs)
				got, gotOK := plannedPart(t, offered, needs)
				require.Equal(t, wantOK, gotOK, "%s from %s", needs, offered)
				require.Equal(t, want, got)
			}
		}
	})
}
