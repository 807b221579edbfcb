package framework_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

func TestSessionReconnectsIfItLacksOmittedAttributes(t *testing.T) {
	attributes, err := resource.ParseAttributes(taskmeta.FunctionsAttribute + ":1")
	require.NoError(t, err)
	whole := msg.Offers{Offers: []msg.Offer{{ID: "O", Agent: "A", Attributes: attributes}}}
	short := msg.Offers{Offers: []msg.Offer{{ID: "O", Agent: "A", SameAttributes: true}}}

	r := subscribed(t, func(cfg *framework.SchedulerConfig) { cfg.WantsStanding = true })
	reconnect := func() {
		r.tick()
		require.Len(t, r.last.Dials, 1)
		r.subscribe()
	}
	loseAgent := func() { r.master(msg.Failure{Agent: "A"}) }
	loseLink := func() {
		r.step(msg.LinkDown{Link: r.link})
		reconnect()
	}

	for _, forget := range []func(){loseAgent, loseLink} {
		r.master(whole)
		r.master(short)
		require.Equal(t, framework.OnOffers(whole), r.last.Callbacks[0])

		forget()
		r.master(short)
		require.Equal(t, []string{"Disconnected"}, r.calls)
		require.Len(t, r.last.Closes, 1)
		reconnect()
	}
}
