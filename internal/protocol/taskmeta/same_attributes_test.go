package taskmeta

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

func TestAttributesCrossALinkOnce(t *testing.T) {
	offerWith := func(text string) msg.Message {
		attributes, err := resource.ParseAttributes(text)
		require.NoError(t, err)
		return msg.Offers{Offers: []msg.Offer{{Agent: "a", Attributes: attributes}}}
	}
	old, next := offerWith("proffer/functions:yes"), offerWith("proffer/functions:yes;proffer/function/mail:yes")
	unlisted, lost := offerWith("rack:a"), msg.Failure{Agent: "a"}

	master, scheduler := OfferedAttributes{}, OfferedAttributes{}
	var shortened []int
	for i, event := range []msg.Message{old, old, next, next, unlisted, unlisted, next, lost, next, lost} {
		sent := master.Omit(event)
		got, ok := scheduler.Restore(sent)
		require.True(t, ok)
		require.Equal(t, event, got)

		if _, standsAlone := (OfferedAttributes{}).Restore(sent); !standsAlone {
			shortened = append(shortened, i)
		}
	}

	require.Equal(t, []int{1, 3}, shortened)
	require.Empty(t, master)
	require.Empty(t, scheduler)
}
