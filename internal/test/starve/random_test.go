// Package starve_test checks that V2 starves no framework that the rules of Mesos would serve.
package starve_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

var (
	stories = flag.Int("stories", 0, "play so many random stories")
	strict  = flag.Bool("strict", false, "also judge the exceptions of the manual")
	show    = flag.Int("show", -1, "print the offers and launches of this story under V2")
)

const storyTime = 10 * time.Minute

// A story fails if V2 gives a framework less than half of both its fair share and what the rules of Mesos give it.
func TestV2StarvesNobodyWhomMesosServes(t *testing.T) {
	for seed := range max(*stories, *show+1, long.Or(t, 100, 5)) {
		if *show >= 0 && seed != *show {
			continue
		}

		s := newStory(uint64(seed))
		var mesos []int
		for i, got := range s.play(t, v2) {
			fair := s.fairTasks(i)
			if 2*got >= fair || s.isException(i) && !*strict {
				continue
			}

			if mesos == nil {
				mesos = s.play(t, offer.StrictDRF())
			}
			if 2*got < mesos[i] {
				t.Errorf("story %d: f%d has launched %d tasks; under Mesos's rules %d, and its fair share is %d\n%s", seed, i, got, mesos[i], fair, s)
			}
		}
	}
}

type story struct {
	seed       uint64
	agents     []string
	frameworks []habits
}

func (s story) String() string {
	text := strings.ReplaceAll(strings.Join(s.agents, " "), named, "")
	for i, h := range s.frameworks {
		if h.tasks == 0 {
			text += fmt.Sprintf("\nf%d: idle; delay %v, keeps %v", i, h.delay, h.keeps)
		} else {
			text += fmt.Sprintf("\nf%d: %s", i, h)
		}
	}
	return text
}

// named has the resources whose members a task can name.
const named = ";ports:[8000-9000];lanes:{east,north,west}"

func pick[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

func newStory(seed uint64) story {
	s, random := story{seed: seed}, rand.New(rand.NewPCG(seed, 1))
	for range pick(random, 2, 3, 4, 6, 10) {
		s.agents = append(s.agents, fmt.Sprintf("cpus:%d;mem:%d%s", pick(random, 4, 4, 8), pick(random, 8192, 16384), named))
	}

	for range pick(random, 1, 1, 2, 3) {
		h := plainHabits(random)
		h.addOddWork(random, len(s.agents))
		h.addOddAnswers(random)
		h.addHint(random)
		s.frameworks = append(s.frameworks, h)
	}

	if random.IntN(3) > 0 { // an endless rival
		h := plainHabits(random)
		h.joins = 0
		h.unit = pick(random, "", h.task)
		s.frameworks = append(s.frameworks, h)
	}
	for range pick(random, 0, 0, 1, 3) {
		s.frameworks = append(s.frameworks, habits{delay: pick(random, 0, 200*time.Millisecond)})
	}
	return s
}

func plainHabits(random *rand.Rand) habits {
	cpus := pick(random, 1, 1, 2, 4)
	return habits{
		weight: pick(random, 1., 1, 2, 3), joins: pick(random, 0, 10*time.Second, time.Minute),
		tasks: endless, task: fmt.Sprintf("cpus:%d;mem:%d", cpus, cpus*pick(random, 256, 1024, 2048)),
		lasts: time.Duration(10+random.IntN(40)) * time.Second, even: random.IntN(4) == 0,
	}
}

func (h *habits) addOddWork(random *rand.Rand, agents int) {
	switch random.IntN(8) {
	case 0, 1:
		h.executor = pick(random, "mem:32", "cpus:0.1;mem:32", "cpus:0.5;mem:1024")
	case 2, 3:
		h.hosts = random.Perm(agents)[:pick(random, 1, (agents+2)/3)]
	case 4:
		h.task += pick(random, ";ports:[8080-8080]", ";lanes:{west}")
	case 5:
		h.members = 2 + random.IntN(min(agents-1, 3))
	}

	if random.IntN(3) == 0 {
		h.tasks = max(h.members, 1) * pick(random, 1, 3)
		h.replaces = random.IntN(2) == 0
	}
}

func (h *habits) addOddAnswers(random *rand.Rand) {
	h.delay = pick(random, 0, 0, 20*time.Millisecond, 200*time.Millisecond, 2*time.Second)
	h.refuses = pick(random, 0, 0, time.Second, offer.NoRefusal)
	if h.members > 1 || random.IntN(4) == 0 {
		h.keeps = pick(random, 5*time.Second, 10*time.Second, 30*time.Second, 2*time.Minute)
		h.merges = random.IntN(2) == 0
	}
}

func (h *habits) addHint(random *rand.Rand) {
	needs := resource.MustParse(h.task)
	cpus, mem := needs.Quantity("cpus").Float(), needs.Quantity("mem").Float()
	switch random.IntN(8) {
	case 0, 1:
		return
	case 2:
		h.unit = fmt.Sprintf("cpus:%.2f;mem:%.0f", cpus*pick(random, 1, 1, .9), mem*.98)
	case 3:
		h.unit = fmt.Sprintf("cpus:%.2f;mem:%.0f", cpus*pick(random, 1, 1, 1.1), mem*1.125)
	default:
		h.unit = h.task
	}

	h.shapes = random.IntN(3) == 0
	h.stale = random.IntN(4) == 0
}

// play returns how many tasks each framework has launched.
func (s story) play(t *testing.T, rules offer.Rules) (launched []int) {
	c := newCluster(t, offer.Config{Seed: s.seed, Rules: rules}, s.agents...)
	c.verbose = *show >= 0 && rules.Hints

	var list []*framework
	for _, h := range s.frameworks {
		list = append(list, c.add(h))
	}
	c.run(storyTime)

	for _, f := range list {
		launched = append(launched, f.launched)
	}
	return launched
}

// isException reports whether the promise of docs/allocator.md excepts framework i. Beside an endless rival, it keeps useless offers
// until they expire, or it has larger tasks and does not name their hosts.
func (s story) isException(i int) bool {
	h := s.frameworks[i]
	cpus := func(h habits) resource.Scalar { return resource.MustParse(h.task).Quantity("cpus") }

	return slices.ContainsFunc(s.rivalsOf(i), func(rival habits) bool {
		return rival.tasks == endless && (h.keeps >= time.Minute || h.hosts != nil && cpus(h) > cpus(rival))
	})
}

func (s story) rivalsOf(i int) []habits { return slices.Delete(slices.Clone(s.frameworks), i, i+1) }

// fairTasks returns how many tasks framework i could launch in its weighted part of the cluster. Only whole jobs count, and only
// frameworks with lasting work are rivals.
func (s story) fairTasks(i int) int {
	h := s.frameworks[i]
	if h.tasks == 0 {
		return 0
	}

	weights := h.weight
	for _, rival := range s.rivalsOf(i) {
		if rival.tasks == endless || rival.replaces {
			weights += rival.weight
		}
	}

	total := resource.MustParse(strings.Join(s.agents, ";"))
	task := resource.MustParse(h.task).Add(resource.MustParse(h.executor))
	atOnce := h.tasks
	for _, name := range []string{"cpus", "mem"} {
		atOnce = min(atOnce, int(h.weight/weights*total.Quantity(name).Float()/task.Quantity(name).Float()))
	}
	atOnce -= atOnce % max(h.members, 1)

	tasks := atOnce * int((storyTime-h.joins)/h.lasts)
	if h.replaces {
		return tasks
	}
	return min(tasks, h.tasks)
}
