package batch_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// A lendingStory has small regular jobs, and now and then a large one within the owner's guarantee.
type lendingStory struct {
	seed      uint64
	cpus      []int // of each agent
	policy    string
	largest   int // the cpus of the largest job
	guarantee int
	ownSmall  int // so many small jobs of the owner may run at once
}

func drawLendingStory(seed uint64) lendingStory {
	random := rand.New(rand.NewPCG(seed, 1))
	story := lendingStory{seed: seed, policy: []string{"none", "pack", "cost", "pool"}[seed%4]}

	for i := range 4 + random.IntN(4) {
		cpus := []int{4, 8, 8, 16}[random.IntN(4)]
		story.cpus = append(story.cpus, cpus)
		if story.policy != "pool" || i < 2 {
			story.largest = max(story.largest, cpus)
		}
	}

	story.largest -= random.IntN(2)
	story.ownSmall = random.IntN(3)
	story.guarantee = story.largest + story.ownSmall
	return story
}

func (story lendingStory) ranking() offer.Policy {
	number := func(g offer.Agent) int { return int(g.Hostname()[1] - '0') }

	switch story.policy {
	case "pack":
		return offer.Pack()
	case "cost":
		return offer.Ranking{Cost: func(g offer.Agent) float64 { return float64(number(g) % 3) }}
	case "pool":
		return offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return r != "owner" || number(g) < 2 }}
	}
	return nil
}

// play returns the owner's jobs. Regular work is the same with and without borrowers.
func (story lendingStory) play(t *testing.T, withBorrowers bool) (owners []*lendingJob) {
	s := newUnequalSite(t, story.cpus, story.ranking(), usualLend)
	defer s.Close()
	s.guarantee(story.guarantee)

	if withBorrowers {
		random := rand.New(rand.NewPCG(story.seed, 2))
		size := 3 + 2*random.IntN(3) // odd sizes leave some cpus of each agent idle
		for range 5 * len(story.cpus) {
			s.submit("guest", 1, size, time.Duration(20+random.IntN(60))*time.Minute)
		}
	}

	random := rand.New(rand.NewPCG(story.seed, 3))
	for range 3 {
		small := slices.Repeat([]role.Name{"other"}, 3+random.IntN(8))
		for range story.ownSmall {
			small[random.IntN(len(small))] = "owner"
		}

		for _, r := range small {
			s.pass(time.Duration(random.IntN(3)*random.IntN(20_000)) * time.Millisecond)
			if r == "owner" {
				owners = append(owners, s.submit(r, 1, 1, 10*time.Minute))
			} else {
				s.submit(r, 1, 1, time.Duration(5+random.IntN(30))*time.Minute)
			}
		}

		s.pass(time.Minute)
		owners = append(owners, s.submit("owner", 1, story.largest, 3*time.Minute))
		s.pass(11 * time.Minute)
	}

	endLending(s, random)
	return owners
}

// endLending reserves resources that may be borrowed, turns lending off, and fills the reservation.
func endLending(s *lendingSite, random *rand.Rand) {
	_ = s.reserve("a0", "cpus:3;disk:375") // an error: regular work uses them
	s.pass(time.Second)
	s.Kill(host.DefaultMaster)
	s.addMaster(0)

	for range 3 {
		s.submit("owner", 1, 1, time.Hour)
		s.pass(time.Duration(random.IntN(60)) * time.Second)
	}
}

// Each story is played with and without borrowers. The site also checks that no agent is overbooked, and that no regular task is stopped.
func TestBorrowersCostTheOwnerOnlyTheGracePeriod(t *testing.T) {
	first := long.Rand(t).Uint64() / 2
	for i := range uint64(long.Or(t, 120, 1)) {
		story := drawLendingStory(first + i)
		t.Run(fmt.Sprint(story.seed), func(t *testing.T) {
			alone := story.play(t, false)
			shared := story.play(t, true)

			for n, j := range shared {
				if !alone[n].startsWithin(time.Second) { // from here on, the two plays have other loads
					break
				}
				require.True(t, j.startsWithin(usualLend+5*time.Second), "job %d with %s is late in %+v", n, j.Needs, story)
			}
		})
	}
}
