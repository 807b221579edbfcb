package client

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

// The master shows a change of an agent as done until the agent returns without it.
func TestAdviceForAnUnconfirmedChangeSaysWhenToLook(t *testing.T) {
	require.ErrorContains(t, unknownEffect(msg.ChangeAgent{}, io.EOF), "proffer volume list once the agent is back")
	require.NotContains(t, unknownEffect(msg.UpdateQuota{}, io.EOF).Error(), "agent")
}
