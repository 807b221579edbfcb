package long

import (
	"flag"
	"iter"
	"math/rand/v2"
	"testing"
)

// This file has the seeds of tests that do not use rapid. They follow rapid's seed, so one variable reaches all random tests.
// .ci/hunt finds these tests by their calls.

const (
	defaultSeed = 1
	freshSeeds  = 1 << 30 // so that a seed fits an int on every platform
)

// Seed returns rapid's seed.
func Seed(t testing.TB) uint64 {
	t.Helper()

	seed := chosenSeed()
	if seed == 0 {
		seed = 2 + rand.Uint64N(freshSeeds)
		t.Logf("RAPID_SEED=%d repeats these random numbers", seed)
	}
	return seed
}

func chosenSeed() uint64 {
	addVariablesToCacheKey()
	return flag.Lookup("rapid.seed").Value.(flag.Getter).Get().(uint64)
}

// Rand returns random numbers from [Seed].
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Seed(t), 0))
}

// Seeds yields n consecutive seeds, by default from 0. With RAPID_SEED=N they begin with N, but only from the level long on: the few cases
// of a lower level are too few for a test's statistical bounds.
func Seeds(t testing.TB, n int) iter.Seq[uint64] {
	t.Helper()

	var first uint64
	if IsFresh() && AllCases() {
		first = Seed(t)
	}

	return func(yield func(uint64) bool) {
		for i := range uint64(n) {
			if !yield(first + i) {
				return
			}
		}
	}
}

// IsFresh reports whether RAPID_SEED asks for other cases than the fixed ones.
func IsFresh() bool { return chosenSeed() != defaultSeed }
