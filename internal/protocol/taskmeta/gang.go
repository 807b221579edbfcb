package taskmeta

import (
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// Gang is the value of a msg.GangLabel.
type Gang struct {
	Members int
	Name    string
}

// Label returns the label for each member.
func (g Gang) Label() resource.Label {
	return resource.Label{Key: msg.GangLabel, Value: new(strconv.Itoa(g.Members) + "/" + g.Name)}
}

// GangOf returns the gang that the labels of a task name. It is zero if they name none, or in a wrong form.
func GangOf(labels []resource.Label) Gang {
	for _, l := range labels {
		if l.Key != msg.GangLabel || l.Value == nil {
			continue
		}
		count, name, _ := strings.Cut(*l.Value, "/")
		if n, err := strconv.Atoi(count); err == nil && n > 0 && name != "" {
			return Gang{n, name}
		}
	}
	return Gang{}
}
