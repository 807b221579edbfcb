package mesosv1

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// What a framework without RESERVATION_REFINEMENT sends back is what it was offered, also where the agent has several
// reservations for one role.
func TestStaticsAreRestored(t *testing.T) {
	ops, key := "ops", "k"
	kinds := []resource.Reservation{{Type: resource.Static, Role: "web"}, {Type: resource.Static, Role: "web", Principal: &ops},
		{Type: resource.Static, Role: "web", Labels: []resource.Label{{Key: key}}}, {Type: resource.Static, Role: "db", Principal: &ops},
		{Type: resource.Dynamic, Role: "web", Principal: &ops}}
	rapid.Check(t, func(t *rapid.T) {
		offered := resource.MustParse("cpus:1;ports:[1-9]")
		for _, v := range rapid.SliceOfN(rapid.SampledFrom(kinds), 1, 4).Draw(t, "reservations") {
			part := rapid.SampledFrom([]string{"cpus:2", "mem:3", "ports:[100-200]"}).Draw(t, "part")
			for r := range resource.MustParse(part).All() {
				if !offered.Named(r.Name).Filter(func(x resource.Resource) bool { return x.Name == "ports" && len(x.Reservations) > 0 }).IsEmpty() {
					continue // a port is there once
				}
				more, err := resource.New(r.WithReservations(v))
				require.NoError(t, err)
				offered = offered.Add(more)
			}
		}
		var s statics
		offers := msg.Offers{Offers: []msg.Offer{{ID: "o", Agent: "a", Resources: offered}}}
		s.note(offers)
		text, err := wire.EncodeEvent(wire.Form{Master: &wire.Address{}}, offers)
		require.NoError(t, err)
		seen, err := wire.DecodeEvent(wire.JSON, text)
		require.NoError(t, err)
		back := s.restore(msg.Accept{Offers: []msg.OfferID{"o"}, Operations: []msg.Operation{
			msg.Launch(msg.TaskInfo{Agent: "a", Resources: seen.(msg.Offers).Offers[0].Resources})}})
		require.Equal(t, offered.String(), back.(msg.Accept).Operations[0].Tasks()[0].Resources.String())
		require.Empty(t, s.offers)
	})
}

// A volume on disk that is reserved statically is made of it, used and destroyed.
func TestStaticsOfVolumes(t *testing.T) {
	ops := "ops"
	disk, err := resource.New(resource.Resource{Name: "disk", Kind: resource.KindScalar, Scalar: 5000,
		Reservations: []resource.Reservation{{Type: resource.Static, Role: "web", Principal: &ops}}})
	require.NoError(t, err)
	var s statics
	s.note(msg.Offers{Offers: []msg.Offer{{ID: "o", Agent: "a", Resources: disk}}})
	var volume resource.Resources
	require.NoError(t, volume.UnmarshalJSON([]byte(`[{"name":"disk","type":"SCALAR","scalar":{"value":5},"role":"web","disk":{"persistence":{"id":"v"},"volume":{"container_path":"d","mode":"RW"}}}]`)))
	steps := []msg.Operation{msg.Create(volume), msg.Launch(msg.TaskInfo{Agent: "a", Resources: volume}), msg.Destroy(volume)}
	list := s.restore(msg.Accept{Offers: []msg.OfferID{"o"}, Operations: steps}).(msg.Accept).Operations
	made, err := reservation.Convert(disk, list[0].Do.(msg.Change).Op)
	require.NoError(t, err)
	require.True(t, made.Contains(list[1].Tasks()[0].Resources))
	left, err := reservation.Convert(made, list[2].Do.(msg.Change).Op)
	require.NoError(t, err)
	require.True(t, left.Equal(disk))
}
