package runner

import (
	"encoding/json"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// container returns the ContainerInfo of the commands.
func (s *Spec) container() msg.Opaque {
	if s.Image == "" {
		return ""
	}
	name, _ := json.Marshal(s.Image) // a text always has a JSON
	return msg.Opaque(`{"type":"DOCKER","docker":{"image":` + string(name) + `}}`)
}

// attributes returns the attributes that an agent must have.
func (s *Spec) attributes() []Pair {
	if s.Image == "" {
		return s.On
	}
	return append(slices.Clip(s.On), Pair{taskmeta.ImagesAttribute, taskmeta.ImagesValue})
}

// whyNoImages returns a reason if the commands have an image, and none of the agents that could run them has Apptainer.
func (s *Spec) whyNoImages(all master.AgentsResult) string {
	if s.Image == "" {
		return ""
	}
	all = withoutDrains(all)
	smallest, plain := Spec{Role: s.Role, Image: s.Image}, *s
	plain.Image = ""
	switch {
	case len(smallest.suitableAgents(all)) == 0:
		return "no agent runs images; an agent needs Apptainer in its PATH at its start, or --apptainer"
	case len(s.suitableAgents(all)) == 0 && len(plain.suitableAgents(all)) > 0:
		return "no agent that suits it runs images; proffer agents shows " + taskmeta.ImagesAttribute + " for those that do"
	}
	return ""
}
