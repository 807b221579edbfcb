package daemon

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/task/nvidia"
	"github.com/proffer-go/proffer/resource"
)

// modelAttribute has the model of an agent's cards.
const modelAttribute = "gpu"

// cardList has the usable cards of Nvidia's driver, by their indexes. It is empty on other machines.
type cardList []nvidia.Card

// addCards tells each agent with gpus about the cards of its machine.
func addCards(shares []hostShare, d driver, w Worker) (warnings []string) {
	if !w.Detect.GPUs && len(shares[0].gpus) == 0 {
		return nil
	}
	all, _ := d.cards() // an error: there is no such driver
	for _, c := range all {
		if c.Err != nil {
			warnings = append(warnings, fmt.Sprintf("the agent cannot use the gpu at PCI address %s: %v", c.Bus, c.Err))
		}
	}
	for i := range shares {
		shares[i].cards = nvidia.Usable(all)
		if w.Detect.GPUs {
			warnings = append(warnings, shares[i].addModel()...)
		}
	}
	return warnings
}

// find returns the card for a name in CUDA_VISIBLE_DEVICES: an index, or the beginning of a UUID.
func (l cardList) find(name string) (nvidia.Card, bool) {
	i, err := strconv.Atoi(name)
	if err != nil {
		i = slices.IndexFunc(l, func(c nvidia.Card) bool { return strings.HasPrefix(c.UUID, name) })
	}
	if i < 0 || i >= len(l) {
		return nvidia.Card{}, false
	}
	return l[i], true
}

// byName returns agent.Config.Cards for an agent with these devices. Checkpoints have its values, so their forms must not change.
func (l cardList) byName(devices []string) map[string]string {
	if len(devices) == 0 {
		return nil
	}
	cards := map[string]string{}
	for _, name := range devices {
		if c, ok := l.find(name); ok {
			cards[name] = "pci:" + c.Bus
		} else if i, err := strconv.Atoi(name); err == nil {
			cards[name] = unlistedCard(i)
		}
	}
	for i, c := range l { // an earlier run may have had other devices, or no driver yet
		for _, name := range []string{strconv.Itoa(i), unlistedCard(i), c.UUID} {
			cards[name] = "pci:" + c.Bus
		}
	}
	delete(cards, "")
	return cards
}

// unlistedCard identifies a card that no driver lists. AMD's driver counts only the devices of its own variable.
func unlistedCard(index int) string {
	if names := strings.Split(os.Getenv(rocrDevices), ","); index < len(names) && names[index] != "" {
		return "device:" + strings.TrimSpace(names[index])
	}
	return "device:" + strconv.Itoa(index)
}

// mixed reports whether CUDA's default order may differ from that of the bus.
func (l cardList) mixed() bool {
	return slices.ContainsFunc(l, func(c nvidia.Card) bool { return c.Model != l[0].Model })
}

// addModel gives an agent modelAttribute, unless the operator has stated it. If that is impossible, it returns a warning.
func (s *hostShare) addModel() (warnings []string) {
	if _, stated := s.attributes.First(modelAttribute); stated || len(s.cards) == 0 || len(s.gpus) == 0 {
		return nil
	}
	var models []string
	for _, name := range s.gpus {
		candidates := s.cards // a MIG instance may be on any of them
		if c, ok := s.cards.find(name); ok {
			candidates = cardList{c}
		}
		for _, c := range candidates {
			models = append(models, c.ShortModel())
		}
	}
	models = slices.Compact(slices.Sorted(slices.Values(models)))
	const none, cure = "the agent has no attribute " + modelAttribute + ", because ", "; you can state one in --attributes"
	switch {
	case models[0] == "":
		return []string{none + "the driver does not name the model of a card" + cure}
	case len(models) > 1:
		return []string{none + "its cards have different models: " + strings.Join(models, ", ") + cure}
	}
	own, _ := resource.ParseAttributes(modelAttribute + ":" + models[0]) // letters, digits and hyphens are valid
	all, err := resource.NewAttributes(slices.AppendSeq(slices.Collect(s.attributes.All()), own.All())...)
	if err != nil {
		return []string{none + err.Error()}
	}
	s.attributes = all
	return nil
}
