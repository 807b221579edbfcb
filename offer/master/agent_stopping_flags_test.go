package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

// docs/failures.md §5: the master gives a stopping worker up early. An agent of commit 2750338d says only in a text that it stops.
func TestStoppingIsKnownByFlagsOrByText(t *testing.T) {
	for health, isGivenUp := range map[msg.AgentHealth]bool{
		{Sick: "any words", Stopping: true, TasksEnd: true}:   true,
		{Sick: "it is stopping, and waits for its functions"}: true,
		{Sick: "any words", Stopping: true}:                   false,
		{Sick: "any words"}:                                   false,
	} {
		r := newRig(t)
		r.agent("a", "cpus:1")
		r.say("a", msg.Pong{Health: health})
		r.down("a")
		r.advance(20 * time.Second)

		require.Equal(t, isGivenUp, len(r.m.Agents()) == 0, "%+v", health)
	}
}
