package registry

import (
	"fmt"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A Record is one kind of data that a master must not forget. Only the types of this file
// implement it.
type Record interface {
	// Key returns the record's key. A record replaces an earlier one with the same key.
	Key() string
	isRecord()
}

type (
	// Master is the last master that wrote. Every commit has it.
	Master struct{ Info msg.MasterInfo }
	// Agent is an admitted agent.
	Agent struct {
		Info        msg.AgentInfo // ID is set
		Deactivated bool          // an operator deactivated it, so it is not offered
		Drain       *Drain        // nil: not draining
	}
	// Unreachable is an agent without a connection.
	Unreachable struct {
		ID          offer.AgentID
		Since       offer.Time
		Deactivated bool
		Drain       *Drain
	}
	// AgentName is the host name of an unreachable agent. It must not be empty, or have a slash or an @.
	// The ID "%large-job" is no agent: a master stores it while a large job waits.
	AgentName struct {
		ID       offer.AgentID
		Hostname string
	}
	// Gone is an agent that an operator has marked as gone for ever.
	Gone struct {
		ID    offer.AgentID
		Since offer.Time
	}
	// Machine is a machine in a maintenance schedule.
	Machine struct {
		ID     msg.MachineID
		Mode   Mode
		Window offer.Window // zero if Mode is Up
	}
	// Schedule is one window of the maintenance schedule. Numbers begin with 0.
	Schedule struct {
		Number   uint32
		Machines []msg.MachineID
		Window   offer.Window
	}
	// Quota is the quota of a role. A default quota is not stored.
	Quota struct{ Config quota.Config }
	// Weight is the weight of a role. The weight 1 is not stored.
	Weight struct{ Weight role.Weight }
	// Capability is a feature that every master of this registry must support.
	Capability struct{ Name string }
)

// Mode is the maintenance state of a machine.
type Mode uint8

// The modes of a machine.
const (
	Up Mode = iota
	Draining
	Down
)

var modeNames = [...]string{"UP", "DRAINING", "DOWN"}

// String returns the name of m.
func (m Mode) String() string {
	if int(m) < len(modeNames) {
		return modeNames[m]
	}
	return fmt.Sprintf("Mode(%d)", uint8(m))
}

// Drain has the settings and the state of an agent's drain.
type Drain struct {
	MaxGrace time.Duration // limit for the grace periods of kills; 0: no limit
	MarkGone bool          // mark the agent as gone when it is empty
	Drained  bool          // the agent is empty
}

// String returns the settings and the state in words.
func (d *Drain) String() string {
	if d == nil {
		return "not draining"
	}
	out := "draining"
	if d.Drained {
		out = "drained"
	}
	if d.MaxGrace > 0 {
		out += fmt.Sprintf(" with at most %v of grace", d.MaxGrace)
	}
	if d.MarkGone {
		out += ", then gone"
	}
	return out
}

// These are the capabilities that this version stores. A master does not lead if the registry has an unknown one.
const (
	// CapabilityDraining means that an agent is deactivated or draining.
	CapabilityDraining = "AGENT_DRAINING"
	// CapabilityQuota means that at least one role has a guarantee or a limit.
	CapabilityQuota = "QUOTA_V2"
)

// Understood reports whether this version supports the capability.
func Understood(capability string) bool {
	return capability == CapabilityDraining || capability == CapabilityQuota
}

// These are the prefixes of keys. The name of the record follows, and may have slashes.
const (
	keyMaster     = "master"
	inAgents      = "agents/"
	inUnreachable = "unreachable/"
	inGone        = "gone/"
	inMachines    = "machines/"
	inSchedules   = "schedules/"
	inQuota       = "quota_configs/"
	inWeights     = "weights/"
	inCapability  = "minimum_capabilities/"
)

// AgentKey returns the key of an admitted agent.
func AgentKey(id offer.AgentID) string { return inAgents + string(id) }

// UnreachableKey returns the key of an unreachable agent.
func UnreachableKey(id offer.AgentID) string { return inUnreachable + string(id) }

// GoneKey returns the key of an agent that is marked as gone.
func GoneKey(id offer.AgentID) string { return inGone + string(id) }

// QuotaKey returns the key of a role's quota.
func QuotaKey(r role.Name) string { return inQuota + string(r) }

// WeightKey returns the key of a role's weight.
func WeightKey(r role.Name) string { return inWeights + string(r) }

// MachineKey returns the key of a machine.
func MachineKey(id msg.MachineID) string { return inMachines + id.String() }

// ScheduleKey returns the key of a window in the maintenance schedule.
func ScheduleKey(number uint32) string { return inSchedules + strconv.FormatUint(uint64(number), 10) }

// CapabilityKey returns the key of a capability.
func CapabilityKey(name string) string { return inCapability + name }

// Key returns "master".
func (Master) Key() string { return keyMaster }

// Key returns agents/<id>.
func (a Agent) Key() string { return AgentKey(a.Info.ID) }

// Key returns machines//<id>@<host name>. Earlier releases refuse unknown keys and fields. They take this record for a machine that is
// up, and ignore it.
func (n AgentName) Key() string { return inMachines + "/" + string(n.ID) + "@" + n.Hostname }

// Key returns unreachable/<id>.
func (u Unreachable) Key() string { return UnreachableKey(u.ID) }

// Key returns gone/<id>.
func (g Gone) Key() string { return GoneKey(g.ID) }

// Key returns machines/<host name in lower case>/<ip>.
func (m Machine) Key() string { return MachineKey(m.ID) }

// Key returns schedules/<number>.
func (s Schedule) Key() string { return ScheduleKey(s.Number) }

// Key returns quota_configs/<role>.
func (q Quota) Key() string { return QuotaKey(q.Config.Role) }

// Key returns weights/<role>.
func (w Weight) Key() string { return WeightKey(w.Weight.Role) }

// Key returns minimum_capabilities/<name>.
func (c Capability) Key() string { return CapabilityKey(c.Name) }

func (Master) isRecord()      {}
func (Agent) isRecord()       {}
func (Unreachable) isRecord() {}
func (AgentName) isRecord()   {}
func (Gone) isRecord()        {}
func (Machine) isRecord()     {}
func (Schedule) isRecord()    {}
func (Quota) isRecord()       {}
func (Weight) isRecord()      {}
func (Capability) isRecord()  {}
