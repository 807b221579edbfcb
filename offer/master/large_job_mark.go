package master

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/registry"
)

// largeJobRecord is in the registry while a large job waits. Only then does the next leader withhold free room.
//
// Earlier releases refuse unknown keys and fields. So it is the name of an agent that cannot exist, which they ignore or remove.
var largeJobRecord = registry.AgentName{ID: "%large-job", Hostname: "waits"}

const (
	shortestMark = 10 * time.Second // so the record costs at most two commits in this time
	markLinger   = 2 * time.Second  // for the job's launch to reach its agents
)

// largeJobMark is the state of largeJobRecord.
type largeJobMark struct {
	stored  bool       // or its commit is pending
	since   offer.Time // when this master stored it
	removal alarm      // set while it is stored, and no large job waits
}

// takeOverMark tells the allocator whether a large job waited under the previous leader.
func (m *Machine) takeOverMark(found *registry.Contents) {
	m.mark.removal.ring = m.removeMark
	m.mark.stored = slices.Contains(found.AgentNames, largeJobRecord)
	if !m.mark.stored {
		m.alloc.NoLargeJobWaited(m.now)
	}
}

// updateMark is called after each poll of the allocator. No offer waits for its commits.
func (m *Machine) updateMark() {
	mark := &m.mark
	waits := m.alloc.Failover().LargeJobWaits

	switch {
	case waits && !mark.stored:
		m.storeMark()
	case waits:
		m.alarms.stop(&mark.removal)
	case mark.stored && !mark.removal.isSet():
		m.ringAfter(&mark.removal, max(markLinger, shortestMark-m.now.Sub(mark.since)))
	}
}

func (m *Machine) storeMark() {
	op, _ := registry.Put(largeJobRecord) // no error is possible: the record is valid
	m.durably([]registry.Op{op}, nil)
	m.mark.stored = true
	m.mark.since = m.now
}

func (m *Machine) removeMark() {
	m.durably([]registry.Op{registry.Delete(largeJobRecord.Key())}, nil)
	m.mark.stored = false
}
