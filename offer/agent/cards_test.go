package agent_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// numbering gives an agent these cards, with the indexes from 0 on.
func numbering(cards ...int) func(*agent.Config) {
	return func(c *agent.Config) {
		c.Info.Resources = resource.MustParse(fmt.Sprint("cpus:100;gpus:", len(cards)))
		c.GPUs, c.Cards, c.Checkpoint = nil, map[string]string{}, true
		for i, card := range cards {
			c.GPUs = append(c.GPUs, fmt.Sprint(i))
			c.Cards[fmt.Sprint(i)] = fmt.Sprint("card", card)
		}
	}
}

func newGPUHost(t *testing.T, changes ...func(*agent.Config)) *gpuHost {
	return &gpuHost{rig: registered(t, changes...), links: execLink, tasks: map[msg.ContainerID][]msg.TaskInfo{}}
}

func (h *gpuHost) launchOnGPU(id msg.TaskID) {
	h.master(msg.RunTasks{Framework: msg.FrameworkInfo{ID: offer.FrameworkID("F" + id), Checkpoint: true}, Role: "etl",
		Tasks: []msg.TaskInfo{gpuTask(id, 1)}})
	h.settle()
}

func (h *gpuHost) restartWith(changes ...func(*agent.Config)) {
	h.restart(changes...)
	for _, s := range h.runs {
		h.join(s)
	}
	h.dial()
	h.advance(2e9)
	h.master(msg.AgentReregistered{Agent: "S1", PingTimeout: 1 << 50})
}

func (h *gpuHost) deviceOf(s agent.Start) string {
	return devicesOf(h.t, msg.TaskInfo{Command: s.Executor.Command})[0]
}

// No two tasks get one card, although each restart changes the indexes, and may leave out a card that is in use.
func TestCardsAreExclusiveUnderAnyNumbering(t *testing.T) {
	for seed := range long.Seeds(t, 20) {
		random := rand.New(rand.NewPCG(seed, 0))
		h, cardOf := newGPUHost(t, numbering(0, 1, 2, 3)), map[msg.ContainerID]string{}
		for step := range 25 {
			switch n := random.IntN(10); {
			case n < 6 && len(h.runs) < len(h.cfg.GPUs):
				h.launchOnGPU(msg.TaskID(fmt.Sprint("t", step)))
			case n < 8 && len(h.runs) > 0:
				h.end(random.IntN(len(h.runs)))
			default:
				h.restartWith(numbering(random.Perm(4)[:3+random.IntN(2)]...))
			}
			busy := map[string]bool{}
			for _, s := range h.runs {
				if cardOf[s.Container] == "" {
					cardOf[s.Container] = h.cfg.Cards[h.deviceOf(s)]
				}
				require.False(t, busy[cardOf[s.Container]], "seed %d, step %d", seed, step)
				busy[cardOf[s.Container]] = true
			}
		}
		require.GreaterOrEqual(t, len(cardOf), 4)
	}
}

// A release without Cards has recorded indexes.
func TestIndexesInOlderCheckpoints(t *testing.T) {
	older := func() *gpuHost {
		h := newGPUHost(t, numbering(0, 1, 2), func(c *agent.Config) { c.Cards = nil })
		h.launchOnGPU("old")
		return h
	}
	h := older()
	h.restartWith(numbering(0, 1, 2))
	h.restartWith(numbering(1, 0, 2))
	h.launchOnGPU("a")
	h.launchOnGPU("b")
	require.Equal(t, []string{"0", "2"}, []string{h.deviceOf(h.runs[1]), h.deviceOf(h.runs[2])})

	h = older()
	for range 2 {
		h.restartWith(numbering(0, 1, 2), func(c *agent.Config) { c.MixedCards = true })
	}
	h.launchOnGPU("a")
	require.Len(t, h.runs, 1, "the old task may have any card")
	h.end(0)
	require.Len(t, h.runs, 1)
	require.Equal(t, msg.ExecutorID("a"), h.runs[0].Executor.ID)
}
