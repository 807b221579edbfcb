// Package odd_test plays random histories of calls with odd but legal values: zero, tiny and huge amounts, times and weights, agents with
// only custom resources, ranges or sets, and volumes and reservations.
//
// There is no model of the right decisions. Each call must get a result or a clear error, nothing may panic or spin, and the accounting
// must stay consistent. A failure prints the calls that led to it.
//
// The generators are in dice_test.go, resources_test.go, demands_test.go and operator_test.go. The peers of a master are in
// scheduler_test.go, agent_test.go and cluster_test.go.
package odd_test

import (
	"errors"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // it fixes the seed
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
)

func TestMain(m *testing.M) {
	slog.SetDefault(slog.New(slog.DiscardHandler)) // odd jobs cause many warnings
	m.Run()
}

// A history is one random case.
//
// Rapid draws only its seed, and which steps to play. Its own draws favour small numbers and first choices, and most bugs here need several
// rare values at once. Each step has its own random numbers, so rapid can shrink a failure by leaving steps out.
type history struct {
	*dice
	t      *rapid.T
	seed   [2]uint64
	source *rand.PCG
}

func newHistory(t *rapid.T) *history {
	seed := [2]uint64{rapid.Uint64().Draw(t, "seed"), rapid.Uint64().Draw(t, "stream")}
	source := rand.NewPCG(seed[0], seed[1])
	return &history{dice: newDice(source), t: t, seed: seed, source: source}
}

// An action is a kind of step. Its weight says how often it is drawn.
type action struct {
	weight int
	do     func()
}

// play plays about so many steps, and calls settle after each.
func (h *history) play(steps int, settle func(), actions []action) {
	var lots []func()
	for _, a := range actions {
		for range a.weight {
			lots = append(lots, a.do)
		}
	}

	settle()
	seeds := rand.NewPCG(h.seed[1], ^h.seed[0])
	for _, isPlayed := range rapid.SliceOfN(rapid.Bool(), 2*steps, 2*steps).Draw(h.t, "steps") {
		h.source.Seed(seeds.Uint64(), seeds.Uint64())
		if isPlayed {
			pick(h.dice, lots...)()
			settle()
		}
	}
}

// log notes a call for the report of a failure. Call it first, because the call may panic.
func (h *history) log(what string, args ...any) {
	h.t.Helper()
	h.t.Logf(what+strings.Repeat(" %+v", len(args)), args...)
}

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// accepted reports whether a call has succeeded. It fails the test for an error that does not tell a caller what is wrong with the call.
func (h *history) accepted(err error) bool {
	h.t.Helper()
	if err == nil {
		return true
	}

	text := err.Error()
	isInternal := errors.Is(err, offer.ErrInconsistent) || errors.Is(err, master.ErrCorrupt) || strings.Contains(text, "runtime error")
	isGarbled := text == "" || strings.Contains(text, "%!")
	if isInternal || isGarbled {
		h.t.Fatalf("an unclear error: %q", text)
	}

	h.log("  refused:", text)
	return false
}

// goTime returns the time of a synctest bubble, as a pool or a cluster in it counts.
func goTime() offer.Time { return offer.Time(time.Now().UnixNano()) }

// A state machine spins if it needs more than maxPolls within one instant. That also covers deadlines that only creep.
const (
	maxPolls = 1000
	instant  = time.Millisecond
)

// followDeadlines polls a state machine as its host would, until it has nothing to do for an instant. It moves now to each deadline.
func (h *history) followDeadlines(now *offer.Time, poll func(), nextDeadline func() (offer.Time, bool)) {
	end := now.Add(instant)
	for range maxPolls {
		poll()

		due, isDue := nextDeadline()
		if !isDue || due > end {
			return
		}
		*now = max(*now, due)
	}
	h.t.Fatalf("it spins: %d polls within %v", maxPolls, instant)
}
