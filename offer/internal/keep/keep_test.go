package keep

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// The tests of this file are about docs/allocator.md §6.

func job(principal string, cpus int64) Job {
	return Job{Principal: principal, Needs: amount.Vec{N: [8]int64{cpus}}, Share: func(v *amount.Vec) float64 { return float64(v.Get(0)) / 100 }}
}

func TestPausesDoubleUpToALimitAndEndWithAStart(t *testing.T) {
	b, now := New(2*time.Minute, 10), time.Duration(0)
	for _, minutes := range []time.Duration{1, 2, 4, 8, 16, 16, 16} {
		b.InVain(now, job("ann", 4), time.Minute)
		require.Equal(t, minutes*time.Minute, b.Pause(now, job("ann", 5)))
		require.Zero(t, b.Pause(now, job("ann", 3)))
		require.Zero(t, b.Pause(now, job("bob", 4)))
		now += minutes * time.Minute
	}
	b.InVain(now, job("ann", 4), time.Minute)
	fork := b.Clone()
	b.Started(job("ann", 3))
	require.Positive(t, b.Pause(now, job("ann", 4)))
	b.Started(job("ann", 4))
	require.Zero(t, b.Pause(now, job("ann", 4)))
	require.Positive(t, fork.Pause(now, job("ann", 4)))
	b.InVain(now, job("ann", 4), time.Minute)
	require.Equal(t, time.Minute, b.Pause(now, job("ann", 4)))
}

func TestAgesOfServices(t *testing.T) {
	b, ann, bob := New(100*time.Hour, 10), User{"lab", "ann"}, User{"lab", "bob"}
	var slow, fast Lifetime
	guessed := func(u User, g Lifetime) time.Duration { ages := b.AgesOf(time.Hour, u); return ages.Guessed(g) }
	require.Equal(t, Shortest, guessed(ann, slow))
	b.TaskEnded(time.Hour, ann, &slow, time.Hour)
	b.TaskEnded(time.Hour, ann, &fast, 5*time.Minute)
	require.Equal(t, 3*time.Hour, guessed(ann, fast), "her own tasks count")
	require.Equal(t, 15*time.Minute, guessed(bob, fast), "those of the agent stand in")
	require.Equal(t, time.Hour, guessed(bob, slow), "those of the cluster limit that")
	require.Equal(t, 4*time.Hour, b.Patience())

	require.Zero(t, b.AgesOf(time.Hour, bob).Declared)
	b.ServiceEnded(time.Hour, bob, &fast, 10*time.Hour)
	require.Equal(t, 30*time.Hour, b.AgesOf(time.Hour, bob).Declared)
	require.Equal(t, time.Hour, b.Usual(), "one service says nothing about other tasks")
	require.Zero(t, b.AgesOf(42*time.Hour, bob).Declared)
}

func TestTheBookForgetsTheOldestUsers(t *testing.T) {
	b := New(time.Hour, 10)
	for i := range 1000 {
		now, name := time.Duration(i), fmt.Sprint(i)
		b.TaskEnded(now, User{Principal: name}, new(Lifetime), time.Second)
		b.InVain(now, job(name, 1), time.Second)
		require.LessOrEqual(t, max(len(b.lifetimes), len(b.pauses)), 10)
		require.Positive(t, b.Pause(now, job(name, 1)))
	}
}
