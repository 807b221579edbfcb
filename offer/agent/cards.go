package agent

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/resource"
)

// The agent's state and its checkpoint have cards. Only commands get the names of Config.GPUs, which may change with each run.

func (c Config) cardOf(name string) string { return cmp.Or(c.Cards[name], name) }

// cards returns the cards that the agent hands out.
func (c Config) cards() (all []string) {
	for _, name := range c.GPUs {
		all = append(all, c.cardOf(name))
	}
	return all
}

// namesOf returns the names by which commands know these cards. A card that the agent no longer has is left out.
func (c Config) namesOf(cards []string) (names []string) {
	all := c.cards()
	for _, card := range cards {
		if i := slices.Index(all, card); i >= 0 {
			names = append(names, c.GPUs[i])
		}
	}
	return names
}

// mayBeAnyCard reports whether a recorded device is an index whose card is unknown.
func (c Config) mayBeAnyCard(device string) bool {
	_, err := strconv.Atoi(device)
	return c.MixedCards && err == nil
}

// restoredCards returns the cards for the devices in a checkpoint. An earlier run may have recorded their names.
func (c Config) restoredCards(devices []string) (cards []string) {
	for _, device := range devices {
		if !c.mayBeAnyCard(device) {
			device = c.cardOf(device)
		}
		cards = append(cards, device)
	}
	return cards
}

// withoutLostCards removes the gpus from each task whose card the agent no longer has. So an operator can leave out a broken card
// while a task has it.
func (c Config) withoutLostCards(k checkpoint) checkpoint {
	if len(c.Cards) == 0 {
		return k
	}
	all := c.cards()
	lost := func(card string) bool { return !slices.Contains(all, card) && !c.mayBeAnyCard(card) }
	k.tasks = slices.Clone(k.tasks)
	for i, t := range k.tasks {
		if slices.ContainsFunc(c.restoredCards(t.Devices), lost) {
			k.tasks[i].Info.Resources = t.Info.Resources.Filter(func(r resource.Resource) bool { return r.Name != "gpus" })
		}
	}
	return k
}
