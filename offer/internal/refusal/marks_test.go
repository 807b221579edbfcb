package refusal_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/internal/amount"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/internal/refusal"
)

// AllRefusers returns whom RefusedAll is true for, and these do refuse all that is free. Where more were forgiven since it was
// last asked than there are clients, it may leave some out.
func TestAllRefusers(t *testing.T) {
	free := bundle("cpus:4")
	rapid.Check(t, func(t *rapid.T) {
		const clients = 3
		k, forgiven := newBook(refusal.Rules{}, clients), 0
		for range rapid.IntRange(0, 20).Draw(t, "steps") {
			c := rapid.Int32Range(0, clients-1).Draw(t, "client")
			switch rapid.IntRange(0, 2).Draw(t, "step") {
			case 0:
				k.Refuse(agent, c, free, free, time.Second)
				require.True(t, k.RefusedAll(agent, c, free))
			case 1:
				times := rapid.SampledFrom([]int{1, 2, 50, 100}).Draw(t, "times")
				for range times {
					k.Forgive(c)
				}
				forgiven += times
			default:
				var known []int32
				for c := range int32(clients) {
					if k.RefusedAll(agent, c, free) {
						require.True(t, k.Refuses(agent, c, free), "client %d", c)
						known = append(known, c)
					}
				}
				all := slices.Collect(k.AllRefusers(agent, free).All())
				require.Subset(t, known, all)
				if forgiven <= clients {
					require.Equal(t, known, all)
				}
				forgiven = 0
			}
		}
	})
}

// Whoever refused all that is free is not known for it any more once something else is free or a refusal there has ended.
func TestRefusedAllUntilTheAgentChanges(t *testing.T) {
	k, free := newBook(refusal.Rules{}, 2), bundle("cpus:4")
	k.Refuse(agent, ann, free, free, time.Minute)
	require.True(t, k.RefusedAll(agent, ann, free))
	require.False(t, k.RefusedAll(agent, ann, bundle("cpus:5")))
	k.Refuse(agent, bob, free, bundle("cpus:1"), time.Second)
	k.Settle(time.Second, func(int32) {})
	require.False(t, k.RefusedAll(agent, ann, free))
}

// Clients have their turns on an agent until a new round begins, or something else is free there.
//
// docs/allocator.md §4
func TestTurns(t *testing.T) {
	k, free := newBook(refusal.Rules{Turns: true}, 3), bundle("cpus:4")
	_, any := k.Turns(agent, free)
	require.False(t, any)
	k.HadTurn(agent, ann, free)
	k.HadTurn(agent, bob, free)
	had, _ := k.Turns(agent, bundle("cpus:4")) // as much is free as before
	require.Equal(t, []int32{ann, bob}, slices.Collect(had.All()))
	hadItsTurn := func(c int32, free *amount.Bundle) bool {
		had, _ := k.Turns(agent, free)
		return had.Has(c)
	}
	require.True(t, hadItsTurn(ann, free))
	require.False(t, hadItsTurn(eve, free))
	require.False(t, hadItsTurn(ann, bundle("cpus:3")))

	k.Enter(ann) // the number is for another client now
	had, _ = k.Turns(agent, free)
	require.Equal(t, []int32{bob}, slices.Collect(had.All()))
	k.NewRound(agent)
	_, any = k.Turns(agent, free)
	require.False(t, any)
}
