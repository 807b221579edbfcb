package offer_test

import (
	"testing"

	"github.com/proffer-go/proffer/offer"
)

func TestKeptRoomOutlastsAChangeOfHosts(t *testing.T) {
	s := keeping(t)
	ofSmallTasks(s)
	allow := func(hosts ...offer.AgentID) {
		shape := offer.Shape{Unit: resources("cpus:4").Quantities(), Count: 1, Hosts: hosts}
		s.ok(s.a.SetHint(s.now, "L", "l", &offer.Hint{Shapes: []offer.Shape{shape}}))
	}

	allow("A1")
	s.release("S", "s", "A1", "cpus:1")
	s.expect()

	allow("A1", "A2")
	s.expect()
	s.gate(offer.GateKept, "S", "s", "A1")

	allow("A2")
	s.expect("A1 -> S/s: cpus:1")
}
